package dev.rowan.raft;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One of the addresses of a member.
 *
 * @param endpoint the endpoint: either host:port, with an IPv6 host in brackets, or {@link #UNIX}
 *     followed by a socket path. Raft's configuration stores only this part
 * @param secure whether connections use TLS
 */
public record PeerAddress(String endpoint, boolean secure) {
  /**
   * The prefix of a unix socket endpoint. It is unambiguous, because a host name can't contain a
   * slash.
   */
  public static final String UNIX = "unix://";

  private static final int PORT_MAX = 65_535;

  /** Matches a socket file name of the form host:port, which test frameworks use. */
  private static final Pattern NAMED_SOCKET = Pattern.compile("(?:.*/)?([^/:]+):[^/:]*");

  public PeerAddress {
    parse(endpoint);
  }

  /**
   * Parses an endpoint. The host isn't resolved here, but each time a connection is opened.
   *
   * @throws IllegalArgumentException if the string isn't a valid endpoint
   */
  public static SocketAddress parse(String endpoint) {
    if (endpoint.startsWith(UNIX) && endpoint.length() > UNIX.length()) {
      return UnixDomainSocketAddress.of(endpoint.substring(UNIX.length()));
    }
    int colon = endpoint.lastIndexOf(':');
    if (colon > 0) {
      String host = endpoint.substring(0, colon);
      if (host.startsWith("[") && host.endsWith("]")) {
        host = host.substring(1, host.length() - 1);
      }
      try {
        int port = Integer.parseInt(endpoint.substring(colon + 1));
        if (port > 0 && port <= PORT_MAX && !host.isEmpty()) {
          return InetSocketAddress.createUnresolved(host, port);
        }
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException(expected(endpoint), e);
      }
    }
    throw new IllegalArgumentException(expected(endpoint));
  }

  /**
   * Returns the host name against which an endpoint's certificate is verified. For a unix socket
   * this is localhost, unless the file name has the form host:port.
   */
  public static String host(String endpoint) {
    if (parse(endpoint) instanceof InetSocketAddress inet) {
      return inet.getHostString();
    }
    Matcher named = NAMED_SOCKET.matcher(endpoint.substring(UNIX.length()));
    return named.matches() ? named.group(1) : "localhost";
  }

  private static String expected(String endpoint) {
    return "a peer address must be host:port or " + UNIX + "path, not " + endpoint;
  }

  @Override
  public String toString() {
    return secure ? endpoint + " (TLS)" : endpoint;
  }
}
