package dev.rowan.quorum;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL at which other members reach a member: {@code http://host:port}, or https for TLS.
 *
 * @param host a name, an IPv4 address, or an IPv6 address in brackets
 */
public record PeerUrl(boolean secure, String host, int port) {
  private static final Pattern FORM =
      Pattern.compile("(?i)(https?)://([^\\[\\]:/?#@\\s,]+|\\[[0-9a-f:.]+\\]):(0|[1-9][0-9]{0,4})");

  private static final int PORT_MAX = 65_535;

  /**
   * Parses a URL.
   *
   * @throws IllegalArgumentException if it isn't exactly a scheme, a host and a port
   */
  public static PeerUrl parse(String text) {
    Matcher url = FORM.matcher(text.strip());
    if (!url.matches() || Integer.parseInt(url.group(3)) > PORT_MAX) {
      throw new IllegalArgumentException(
          "\"" + text + "\" is not http:// or https:// with a host and a port, and nothing else");
    }
    boolean secure = url.group(1).toLowerCase(Locale.ROOT).equals("https");
    return new PeerUrl(secure, url.group(2), Integer.parseInt(url.group(3)));
  }

  /** The address to connect to: {@code host:port}. */
  public String address() {
    return host + ":" + port;
  }

  /**
   * Whether another URL leads to the same port. As in etcd, hosts that are written differently are
   * looked up.
   */
  public boolean isSamePlace(PeerUrl other) {
    if (secure != other.secure || port != other.port) {
      return false;
    }
    try {
      return host.equalsIgnoreCase(other.host)
          || !Collections.disjoint(
              List.of(InetAddress.getAllByName(host)),
              List.of(InetAddress.getAllByName(other.host)));
    } catch (UnknownHostException e) {
      return false;
    }
  }

  /** The URL as etcd writes it and hashes it into ids. */
  @Override
  public String toString() {
    return (secure ? "https://" : "http://") + address();
  }
}
