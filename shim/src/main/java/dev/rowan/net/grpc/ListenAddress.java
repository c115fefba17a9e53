package dev.rowan.net.grpc;

import dev.rowan.base.etcd.HostPort;
import dev.rowan.base.etcd.StartException;
import dev.rowan.support.HostAddresses;
import io.netty.channel.unix.DomainSocketAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An address to listen on, with its URLs. As in etcd, TLS and plaintext URLs may share an address.
 */
record ListenAddress(SocketAddress address, List<URI> urls) {
  ListenAddress {
    urls = List.copyOf(urls);
  }

  /**
   * Returns the addresses for the given URLs, in the order of the URLs.
   *
   * @throws StartException if the host of a URL is unknown; the message names that URL
   */
  static List<ListenAddress> of(List<URI> urls) throws StartException {
    Map<SocketAddress, List<URI>> addresses = new LinkedHashMap<>();
    List<ListenAddress> found = new ArrayList<>();
    for (URI url : urls) {
      SocketAddress address =
          isUnix(url) ? new DomainSocketAddress(UnixSockets.path(url)) : inet(url);
      if (!isUnix(url) && HostPort.of(url).port() == 0) {
        // Port 0 requests any free port, so these URLs never share an address.
        found.add(new ListenAddress(address, List.of(url)));
      } else {
        addresses.computeIfAbsent(address, first -> new ArrayList<>()).add(url);
      }
    }
    addresses.forEach((address, named) -> found.add(new ListenAddress(address, named)));
    found.sort((a, b) -> urls.indexOf(a.urls().getFirst()) - urls.indexOf(b.urls().getFirst()));
    return found;
  }

  private static InetSocketAddress inet(URI url) throws StartException {
    HostPort named = HostPort.of(url);
    InetSocketAddress address = HostAddresses.local(named.host(), named.port());
    if (address.isUnresolved()) {
      throw new StartException("cannot listen on " + url + ": unknown host");
    }
    return address;
  }

  private static boolean isUnix(URI url) {
    return url.getScheme().startsWith("unix");
  }

  boolean unix() {
    return address instanceof DomainSocketAddress;
  }

  /** Returns the path of the unix socket. */
  Path path() {
    return Path.of(((DomainSocketAddress) address).path());
  }

  boolean plain() {
    return urls.stream().anyMatch(url -> List.of("http", "unix").contains(url.getScheme()));
  }

  boolean tls() {
    return urls.stream().anyMatch(url -> List.of("https", "unixs").contains(url.getScheme()));
  }

  /** Returns the URLs with the port that was actually bound. */
  List<URI> bound(SocketAddress socket) {
    return urls.stream()
        .map(url ->
            socket instanceof InetSocketAddress inet && !unix()
                ? URI.create(
                    url.getScheme() + "://" + HostPort.of(url).host() + ":" + inet.getPort())
                : url)
        .toList();
  }

  StartException cannotListen(Throwable cause) {
    Throwable innermost = cause;
    while (innermost.getCause() != null) {
      innermost = innermost.getCause();
    }
    return new StartException(
        "cannot listen on " + urls.getFirst() + ": " + innermost.getMessage(), cause);
  }
}
