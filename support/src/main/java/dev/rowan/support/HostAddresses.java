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

/** Chooses among the addresses of a host name. The methods block, also on DNS lookups. */
public final class HostAddresses {
  /** Head start of each address before the next one is tried too, as in RFC 8305. */
  private static final Duration HEAD_START = Duration.ofMillis(100);

  private HostAddresses() {}

  /** The address to listen on: the first one that this machine has. Unresolved if unknown. */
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
      // The caller reports why it cannot listen.
    }
    return new InetSocketAddress(host, port);
  }

  /** The address to connect to. See {@link #answering(List, int, Duration)}. */
  public static InetSocketAddress answering(String host, int port, Duration atMost)
      throws IOException {
    return answering(List.of(InetAddress.getAllByName(host)), port, atMost);
  }

  /**
   * The first of several addresses that accepts a connection. If none accepts, returns an address
   * that didn't refuse. So the caller's connection is refused only if no address has a listener.
   */
  static InetSocketAddress answering(List<InetAddress> addresses, int port, Duration atMost)
      throws IOException {
    List<InetSocketAddress> all =
        addresses.stream().map(address -> new InetSocketAddress(address, port)).toList();
    if (all.size() == 1) {
      return all.getFirst();
    }
    List<InetSocketAddress> silent = new ArrayList<>();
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
          silent.add(address);
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
          // This machine has no route there, or no IPv6.
        }
        boolean last = address.equals(all.getLast());
        InetSocketAddress found =
            accepted(selector, silent, last ? end : System.nanoTime() + HEAD_START.toNanos());
        if (found != null) {
          return found;
        }
      }
      return silent.isEmpty() ? all.getFirst() : silent.getFirst();
    } finally {
      for (SocketChannel probe : probes) {
        probe.close();
      }
    }
  }

  /** Waits until an address accepts; null if all fail or the deadline passes. */
  private static @Nullable InetSocketAddress accepted(
      Selector selector, List<InetSocketAddress> silent, long endNanos) throws IOException {
    while (!silent.isEmpty()) {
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
          silent.remove(address);
        }
      }
      selector.selectedKeys().clear();
    }
    return null;
  }
}
