package dev.rowan.harness;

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
 * A way to a member that can be cut, for some of the others or for all, and joined again. It may be
 * slow. It passes no connection that calls back, because that would get around a cut.
 */
public final class TcpProxy implements AutoCloseable {
  /** In a greeting: behind length, kind, call, magic, cluster. Who only asks has none. */
  private static final int CALLER_AT = 4 + 1 + 3 * 8;

  private static final int KIND_AT = 4;

  private static final byte CALL_BACK = 19;

  private static final int PIECE_BYTES = 1 << 16;

  private final ServerSocket listening;
  private final InetSocketAddress target;

  /** Who called over them. */
  private final Map<Socket, Long> open = new ConcurrentHashMap<>();

  private final Set<Long> blocked = ConcurrentHashMap.newKeySet();

  /** Bytes towards the member in a second; 0 for no limit. */
  private volatile long rate;

  /** When what is on the way to the member has arrived. Guarded by this. */
  private long freeNanos = System.nanoTime();

  public TcpProxy(InetSocketAddress target) throws IOException {
    this(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()), target);
  }

  /** Begins with the connections that wait at the socket already. */
  public TcpProxy(ServerSocket listening, InetSocketAddress target) {
    this.listening = listening;
    this.target = target;
    Thread.ofVirtual().start(this::accept);
  }

  public InetSocketAddress address() {
    return new InetSocketAddress(listening.getInetAddress(), listening.getLocalPort());
  }

  /** Makes the way to the member slow. All connections share the rate. */
  public void slow(long bytesPerSecond) throws IOException {
    // A larger buffer would take in whole messages at once.
    listening.setReceiveBufferSize(PIECE_BYTES);
    rate = bytesPerSecond;
  }

  private void travel(int bytes) {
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

  /** Cuts the connections that these make, and takes no more of them. */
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

  public void join() {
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
      long caller = hello.length > CALLER_AT ? ByteBuffer.wrap(hello).getLong(CALLER_AT) : 0;
      open.put(from, caller);
      if (!blocked.contains(caller) && hello[KIND_AT] != CALL_BACK) {
        to.getOutputStream().write(hello);
        Thread back = Thread.ofVirtual().start(() -> pump(to, from, bytes -> {}));
        pump(from, to, this::travel);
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

  private static void pump(Socket from, Socket to, IntConsumer travel) {
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[PIECE_BYTES];
      // A read that waits while its socket is closed may still return what came afterwards.
      for (int read = in.read(buffer); read >= 0 && !from.isClosed(); read = in.read(buffer)) {
        travel.accept(read);
        out.write(buffer, 0, read);
      }
    } catch (IOException e) {
      // Cut, which is what it is for.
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
