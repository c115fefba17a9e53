package dev.rowan.store.history;

import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Serializes the decoding of values across a store's requests, in order of arrival. The heap
 * therefore needs room for only one decoded tree and its text, and the other CPUs remain available
 * for clients. Thread-safe.
 */
final class Decoding {
  /** The time after which a page stops decoding values, so that other requests can proceed. */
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
