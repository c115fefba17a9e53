package dev.rowan.dialects.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketImpl;
import java.net.SocketOption;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * A Unix socket wrapped in the {@link Socket} API that JDBC drivers require. Java provides only a
 * channel, whose reads have no timeout. MariaDB's driver uses that channel directly, and would wait
 * indefinitely for a server that hangs. One thread may read while another writes, and any thread
 * may close the socket.
 */
public final class UnixSocket extends Socket {
  /** Thrown if the server runs as a different user than the endpoint requires. */
  public static final class WrongPeer extends IOException {
    private WrongPeer(String message) {
      super(message);
    }
  }

  private final String group;

  /**
   * @param peer the user that the server process must run as, or null to accept any user
   * @param group see {@link SocketGroups}
   */
  public UnixSocket(String path, @Nullable String peer, String group) throws IOException {
    super(new ChannelSocket(path, peer));
    this.group = group;
  }

  /** Connects to the socket's path, ignoring the address that the driver passes. */
  @Override
  public void connect(SocketAddress ignored, int timeoutMillis) throws IOException {
    super.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), timeoutMillis);
    SocketGroups.add(this, group);
  }

  @Override
  public void close() throws IOException {
    SocketGroups.remove(this);
    super.close();
  }

  /** Ignores TCP options. */
  @Override
  public <T> Socket setOption(SocketOption<T> name, T value) {
    return this;
  }

  private static final class ChannelSocket extends SocketImpl {
    /**
     * The maximum number of bytes per read or write, because the channel copies them through direct
     * memory.
     */
    private static final int CHUNK_BYTES = 128 << 10;

    private final String path;
    private final @Nullable String peer;
    private final SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    private final Selector readable = Selector.open();
    private final Selector writable = Selector.open();
    private volatile int timeoutMillis;

    ChannelSocket(String path, @Nullable String peer) throws IOException {
      this.path = path;
      this.peer = peer;
    }

    @Override
    protected void connect(SocketAddress ignored, int millis) throws IOException {
      try {
        channel.configureBlocking(false);
        // The kernel accepts or rejects a connection to a Unix socket immediately.
        if (!channel.connect(UnixDomainSocketAddress.of(path)) && !channel.finishConnect()) {
          throw new SocketException("the server is busy");
        }
        channel.register(readable, SelectionKey.OP_READ);
        channel.register(writable, SelectionKey.OP_WRITE);
      } catch (IOException e) {
        throw new IOException("the unix socket " + path + ": " + e.getMessage(), e);
      }
      address = InetAddress.getLoopbackAddress();
      if (peer != null) {
        String user = channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user().getName();
        if (!user.equals(peer)) {
          throw new WrongPeer(
              "requirepeer=%s, but the server at %s runs as %s".formatted(peer, path, user));
        }
      }
    }

    @Override
    protected void connect(String host, int port) throws IOException {
      throw unsupported();
    }

    @Override
    protected void connect(InetAddress host, int port) throws IOException {
      throw unsupported();
    }

    @Override
    protected InputStream getInputStream() {
      return new InputStream() {
        @Override
        public int read() throws IOException {
          byte[] one = new byte[1];
          return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          return receive(ByteBuffer.wrap(bytes, offset, Math.min(length, CHUNK_BYTES)));
        }
      };
    }

    private int receive(ByteBuffer buffer) throws IOException {
      long limitMillis = timeoutMillis;
      long startNanos = System.nanoTime();
      int read = channel.read(buffer);
      while (read == 0 && buffer.hasRemaining()) {
        long leftMillis =
            limitMillis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        if (limitMillis > 0 && leftMillis <= 0) {
          throw new SocketTimeoutException("Read timed out");
        }
        await(readable, limitMillis > 0 ? leftMillis : 0);
        read = channel.read(buffer);
      }
      return read;
    }

    @Override
    protected OutputStream getOutputStream() {
      return new OutputStream() {
        @Override
        public void write(int one) throws IOException {
          write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          for (int sent = 0; sent < length; sent += CHUNK_BYTES) {
            send(ByteBuffer.wrap(bytes, offset + sent, Math.min(length - sent, CHUNK_BYTES)));
          }
        }
      };
    }

    /** Writes the buffer, and fails if the server accepts no data within the timeout. */
    private void send(ByteBuffer buffer) throws IOException {
      long lastProgressNanos = System.nanoTime();
      while (buffer.hasRemaining()) {
        int limitMillis = timeoutMillis;
        if (channel.write(buffer) > 0) {
          lastProgressNanos = System.nanoTime();
        } else if (limitMillis > 0
            && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastProgressNanos)
                >= limitMillis) {
          // Close the socket, because only part of a message may have been sent.
          close();
          throw new SocketTimeoutException("Write timed out");
        } else {
          await(writable, limitMillis);
        }
      }
    }

    /**
     * Waits on the selector. As with a TCP socket, a pending interrupt is preserved instead of
     * aborting the wait.
     */
    private static void await(Selector selector, long millis) throws IOException {
      boolean interrupted = Thread.interrupted();
      try {
        selector.select(_ -> {}, millis);
      } catch (ClosedSelectorException | CancelledKeyException e) {
        throw new SocketException("Socket closed", e);
      } finally {
        if (interrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }

    @Override
    protected int available() {
      return 0;
    }

    @Override
    protected void shutdownInput() throws IOException {
      channel.shutdownInput();
    }

    @Override
    protected void shutdownOutput() throws IOException {
      channel.shutdownOutput();
    }

    @Override
    protected void close() throws IOException {
      try (readable;
          writable) {
        channel.close();
      }
    }

    @Override
    public void setOption(int option, Object value) {
      if (option == SO_TIMEOUT) {
        timeoutMillis = (Integer) value;
      }
    }

    @Override
    public Object getOption(int option) {
      return switch (option) {
        case SO_TIMEOUT -> timeoutMillis;
        case SO_SNDBUF, SO_RCVBUF -> CHUNK_BYTES;
        case SO_BINDADDR -> InetAddress.getLoopbackAddress();
        default -> false;
      };
    }

    @Override
    protected void create(boolean stream) {}

    @Override
    protected void bind(InetAddress host, int port) throws IOException {
      throw unsupported();
    }

    @Override
    protected void listen(int backlog) throws IOException {
      throw unsupported();
    }

    @Override
    protected void accept(SocketImpl other) throws IOException {
      throw unsupported();
    }

    @Override
    protected void sendUrgentData(int data) throws IOException {
      throw unsupported();
    }

    private SocketException unsupported() {
      return new SocketException(path + " is a unix socket, which has no network address");
    }
  }
}
