package dev.rowan.harness;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;

/**
 * A proxy in front of a quorum member. It can partition that member from some or all of its peers,
 * heal the partition, and limit bandwidth. It drops reverse connections, which a member opens for a
 * peer that can't reach it, because they would bypass the partition.
 */
public final class TcpProxy implements AutoCloseable {
  /**
   * The offset of the connecting member's ID in its first frame. It follows the frame's header, the
   * protocol's magic number and the cluster ID. The ID is absent if the caller only asks for the
   * member's identity.
   */
  private static final int CALLER_OFFSET = 4 + 1 + 3 * 8;

  private static final int KIND_OFFSET = 4;

  private static final byte CALL_BACK = 19;

  private static final int BUFFER_BYTES = 1 << 16;

  private final ServerSocket listening;
  private final InetSocketAddress target;

  /** The open connections, each with the ID of the member that opened it. */
  private final Map<Socket, Long> open = new ConcurrentHashMap<>();

  private final Set<Long> blocked = ConcurrentHashMap.newKeySet();

  /** The bandwidth towards the member in bytes per second, or 0 for no limit. */
  private volatile long rate;

  /** The time at which all data in transit to the member will have arrived. */
  @GuardedBy("this")
  private long freeNanos = System.nanoTime();

  public TcpProxy(InetSocketAddress target) throws IOException {
    this(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()), target);
  }

  /**
   * Creates a proxy on an existing socket, starting with any connections that are already in its
   * backlog.
   */
  public TcpProxy(ServerSocket listening, InetSocketAddress target) {
    this.listening = listening;
    this.target = target;
    Thread.ofVirtual().start(this::accept);
  }

  public InetSocketAddress address() {
    return new InetSocketAddress(listening.getInetAddress(), listening.getLocalPort());
  }

  /** Limits the bandwidth towards the member. All connections share the limit. */
  public void limitBandwidth(long bytesPerSecond) throws IOException {
    // Keep the receive buffer small, because a large one would absorb whole messages instantly and
    // hide the bandwidth limit.
    listening.setReceiveBufferSize(BUFFER_BYTES);
    rate = bytesPerSecond;
  }

  private void throttle(int bytes) {
    long arrival;
    synchronized (this) {
      long begin = Math.max(freeNanos, System.nanoTime());
      freeNanos = begin + (rate == 0 ? 0 : bytes * 1_000_000_000L / rate);
      arrival = freeNanos;
    }
    for (long left = arrival - System.nanoTime(); left > 0; left = arrival - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  /** Closes the connections from the given members, and rejects new ones from them. */
  public void cut(long... callers) throws IOException {
    for (long caller : callers) {
      blocked.add(caller);
    }
    for (Map.Entry<Socket, Long> socket : open.entrySet()) {
      if (blocked.contains(socket.getValue())) {
        socket.getKey().close();
      }
    }
  }

  public void heal() {
    blocked.clear();
  }

  private void accept() {
    while (!listening.isClosed()) {
      try {
        Socket from = listening.accept();
        Thread.ofVirtual().start(() -> connect(from));
      } catch (IOException e) {
        return;
      }
    }
  }

  private void connect(Socket from) {
    try (from;
        Socket to = new Socket(target.getAddress(), target.getPort())) {
      byte[] hello = frame(new DataInputStream(from.getInputStream()));
      long caller =
          hello.length > CALLER_OFFSET ? ByteBuffer.wrap(hello).getLong(CALLER_OFFSET) : 0;
      open.put(from, caller);
      if (!blocked.contains(caller) && hello[KIND_OFFSET] != CALL_BACK) {
        to.getOutputStream().write(hello);
        Thread back = Thread.ofVirtual().start(() -> pump(to, from, bytes -> {}));
        pump(from, to, this::throttle);
        back.join();
      }
    } catch (IOException e) {
      open.remove(from);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    open.remove(from);
  }

  private static byte[] frame(DataInputStream in) throws IOException {
    int size = in.readInt();
    byte[] frame = ByteBuffer.allocate(4 + size).putInt(size).array();
    in.readFully(frame, 4, size);
    return frame;
  }

  private static void pump(Socket from, Socket to, IntConsumer throttle) {
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[BUFFER_BYTES];
      // A blocked read may still return data that arrived after the socket was closed.
      for (int read = in.read(buffer); read >= 0 && !from.isClosed(); read = in.read(buffer)) {
        throttle.accept(read);
        out.write(buffer, 0, read);
      }
    } catch (IOException e) {
      // The connection was cut, which is expected in this proxy.
      return;
    }
  }

  @Override
  public void close() throws IOException {
    listening.close();
    for (Socket socket : open.keySet()) {
      socket.close();
    }
  }
}
