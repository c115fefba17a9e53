package dev.rowan.harness;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * A TCP proxy on the loopback interface. The {@link Flow}s of a connection decide how its bytes are
 * forwarded. Thread-safe.
 */
public final class TcpProxy implements AutoCloseable {
  private static final int CHUNK_BYTES = 16 << 10;

  /** A larger receive buffer would absorb whole messages, and hide a stall from the sender. */
  private static final int RECEIVE_BYTES = 64 << 10;

  /**
   * Virtual threads would be starved while a test's clients retry against a server that is down.
   */
  private static final ThreadFactory THREADS = Thread.ofPlatform().daemon().name("proxy").factory();

  private final ServerSocket listener;
  private final InetSocketAddress target;
  private final Router router;
  private final Set<Link> links = ConcurrentHashMap.newKeySet();
  private final Set<Route> used = ConcurrentHashMap.newKeySet();

  /** The flows for the two directions of a connection. */
  public record Route(Flow requests, Flow responses) {
    public Route() {
      this(new Flow(), new Flow());
    }

    /** Returns a route that delays all bytes, without reducing the bandwidth. */
    public static Route withRoundTrip(Duration time) {
      return new Route(new Flow(time.dividedBy(2)), new Flow(time.dividedBy(2)));
    }

    public void set(Flow.Mode mode) {
      requests.set(mode);
      responses.set(mode);
    }

    /** Ends all faults and limits. */
    public void restore() {
      requests.restore();
      responses.restore();
    }
  }

  /** Chooses the route of a new connection, or none to close it. */
  public interface Router {
    /**
     * Called on the connection's own thread.
     *
     * @param start the client's first bytes, which are forwarded even if they are read
     */
    Optional<Route> route(Socket client, InputStream start) throws IOException;
  }

  private record Link(Socket client, Socket server) {
    void cut() {
      try (client;
          server) {
        // Closing the sockets ends the threads that read them.
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  TcpProxy(ServerSocket listener, InetSocketAddress target, Router router) {
    this.listener = listener;
    this.target = target;
    this.router = router;
    THREADS.newThread(this::accept).start();
  }

  /** Listens on a free port, and forwards connections to the target port. */
  public static TcpProxy to(int target, Router router) {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try {
      return new TcpProxy(
          new ServerSocket(Ports.free(), 50, loopback),
          new InetSocketAddress(loopback, target),
          router);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a proxy whose connections all share one route. */
  public static TcpProxy to(int target, Route route) {
    return to(target, (_, _) -> Optional.of(route));
  }

  /** Like {@link #to(int, Route)}, for a target such as {@code 127.0.0.1:5432}. */
  public static TcpProxy to(String host, Route route) {
    return to(Integer.parseInt(host.substring(host.lastIndexOf(':') + 1)), route);
  }

  public int port() {
    return listener.getLocalPort();
  }

  /** Returns the host and the port. */
  public String host() {
    return "127.0.0.1:" + port();
  }

  InetSocketAddress address() {
    return new InetSocketAddress(listener.getInetAddress(), port());
  }

  /** Closes every connection. */
  public void cutAll() {
    links.forEach(Link::cut);
  }

  private void accept() {
    try {
      listener.setReceiveBufferSize(RECEIVE_BYTES);
      while (true) {
        Link link = new Link(listener.accept(), new Socket());
        links.add(link);
        THREADS.newThread(() -> serve(link)).start();
      }
    } catch (IOException e) {
      close();
    }
  }

  private void serve(Link link) {
    try {
      var requests = new BufferedInputStream(link.client.getInputStream(), CHUNK_BYTES);
      requests.mark(CHUNK_BYTES);
      Route route = router.route(link.client, requests).orElseThrow(IOException::new);
      requests.reset();
      used.add(route);
      route.requests.awaitNotHeld();
      link.server.setReceiveBufferSize(RECEIVE_BYTES);
      link.server.connect(target);
      link.client.setTcpNoDelay(true);
      link.server.setTcpNoDelay(true);
      InputStream responses = link.server.getInputStream();
      THREADS.newThread(() -> pump(link, responses, link.client, route.responses)).start();
      pump(link, requests, link.server, route.requests);
    } catch (IOException | InterruptedException e) {
      disconnect(link);
    }
  }

  /** Copies bytes in one direction. What delays them also delays the end of the connection. */
  private void pump(Link link, InputStream from, Socket to, Flow flow) {
    long latency = flow.latency().toNanos();
    byte[] buffer = new byte[CHUNK_BYTES];
    try (ScheduledExecutorService wire = Executors.newSingleThreadScheduledExecutor(THREADS)) {
      for (int length = read(from, buffer); length >= 0; length = read(from, buffer)) {
        byte[] passing = Arrays.copyOf(buffer, flow.pass(buffer, length));
        if (latency == 0) {
          write(link, to, passing);
        } else {
          var _ = wire.schedule(() -> write(link, to, passing), latency, TimeUnit.NANOSECONDS);
        }
        if (passing.length < length) {
          break;
        }
      }
      flow.awaitNotHeld();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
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

  private void write(Link link, Socket to, byte[] bytes) {
    try {
      // A blocked read may still return data that arrived after the connection was cut.
      if (!link.client.isClosed()) {
        to.getOutputStream().write(bytes);
      }
    } catch (IOException e) {
      disconnect(link);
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
    used.forEach(Route::restore);
  }
}
