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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A socket that connects to a given IP address, regardless of which address the driver resolved.
 * The driver still knows the host name, and verifies the server's certificate against it.
 *
 * <p>If the server hangs, a plain socket can block indefinitely while writing or while closing a
 * TLS connection, because no driver sets a timeout for these operations. This socket avoids both
 * problems.
 */
public final class AddressedSocket extends Socket {
  /**
   * The number of bytes that the kernel accepts without blocking. Writes with a timeout are split
   * into chunks of this size.
   */
  private static final int CHUNK_BYTES = 16 << 10;

  /** Runs a task after 100 ms, which is therefore the precision of the write timeout. */
  private static final Executor AFTER_CHECK_PERIOD =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

  private final String address;
  private final String group;
  private final AtomicBoolean checkPending = new AtomicBoolean();

  /** The number of bytes written since data was last received from the server. */
  private volatile long unansweredBytes;

  private volatile boolean writing;
  private volatile long deadlineNanos;
  private volatile boolean timedOut;

  /**
   * @param address a numeric IP address
   * @param group see {@link SocketGroups}
   */
  public AddressedSocket(String address, String group) {
    this.address = address;
    this.group = group;
  }

  @Override
  public void connect(SocketAddress endpoint, int timeoutMillis) throws IOException {
    int port = ((InetSocketAddress) endpoint).getPort();
    super.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), timeoutMillis);
    SocketGroups.add(this, group);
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
          writeWithTimeout(out, bytes, offset + sent, Math.min(length - sent, CHUNK_BYTES));
        }
      }
    };
  }

  /** Writes the bytes, using the socket's read timeout as a write timeout. */
  private void writeWithTimeout(OutputStream out, byte[] bytes, int offset, int length)
      throws IOException {
    deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(getSoTimeout());
    writing = true;
    scheduleCheck();
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      throw timedOut ? new SocketTimeoutException("Write timed out") : e;
    } finally {
      writing = false;
    }
  }

  /**
   * Schedules a check of the deadline, unless one is pending. A timer for each write would wake a
   * thread several times per commit.
   */
  private void scheduleCheck() {
    if (!checkPending.getAndSet(true)) {
      AFTER_CHECK_PERIOD.execute(this::checkDeadline);
    }
  }

  private void checkDeadline() {
    // Clear the flag first, so that a write that this check misses schedules another one.
    checkPending.set(false);
    long now = System.nanoTime();
    if (!writing) {
      return;
    }
    if (now - deadlineNanos < 0) {
      scheduleCheck();
    } else {
      timedOut = true;
      SocketGroups.closeQuietly(this);
    }
  }

  /**
   * Shuts down both the output and the input. This is called only while the connection is being
   * closed, and TLS would otherwise wait for the server's close_notify message.
   */
  @Override
  public void shutdownOutput() throws IOException {
    super.shutdownOutput();
    if (!isInputShutdown()) {
      shutdownInput();
    }
  }

  @Override
  public void close() throws IOException {
    SocketGroups.remove(this);
    super.close();
  }
}
