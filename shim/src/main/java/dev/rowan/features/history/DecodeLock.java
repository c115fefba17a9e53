package dev.rowan.features.history;

import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Lets a store's requests decode values one at a time, in order of arrival. Only one decoded object
 * and its text are then in memory, and decoding occupies only one CPU. Thread-safe.
 */
final class DecodeLock {
  /** The time limit for decoding one page's values, so that other requests can proceed. */
  static final Duration PAGE_TIME_MAX = Duration.ofSeconds(1);

  private final Lock turn = new ReentrantLock(true);

  <R> R get(Supplier<R> work) {
    turn.lock();
    try {
      return work.get();
    } finally {
      turn.unlock();
    }
  }

  void run(Runnable work) {
    var _ =
        get(() -> {
          work.run();
          return true;
        });
  }
}
