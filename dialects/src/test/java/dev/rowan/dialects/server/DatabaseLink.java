package dev.rowan.dialects.server;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A proxy in front of a database server that can stall or slow down its traffic. Thread-safe. */
public final class DatabaseLink implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DatabaseLink.class);

  /** This is also the size of the receive buffer, so that the server notices a stall. */
  private static final int BUFFER_BYTES = 64 << 10;

  private final InetSocketAddress target;
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final Direction requests = new Direction();
  private final Direction responses = new Direction();

  private static final class Direction {
    final AtomicLong bytes = new AtomicLong();
    volatile long bytesMax = Long.MAX_VALUE;
    volatile long bytesPerSecond = Long.MAX_VALUE;

    boolean isBlocked() {
      return bytes.get() >= bytesMax;
    }

    void delay(int count) {
      bytes.addAndGet(count);
      if (isBlocked()) {
        await().atMost(Duration.ofMinutes(5)).until(() -> !isBlocked());
      }
      LockSupport.parkNanos(count * 1_000_000_000L / bytesPerSecond);
    }
  }

  /**
   * @param target the server's host and port
   */
  public DatabaseLink(String target) throws IOException {
    int colon = target.lastIndexOf(':');
    this.target =
        new InetSocketAddress(
            target.substring(0, colon), Integer.parseInt(target.substring(colon + 1)));
    Thread.ofVirtual().start(this::accept);
  }

  public String host() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Stalls the requests of all connections once this many more bytes have been forwarded. */
  public void blockRequestsAfter(long bytes) {
    requests.bytesMax = requests.bytes.get() + bytes;
  }

  /** Stalls the responses of all connections once this many more bytes have been forwarded. */
  public void blockResponsesAfter(long bytes) {
    responses.bytesMax = responses.bytes.get() + bytes;
  }

  /** Limits the bandwidth of each connection's responses. */
  public void limitResponses(long bytesPerSecond) {
    responses.bytesPerSecond = bytesPerSecond;
  }

  public long responseBytes() {
    return responses.bytes.get();
  }

  public boolean isBlocked() {
    return requests.isBlocked() || responses.isBlocked();
  }

  /** Removes all limits. */
  public void open() {
    for (Direction direction : List.of(requests, responses)) {
      direction.bytesMax = Long.MAX_VALUE;
      direction.bytesPerSecond = Long.MAX_VALUE;
    }
  }

  private void accept() {
    try {
      while (!listener.isClosed()) {
        Socket client = listener.accept();
        Socket server = new Socket();
        sockets.addAll(List.of(client, server));
        server.setReceiveBufferSize(BUFFER_BYTES);
        server.connect(target);
        Thread.ofVirtual().start(() -> forward(client, server, requests));
        Thread.ofVirtual().start(() -> forward(server, client, responses));
      }
    } catch (IOException e) {
      LOG.debug("the proxy is closed", e);
    }
  }

  private static void forward(Socket from, Socket to, Direction direction) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream()) {
      try {
        for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
          direction.delay(n);
          out.write(buffer, 0, n);
        }
      } finally {
        // A stalled link doesn't deliver the end of the connection either.
        direction.delay(0);
      }
    } catch (IOException e) {
      LOG.trace("a connection was closed", e);
    }
  }

  @Override
  public void close() throws IOException {
    open();
    listener.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
