package dev.rowan.server.config;

/**
 * Signals an invalid command line or configuration. The message is a single line intended for the
 * user.
 */
public final class UsageException extends Exception {
  public UsageException(String message) {
    super(message);
  }

  /**
   * Quotes an argument for an error message. Only the scheme of a URL is shown, because the rest
   * may contain a password.
   */
  public static String quoted(String argument) {
    int scheme = argument.indexOf("://");
    return "\"" + (scheme < 0 ? argument : argument.substring(0, scheme) + "://…") + "\"";
  }
}
