package dev.rowan.harness;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** One direction of a {@link TcpProxy}'s route. Forwards, delays or drops bytes. Thread-safe. */
public final class Flow {
  public static final int LARGE_BYTES = 4_000;

  /** The added latency, which is longer than a commit and much shorter than the request timeout. */
  private static final Duration LATENCY = Duration.ofMillis(100);

  private static final int FLAKY_LATENCY_MILLIS_MAX = 200;
  private static final long UNLIMITED = Long.MAX_VALUE;
  private static final Random RANDOM = new Random(Seed.get());

  private final Duration latency;
  private Mode mode = Mode.PASS;
  private long bytes;
  private long heldFromBytes = UNLIMITED;
  private long bytesPerSecond = UNLIMITED;
  private long totalBytesPerSecond = UNLIMITED;

  /** When all bytes that are in transit under the total limit will have arrived. */
  private long freeNanos = System.nanoTime();

  private Consumer<ByteBuffer> observer = _ -> {};

  /** How the flow treats bytes. */
  public enum Mode {
    /** Forwards bytes. */
    PASS,
    /** Forwards bytes after {@link Flow#LATENCY}. */
    DELAY,
    /** Holds bytes back, as when packets are lost and retransmitted. */
    HOLD,
    /** Holds back large chunks only, as on a route with a wrong MTU. */
    HOLD_LARGE,
    /** Drops the next chunk of bytes, and closes the connection. */
    LOSE,
    /** Forwards half of the next chunk of bytes, then closes the connection. */
    HALVE,
    /** Chooses at random between forwarding, delaying and {@link #HALVE}. */
    FLAKY
  }

  public Flow() {
    this(Duration.ZERO);
  }

  Flow(Duration latency) {
    this.latency = latency;
  }

  Duration latency() {
    return latency;
  }

  public synchronized void set(Mode next) {
    mode = next;
    notifyAll();
  }

  /** Holds all bytes back once this many more have arrived. */
  public synchronized void holdAfter(long more) {
    heldFromBytes = bytes + more;
  }

  /** Limits the bandwidth of each connection. */
  public synchronized void limit(long limit) {
    bytesPerSecond = limit;
  }

  /** Limits the bandwidth of all connections together. */
  synchronized void limitTotal(long limit) {
    totalBytesPerSecond = limit;
  }

  /** Shows each chunk of bytes to an observer. */
  public synchronized void observe(Consumer<ByteBuffer> chunks) {
    observer = chunks;
  }

  synchronized void restore() {
    heldFromBytes = UNLIMITED;
    bytesPerSecond = UNLIMITED;
    totalBytesPerSecond = UNLIMITED;
    set(Mode.PASS);
  }

  /** Returns how many bytes have arrived. */
  public synchronized long bytes() {
    return bytes;
  }

  public synchronized boolean isHeld() {
    return mode == Mode.HOLD || bytes >= heldFromBytes;
  }

  /**
   * Blocks for as long as a chunk is delayed or held back.
   *
   * @return the number of bytes to forward. If it is less than {@code length}, the caller closes
   *     the connection
   */
  int pass(byte[] chunk, int length) throws InterruptedException {
    long arrival = arrive(chunk, length) + System.nanoTime();
    while (arrival - System.nanoTime() > 0) {
      LockSupport.parkNanos(arrival - System.nanoTime());
    }
    return applyMode(length);
  }

  /** Returns the nanoseconds that the chunk takes at the current bandwidth. */
  private synchronized long arrive(byte[] chunk, int length) {
    observer.accept(ByteBuffer.wrap(chunk, 0, length));
    bytes += length;
    long now = System.nanoTime();
    freeNanos = Math.max(freeNanos, now) + length * 1_000_000_000L / totalBytesPerSecond;
    return Math.max(freeNanos - now, length * 1_000_000_000L / bytesPerSecond);
  }

  private synchronized int applyMode(int length) throws InterruptedException {
    if (mode == Mode.DELAY) {
      delay(LATENCY);
    } else if (mode == Mode.FLAKY && RANDOM.nextInt(4) == 0) {
      delay(Duration.ofMillis(RANDOM.nextInt(FLAKY_LATENCY_MILLIS_MAX)));
    }
    while (isHeld() || (mode == Mode.HOLD_LARGE && length >= LARGE_BYTES)) {
      wait();
    }
    return switch (mode) {
      case PASS, DELAY, HOLD, HOLD_LARGE -> length;
      case LOSE -> 0;
      case HALVE -> length / 2;
      case FLAKY -> RANDOM.nextInt(50) == 0 ? length / 2 : length;
    };
  }

  /** Waits until the delay has elapsed or the mode changes. */
  private synchronized void delay(Duration time) throws InterruptedException {
    Mode before = mode;
    long end = System.nanoTime() + time.toNanos();
    while (mode == before && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }

  /** Delays an event that carries no bytes, such as opening or closing a connection. */
  synchronized void awaitNotHeld() throws InterruptedException {
    while (isHeld()) {
      wait();
    }
  }
}
