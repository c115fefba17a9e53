package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.server.ServerDatabase;
import java.util.List;

/**
 * The value of an option, and where the operator set it.
 *
 * @param origin as in {@code the endpoint's sslmode} or {@code PGSSLMODE}
 * @param inherited whether it comes from a variable or a service file, not from the URL or a flag
 */
record Setting(String value, String origin, boolean inherited) {
  static Setting ofUrl(String name, String value) {
    return new Setting(value, "the endpoint's " + name, false);
  }

  /** An error that begins with the origin and the value. Not for passwords. */
  IllegalArgumentException rejected(String reason) {
    return new IllegalArgumentException(origin + "=" + value + " " + reason);
  }

  /** A limit of connections. */
  String connections() {
    if (!value.matches("[0-9]{1,9}") || Integer.parseInt(value) < ServerDatabase.CONNECTIONS_MIN) {
      throw rejected("must be a number of at least " + ServerDatabase.CONNECTIONS_MIN);
    }
    return value;
  }

  /** Returns the value if it is one of these. */
  String oneOf(List<String> values) {
    if (!values.contains(value)) {
      throw rejected("is not supported; use one of " + values);
    }
    return value;
  }

  /** Without the value, which may be a password. */
  @Override
  public String toString() {
    return origin;
  }
}
