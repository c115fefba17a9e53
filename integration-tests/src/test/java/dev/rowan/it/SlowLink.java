package dev.rowan.it;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy on the loopback interface that adds latency, and can limit the bandwidth of each
 * connection. Thread-safe.
 */
public final class SlowLink implements AutoCloseable {
  private final ServerSocket listener;
  private final int target;
  private final long delayNanos;
  private volatile long bytesPerSecond = Long.MAX_VALUE;

  /** A chunk of bytes in transit. An empty chunk marks the end of the stream. */
  private record Packet(ByteString bytes, long dueNanos) {}

  public SlowLink(int target, Duration roundTrip) throws IOException {
    this.target = target;
    delayNanos = roundTrip.toNanos() / 2;
    listener = new ServerSocket(Ports.free(), 50, InetAddress.getLoopbackAddress());
    start(() -> {
      while (true) {
        Socket client = listener.accept();
        start(() -> serve(client));
      }
    });
  }

  public int port() {
    return listener.getLocalPort();
  }

  public void limit(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private static void start(Work work) {
    Thread.ofPlatform()
        .daemon()
        .name("slow-link")
        .start(() -> {
          try {
            work.run();
          } catch (IOException | InterruptedException e) {
            // One side has closed the connection.
          }
        });
  }

  private void serve(Socket client) throws IOException, InterruptedException {
    try (client;
        Socket server = new Socket(InetAddress.getLoopbackAddress(), target)) {
      start(() -> forward(server, client));
      forward(client, server);
    }
  }

  private void forward(Socket from, Socket to) throws IOException, InterruptedException {
    BlockingQueue<Packet> packets = new LinkedBlockingQueue<>();
    start(() -> receive(from, packets));
    try (to) {
      to.setTcpNoDelay(true);
      for (Packet next = packets.take(); !next.bytes.isEmpty(); next = packets.take()) {
        LockSupport.parkNanos(next.dueNanos - System.nanoTime());
        next.bytes.writeTo(to.getOutputStream());
      }
    }
  }

  private void receive(Socket from, Queue<Packet> packets) throws IOException {
    byte[] buffer = new byte[1 << 14];
    try {
      InputStream in = from.getInputStream();
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        packets.add(
            new Packet(ByteString.copyFrom(buffer, 0, read), System.nanoTime() + delayNanos));
        LockSupport.parkNanos(read * 1_000_000_000L / bytesPerSecond);
      }
    } finally {
      packets.add(new Packet(ByteString.EMPTY, 0));
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
