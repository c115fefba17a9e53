package dev.rowan.base.etcd;

import java.net.URI;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The host and port of a URL, parsed as Go does. {@link URI} can't parse a host name that contains
 * an underscore or whose last label starts with a digit. Docker Compose and Istio use such names.
 *
 * @param host a name, an IPv4 address, or an IPv6 address in brackets
 * @param port the port, or -1 if the URL has none
 */
public record HostPort(String host, int port) {
  private static final Pattern AUTHORITY =
      Pattern.compile("(?:[^@]*@)?([^\\[\\]:@]+|\\[[^\\[\\]]+\\])(?::([0-9]{1,5})?)?");

  private static final int PORT_MAX = 65_535;

  /** Returns the host and port of a URL, or null if the URL has no host or an invalid port. */
  public static @Nullable HostPort find(URI url) {
    Matcher parts = AUTHORITY.matcher(url.getRawAuthority() == null ? "" : url.getRawAuthority());
    if (!parts.matches()) {
      return null;
    }
    int port = parts.group(2) == null ? -1 : Integer.parseInt(parts.group(2));
    return port > PORT_MAX ? null : new HostPort(parts.group(1), port);
  }

  /** Returns the host and port of a URL that is known to have a host. */
  public static HostPort of(URI url) {
    HostPort found = find(url);
    if (found == null) {
      throw new IllegalArgumentException(url + " has no host");
    }
    return found;
  }

  @Override
  public String toString() {
    return port < 0 ? host : host + ":" + port;
  }
}
