package dev.rowan.support;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses one of the addresses that a host name resolves to. The methods may block, including on
 * DNS lookups.
 */
public final class HostAddresses {
  /**
   * How long a connection attempt runs before the next address is tried in parallel, as in RFC
   * 8305.
   */
  private static final Duration HEAD_START = Duration.ofMillis(100);

  private HostAddresses() {}

  /**
   * Returns the address to listen on. Of the addresses that the name resolves to, this is the first
   * local one. The result is unresolved if the name is unknown.
   */
  public static InetSocketAddress local(String host, int port) {
    try {
      for (InetAddress address : InetAddress.getAllByName(host)) {
        if (address.isAnyLocalAddress()
            || address.isLoopbackAddress()
            || NetworkInterface.getByInetAddress(address) != null) {
          return new InetSocketAddress(address, port);
        }
      }
    } catch (UnknownHostException | SocketException e) {
      // The caller will report the error when it tries to listen.
    }
    return new InetSocketAddress(host, port);
  }

  /** Returns the address to connect to. See {@link #reachable(List, int, Duration)}. */
  public static InetSocketAddress reachable(String host, int port, Duration atMost)
      throws IOException {
    return reachable(List.of(InetAddress.getAllByName(host)), port, atMost);
  }

  /**
   * Returns the first address that accepts a connection. If none does, prefers an address that
   * didn't respond over one that refused the connection. The caller therefore gets "connection
   * refused" only if no address has a listener.
   */
  static InetSocketAddress reachable(List<InetAddress> addresses, int port, Duration atMost)
      throws IOException {
    List<InetSocketAddress> all =
        addresses.stream().map(address -> new InetSocketAddress(address, port)).toList();
    if (all.size() == 1) {
      return all.getFirst();
    }
    List<InetSocketAddress> pending = new ArrayList<>();
    List<SocketChannel> probes = new ArrayList<>();
    long end = System.nanoTime() + atMost.toNanos();
    try (Selector selector = Selector.open()) {
      for (InetSocketAddress address : all) {
        try {
          SocketChannel probe = SocketChannel.open();
          probes.add(probe);
          probe.configureBlocking(false);
          if (probe.connect(address)) {
            return address;
          }
          probe.register(selector, SelectionKey.OP_CONNECT, address);
          pending.add(address);
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
          // This host has no route to the address, or doesn't support IPv6.
        }
        boolean last = address.equals(all.getLast());
        InetSocketAddress found =
            awaitConnection(
                selector, pending, last ? end : System.nanoTime() + HEAD_START.toNanos());
        if (found != null) {
          return found;
        }
      }
      return pending.isEmpty() ? all.getFirst() : pending.getFirst();
    } finally {
      for (SocketChannel probe : probes) {
        probe.close();
      }
    }
  }

  /**
   * Waits until an address accepts the connection. Returns null if all attempts fail or the
   * deadline passes.
   */
  private static @Nullable InetSocketAddress awaitConnection(
      Selector selector, List<InetSocketAddress> pending, long endNanos) throws IOException {
    while (!pending.isEmpty()) {
      long millis = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
      if (selector.select(Math.max(1, millis)) == 0 && millis <= 1) {
        return null;
      }
      for (SelectionKey key : selector.selectedKeys()) {
        InetSocketAddress address = (InetSocketAddress) key.attachment();
        try {
          if (((SocketChannel) key.channel()).finishConnect()) {
            return address;
          }
        } catch (IOException e) {
          pending.remove(address);
        }
      }
      selector.selectedKeys().clear();
    }
    return null;
  }
}
