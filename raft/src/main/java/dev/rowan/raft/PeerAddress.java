package dev.rowan.raft;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One of the addresses of a member.
 *
 * @param place the endpoint: either host:port, with an IPv6 host in brackets, or {@link #UNIX}
 *     followed by a socket path. Raft's configuration stores only this part
 * @param secure whether connections use TLS
 */
public record PeerAddress(String place, boolean secure) {
  /**
   * The prefix of a unix socket endpoint. It is unambiguous, because a host name can't contain a
   * slash.
   */
  public static final String UNIX = "unix://";

  private static final int PORT_MAX = 65_535;

  /** Matches a socket file name of the form host:port, which test frameworks use. */
  private static final Pattern NAMED_SOCKET = Pattern.compile("(?:.*/)?([^/:]+):[^/:]*");

  public PeerAddress {
    parse(place);
  }

  /**
   * Parses an endpoint. The host isn't resolved here, but each time a connection is opened.
   *
   * @throws IllegalArgumentException if the string isn't a valid endpoint
   */
  public static SocketAddress parse(String place) {
    if (place.startsWith(UNIX) && place.length() > UNIX.length()) {
      return UnixDomainSocketAddress.of(place.substring(UNIX.length()));
    }
    int colon = place.lastIndexOf(':');
    if (colon > 0) {
      String host = place.substring(0, colon);
      if (host.startsWith("[") && host.endsWith("]")) {
        host = host.substring(1, host.length() - 1);
      }
      try {
        int port = Integer.parseInt(place.substring(colon + 1));
        if (port > 0 && port <= PORT_MAX && !host.isEmpty()) {
          return InetSocketAddress.createUnresolved(host, port);
        }
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException(expected(place), e);
      }
    }
    throw new IllegalArgumentException(expected(place));
  }

  /**
   * Returns the host name against which an endpoint's certificate is verified. For a unix socket
   * this is localhost, unless the file name has the form host:port.
   */
  public static String host(String place) {
    if (parse(place) instanceof InetSocketAddress inet) {
      return inet.getHostString();
    }
    Matcher named = NAMED_SOCKET.matcher(place.substring(UNIX.length()));
    return named.matches() ? named.group(1) : "localhost";
  }

  private static String expected(String place) {
    return "a peer address must be host:port or " + UNIX + "path, not " + place;
  }

  @Override
  public String toString() {
    return secure ? place + " (TLS)" : place;
  }
}
