package dev.rowan.dialects.server;

import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects to a given address, whichever one the driver has looked up. The driver keeps the host's
 * name, against which it checks the server's certificate.
 *
 * <p>A plain socket waits for a server that hangs in ways that no driver limits: in a write, and
 * when TLS closes it. This one doesn't, and any thread can close it by its group.
 */
public final class AddressedSocket extends Socket {
  /** The drivers' option that names the group of a socket. */
  public static final String GROUP = "rowanSocketGroup";

  private static final Logger LOG = LoggerFactory.getLogger(AddressedSocket.class);

  /** Bytes that the kernel accepts without waiting, and bytes of a write that has a timeout. */
  private static final int CHUNK_BYTES = 16 << 10;

  private static final Set<AddressedSocket> OPEN = ConcurrentHashMap.newKeySet();

  private final String address;
  private final String group;

  /** Bytes that were written since the server last answered. */
  private volatile long unansweredBytes;

  private volatile boolean timedOut;

  /**
   * @param address in digits
   */
  public AddressedSocket(String address, String group) {
    this.address = address;
    this.group = group;
  }

  /** Closes the sockets of a group, which ends the calls that wait for their server. */
  static void closeAll(String group) {
    OPEN.stream().filter(socket -> socket.group.equals(group)).forEach(AddressedSocket::cut);
  }

  @Override
  public void connect(SocketAddress endpoint, int timeoutMillis) throws IOException {
    int port = ((InetSocketAddress) endpoint).getPort();
    super.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), timeoutMillis);
    OPEN.add(this);
  }

  @Override
  public InputStream getInputStream() throws IOException {
    return new FilterInputStream(super.getInputStream()) {
      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        int count = in.read(bytes, offset, length);
        unansweredBytes = 0;
        return count;
      }
    };
  }

  @Override
  public OutputStream getOutputStream() throws IOException {
    return new FilterOutputStream(super.getOutputStream()) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        long unanswered = unansweredBytes + length;
        unansweredBytes = unanswered;
        if (unanswered <= CHUNK_BYTES || getSoTimeout() == 0) {
          out.write(bytes, offset, length);
          return;
        }
        for (int sent = 0; sent < length; sent += CHUNK_BYTES) {
          writeInTime(out, bytes, offset + sent, Math.min(length - sent, CHUNK_BYTES));
        }
      }
    };
  }

  /** Applies the timeout of reads to a write. */
  private void writeInTime(OutputStream out, byte[] bytes, int offset, int length)
      throws IOException {
    var written = new CompletableFuture<Void>().orTimeout(getSoTimeout(), TimeUnit.MILLISECONDS);
    var _ =
        written.exceptionally(_ -> {
          timedOut = true;
          cut();
          return null;
        });
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      throw timedOut ? new SocketTimeoutException("Write timed out") : e;
    } finally {
      written.complete(null);
    }
  }

  /** Only a close shuts the output down. TLS would then wait for the server's last words. */
  @Override
  public void shutdownOutput() throws IOException {
    super.shutdownOutput();
    if (!isInputShutdown()) {
      shutdownInput();
    }
  }

  private void cut() {
    try {
      close();
    } catch (IOException e) {
      LOG.debug("closing a socket failed", e);
    }
  }

  @Override
  public void close() throws IOException {
    OPEN.remove(this);
    super.close();
  }
}
