package dev.rowan.store.history;

import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Lets the requests of a store decode one value at a time, in the order in which they come. The
 * heap then needs room for one tree and its text, and the other processors serve clients. Any
 * thread.
 */
final class Decoding {
  /** Time after which a request decodes no further value, until the others have had their turn. */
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
