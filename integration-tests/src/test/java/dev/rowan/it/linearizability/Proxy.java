package dev.rowan.it.linearizability;

import dev.rowan.harness.Ports;
import dev.rowan.it.linearizability.Flow.Mode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * A TCP proxy in front of a server. Each connection's {@link Flow}s decide how its bytes are
 * forwarded. Each direction of a connection has its own thread. Thread-safe.
 */
final class Proxy implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final int BACKLOG = 50;

  private final int target;
  private final ServerSocket listener;
  private final Function<Socket, Optional<Route>> routes;
  private final Set<Link> links = ConcurrentHashMap.newKeySet();

  /** The flows for the two directions of a connection. */
  record Route(Flow requests, Flow responses) {}

  private Proxy(int target, ServerSocket listener, Function<Socket, Optional<Route>> routes) {
    this.target = target;
    this.listener = listener;
    this.routes = routes;
  }

  /** The two sockets of a proxied connection. */
  private record Link(Socket client, Socket server) {
    void cut() {
      closeQuietly(client);
      closeQuietly(server);
    }

    private static void closeQuietly(Socket socket) {
      try {
        socket.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Listens on a free loopback port, and forwards connections to the target port.
   *
   * @param routes returns the flows for an accepted connection, or empty to close the connection
   */
  static Proxy to(int target, Function<Socket, Optional<Route>> routes) {
    try {
      ServerSocket listener =
          new ServerSocket(Ports.free(), BACKLOG, InetAddress.getLoopbackAddress());
      Proxy proxy = new Proxy(target, listener, routes);
      start(proxy::accept);
      return proxy;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a proxy whose connections all share the same flows. */
  static Proxy to(int target, Route route) {
    return to(target, _ -> Optional.of(route));
  }

  int port() {
    return listener.getLocalPort();
  }

  /**
   * Returns the faults that disrupt traffic on the given route, plus a fault that cuts all
   * connections.
   */
  List<Fault> faults(Route route) {
    return List.of(
        cutFault(),
        new Fault("network DELAY", () -> set(route, Mode.DELAY), () -> set(route, Mode.PASS)),
        new Fault("network HOLD", () -> set(route, Mode.HOLD), () -> set(route, Mode.PASS)),
        fault("network loses responses", route.responses(), Mode.LOSE),
        fault("network loses requests", route.requests(), Mode.HALVE));
  }

  private static void set(Route route, Mode mode) {
    route.requests().set(mode);
    route.responses().set(mode);
  }

  private static Fault fault(String name, Flow flow, Mode wrong) {
    return new Fault(name, () -> flow.set(wrong), () -> flow.set(Mode.PASS));
  }

  /** Returns a fault that cuts every connection. */
  Fault cutFault() {
    return Fault.instantaneous("network cut", this::cutAll);
  }

  void cutAll() {
    links.forEach(Link::cut);
  }

  /**
   * Starts a platform thread. A virtual thread would be starved while the test's clients busy-loop
   * against a server that is down.
   */
  private static void start(Runnable work) {
    Thread.ofPlatform().daemon().name("proxy").start(work);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        Link link = new Link(client, new Socket());
        links.add(link);
        start(() -> serve(link));
      }
    } catch (IOException e) {
      close();
    }
  }

  private void serve(Link link) {
    Route route = routes.apply(link.client).orElse(null);
    if (route == null) {
      disconnect(link);
      return;
    }
    try {
      route.requests.awaitNotHeld();
      link.server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target));
      link.client.setTcpNoDelay(true);
      link.server.setTcpNoDelay(true);
    } catch (IOException | InterruptedException e) {
      disconnect(link);
      return;
    }
    start(() -> pump(link, link.server, link.client, route.responses));
    pump(link, link.client, link.server, route.requests);
  }

  /**
   * Copies bytes in one direction. While a fault holds bytes back, it also delays closing the
   * connection.
   */
  private void pump(Link link, Socket source, Socket sink, Flow flow) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      InputStream from = source.getInputStream();
      OutputStream to = sink.getOutputStream();
      for (int length = read(from, buffer); length >= 0; length = read(from, buffer)) {
        int passing = flow.pass(length);
        to.write(buffer, 0, passing);
        if (passing < length) {
          break;
        }
      }
      flow.awaitNotHeld();
    } catch (IOException | InterruptedException e) {
      // One socket has been closed, so the finally block closes the other one too.
    } finally {
      disconnect(link);
    }
  }

  /** Treats a connection reset as the end of the stream. */
  private static int read(InputStream from, byte[] buffer) {
    try {
      return from.read(buffer);
    } catch (IOException e) {
      return -1;
    }
  }

  private void disconnect(Link link) {
    links.remove(link);
    link.cut();
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    cutAll();
  }
}
