package dev.rowan.raft;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One address of a member.
 *
 * @param place host:port, with an IPv6 host in brackets, or {@link #UNIX} and a socket's path.
 *     Raft's set of members holds only this part
 * @param secure whether connections use TLS
 */
public record PeerAddress(String place, boolean secure) {
  /** The prefix of the place of a unix socket. No host has a slash. */
  public static final String UNIX = "unix://";

  private static final int PORT_MAX = 65_535;

  /** A socket's name that looks like host:port, as test frameworks write it. */
  private static final Pattern NAMED_SOCKET = Pattern.compile("(?:.*/)?([^/:]+):[^/:]*");

  public PeerAddress {
    parse(place);
  }

  /**
   * Parses a place. The host is looked up at each connection, not here.
   *
   * @throws IllegalArgumentException if the text isn't a place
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
   * The host that the certificate of the member at a place must name. For a unix socket that is
   * localhost, unless the file's name looks like host:port.
   */
  public static String host(String place) {
    if (parse(place) instanceof InetSocketAddress inet) {
      return inet.getHostString();
    }
    Matcher named = NAMED_SOCKET.matcher(place.substring(UNIX.length()));
    return named.matches() ? named.group(1) : "localhost";
  }

  private static String expected(String place) {
    return "a peer's address is host:port or " + UNIX + "path, not " + place;
  }

  @Override
  public String toString() {
    return secure ? place + " (TLS)" : place;
  }
}
