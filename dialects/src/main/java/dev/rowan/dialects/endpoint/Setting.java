package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.server.ServerDatabase;
import java.util.List;

/**
 * The value of an option, and where the operator set it.
 *
 * @param origin a description for messages, such as {@code the endpoint's sslmode} or {@code
 *     PGSSLMODE}
 * @param inherited whether the value comes from an environment variable or a service file, rather
 *     than from the URL or a flag
 */
record Setting(String value, String origin, boolean inherited) {
  static Setting ofUrl(String name, String value) {
    return new Setting(value, "the endpoint's " + name, false);
  }

  /**
   * Returns an exception whose message starts with the origin and the value. Must not be used for
   * passwords.
   */
  IllegalArgumentException rejected(String reason) {
    return new IllegalArgumentException(origin + "=" + value + " " + reason);
  }

  /** Validates the value as a connection limit, and returns it. */
  String connections() {
    if (!value.matches("[0-9]{1,9}") || Integer.parseInt(value) < ServerDatabase.CONNECTIONS_MIN) {
      throw rejected("must be a number of at least " + ServerDatabase.CONNECTIONS_MIN);
    }
    return value;
  }

  /** Returns the value if it is one of the given values, and throws otherwise. */
  String oneOf(List<String> values) {
    if (!values.contains(value)) {
      throw rejected("is not supported; use one of " + values);
    }
    return value;
  }

  /** Omits the value, which may be a password. */
  @Override
  public String toString() {
    return origin;
  }
}
