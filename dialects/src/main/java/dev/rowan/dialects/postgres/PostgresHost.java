package dev.rowan.dialects.postgres;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One host of an endpoint.
 *
 * @param name a name, an address (IPv6 in brackets), or the directory of a unix socket
 * @param port in digits; empty for the default
 */
public record PostgresHost(String name, String port) {
  private static final String DEFAULT_PORT = "5432";

  /** A directory may contain colons, as those of Cloud SQL do. */
  private static final Pattern WITH_PORT = Pattern.compile("(/.*|\\[.*]|[^:]*):([0-9]{1,5})");

  /** Parses a host as in {@code h}, {@code [::1]:5433} or {@code /run/postgresql:5433}. */
  public static PostgresHost parse(String text) {
    Matcher parts = WITH_PORT.matcher(text);
    return parts.matches()
        ? new PostgresHost(parts.group(1), parts.group(2))
        : new PostgresHost(text, "");
  }

  public boolean isSocket() {
    return name.startsWith("/");
  }

  /** The path of the unix socket in this directory. */
  public String socket() {
    return name + "/.s.PGSQL." + portOrDefault();
  }

  String portOrDefault() {
    return port.isEmpty() ? DEFAULT_PORT : port;
  }

  @Override
  public String toString() {
    return port.isEmpty() ? name : name + ":" + port;
  }
}
