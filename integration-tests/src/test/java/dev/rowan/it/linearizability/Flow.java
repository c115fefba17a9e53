package dev.rowan.it.linearizability;

import dev.rowan.harness.Seed;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** One direction of a network link. Forwards, delays or drops bytes. Thread-safe. */
final class Flow {
  static final int LARGE_BYTES = 4_000;

  /** The added latency, which is longer than a commit and much shorter than the request timeout. */
  private static final Duration LATENCY = Duration.ofMillis(100);

  private static final int FLAKY_LATENCY_MILLIS_MAX = 200;

  private static final Random RANDOM = new Random(Seed.get());

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private Mode mode = Mode.PASS;
  private boolean closed;

  /** How the flow treats bytes. */
  enum Mode {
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

  /** Changes the mode. */
  void set(Mode next) {
    lock.lock();
    try {
      mode = next;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Releases all waiting threads. */
  void close() {
    lock.lock();
    try {
      closed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Applies the current mode to a chunk of bytes, blocking for as long as the mode holds bytes
   * back.
   *
   * @param length the number of bytes that were read
   * @return the number of bytes to forward; if it is less than {@code length}, the caller closes
   *     the connection
   */
  int pass(int length) throws InterruptedException {
    lock.lock();
    try {
      if (mode == Mode.DELAY) {
        delay(LATENCY);
      } else if (mode == Mode.FLAKY && RANDOM.nextInt(4) == 0) {
        delay(Duration.ofMillis(RANDOM.nextInt(FLAKY_LATENCY_MILLIS_MAX)));
      }
      while ((mode == Mode.HOLD || (mode == Mode.HOLD_LARGE && length >= LARGE_BYTES)) && !closed) {
        changed.await();
      }
      return switch (mode) {
        case PASS, DELAY, HOLD, HOLD_LARGE -> length;
        case LOSE -> 0;
        case HALVE -> length / 2;
        case FLAKY -> RANDOM.nextInt(50) == 0 ? length / 2 : length;
      };
    } finally {
      lock.unlock();
    }
  }

  /** Waits until the delay has elapsed or the mode changes. The caller must hold the lock. */
  private void delay(Duration late) throws InterruptedException {
    Mode before = mode;
    long left = late.toNanos();
    while (mode == before && left > 0 && !closed) {
      left = changed.awaitNanos(left);
    }
  }

  /**
   * Blocks while the mode is {@link Mode#HOLD}. Used for events that carry no bytes, such as
   * opening or closing a connection.
   */
  void awaitNotHeld() throws InterruptedException {
    lock.lock();
    try {
      while (mode == Mode.HOLD && !closed) {
        changed.await();
      }
    } finally {
      lock.unlock();
    }
  }
}
