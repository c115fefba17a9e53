package dev.rowan.it.faults;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Detects stalls of the whole machine, so that tests don't blame a server for them. A thread wakes
 * every 50 ms and measures how late it is.
 */
final class StallDetector implements AutoCloseable {
  private static final Duration PERIOD = Duration.ofMillis(50);

  private final CountDownLatch stop = new CountDownLatch(1);
  private final Thread thread = Thread.ofPlatform().name("pulse").start(this::run);
  private volatile long longestNanos;

  private void run() {
    long before = System.nanoTime();
    try {
      while (!stop.await(PERIOD.toNanos(), TimeUnit.NANOSECONDS)) {
        long now = System.nanoTime();
        longestNanos = Math.max(longestNanos, now - before - PERIOD.toNanos());
        before = now;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the longest stall so far. */
  Duration longest() {
    return Duration.ofNanos(longestNanos);
  }

  @Override
  public void close() {
    stop.countDown();
    thread.interrupt();
  }
}
