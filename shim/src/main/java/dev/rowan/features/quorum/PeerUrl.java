package dev.rowan.features.quorum;

import dev.rowan.base.etcd.PeerUrls;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.RaftConfig;
import dev.rowan.support.HostAddresses;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A URL at which a member can be reached by its peers: {@code http://host:port} or {@code
 * unix://path}, or the https and unixs equivalents for TLS.
 *
 * @param host a name, an IPv4 address, or an IPv6 address in brackets. For a unix socket, the host
 *     that a certificate must be valid for
 * @param port -1 for a unix socket
 * @param text the URL in the form that etcd prints and hashes to derive ids
 */
public record PeerUrl(boolean secure, String host, int port, String text) {
  private static final Pattern FORM =
      Pattern.compile("(?i)(https?)://([^\\[\\]:/?#@\\s,]+|\\[[0-9a-f:.]+\\]):(0|[1-9][0-9]{0,4})");

  private static final int PORT_MAX = 65_535;

  /**
   * Parses a URL.
   *
   * @throws IllegalArgumentException unless the URL consists of just a scheme and either a host and
   *     port or a socket path
   */
  public static PeerUrl parse(String text) {
    PeerUrl url = exact(text.strip());
    if (url == null) {
      throw new IllegalArgumentException(
          "\""
              + text
              + "\" must be http:// or https:// followed by only a host and a port, or "
              + "unix:// or unixs:// followed by a path");
    }
    return url;
  }

  private static @Nullable PeerUrl exact(String text) {
    String address = PeerUrls.address(text);
    if (address != null && address.startsWith(PeerAddress.UNIX)) {
      String normal = PeerUrls.normalized(List.of(text)).getFirst();
      return new PeerUrl(normal.startsWith("unixs"), PeerAddress.host(address), -1, normal);
    }
    Matcher url = FORM.matcher(text);
    if (!url.matches() || Integer.parseInt(url.group(3)) > PORT_MAX) {
      return null;
    }
    String scheme = url.group(1).toLowerCase(Locale.ROOT);
    String host = url.group(2);
    int port = Integer.parseInt(url.group(3));
    return new PeerUrl(scheme.equals("https"), host, port, scheme + "://" + host + ":" + port);
  }

  /**
   * Parses a URL from the member list, which may have extra components or not be a valid URL at all
   * (CL-5).
   *
   * @return null if the URL can't be dialled
   */
  public static @Nullable PeerUrl parseListed(String text) {
    String stripped = text.strip();
    String address = PeerUrls.address(stripped);
    if (address == null || address.startsWith(PeerAddress.UNIX)) {
      return exact(stripped);
    }
    String scheme = stripped.substring(0, stripped.indexOf(':'));
    PeerUrl url = exact(scheme + "://" + address.replaceFirst(":0+(?=[0-9]+$)", ":"));
    return url == null || url.port == 0 ? null : url;
  }

  /** Parses a member's URLs from the member list, skipping those that can't be dialled. */
  static List<PeerUrl> parseListed(List<String> texts) {
    return texts.stream()
        .<PeerUrl>mapMulti((text, urls) -> {
          PeerUrl url = parseListed(text);
          if (url != null) {
            urls.accept(url);
          }
        })
        .toList();
  }

  /** Returns the address to connect to: {@code host:port} or {@code unix://path}. */
  public String address() {
    return port < 0 ? String.valueOf(PeerUrls.address(text)) : host + ":" + port;
  }

  PeerAddress dialAddress() {
    return new PeerAddress(address(), secure);
  }

  /** Returns the listener configuration for this URL. Blocks on a DNS lookup. */
  RaftConfig.Listener listener() {
    return new RaftConfig.Listener(
        port < 0
            ? PeerAddress.parse(address())
            : HostAddresses.local(host.replaceAll("[\\[\\]]", ""), port),
        secure);
  }

  /**
   * Returns whether another URL refers to the same endpoint. As in etcd, hosts that are spelled
   * differently are resolved and compared by address.
   */
  public boolean isSameEndpoint(PeerUrl other) {
    if (secure != other.secure || port != other.port) {
      return false;
    }
    if (port < 0) {
      return address().equals(other.address());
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

  @Override
  public String toString() {
    return text;
  }
}
