package dev.rowan.server.config;

/** A wrong command line or configuration. The message is one line for the user. */
public final class UsageException extends Exception {
  public UsageException(String message) {
    super(message);
  }

  /** Quotes an argument. Of a URL only the scheme, because the rest may contain a password. */
  public static String quoted(String argument) {
    int scheme = argument.indexOf("://");
    return "\"" + (scheme < 0 ? argument : argument.substring(0, scheme) + "://…") + "\"";
  }
}
