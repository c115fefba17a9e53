package dev.rowan.store.history;

import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Makes a store's requests decode one value at a time, in the order of arrival. So the heap needs
 * room for only one tree and its text, and the other processors remain free for clients. Any
 * thread.
 */
final class Decoding {
  /** Time after which a page decodes no further value, so that other requests get their turn. */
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
