package dev.rowan.dialects.postgres;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One of the hosts listed in an endpoint.
 *
 * @param name a host name, an IP address (in brackets for IPv6), or the directory of a Unix socket
 * @param port the port number, or an empty string for the default port
 */
public record PostgresHost(String name, String port) {
  private static final String DEFAULT_PORT = "5432";

  /**
   * Matches a host with a port. A socket directory may itself contain colons, as Cloud SQL's
   * directories do.
   */
  private static final Pattern WITH_PORT = Pattern.compile("(/.*|\\[.*]|[^:]*):([0-9]{1,5})");

  /** Parses a host such as {@code h}, {@code [::1]:5433} or {@code /run/postgresql:5433}. */
  public static PostgresHost parse(String text) {
    Matcher parts = WITH_PORT.matcher(text);
    return parts.matches()
        ? new PostgresHost(parts.group(1), parts.group(2))
        : new PostgresHost(text, "");
  }

  public boolean isSocket() {
    return name.startsWith("/");
  }

  /** Returns the path of the Unix socket in this directory. */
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
