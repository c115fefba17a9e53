package dev.rowan.store.commit;

import dev.rowan.store.request.FairQueue;
import dev.rowan.store.request.Queued;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The work that waits for the {@link Sequencer}. Any thread adds, and the sequencer takes.
 *
 * <p>A batch may wait until the clients that were just answered have sent their next requests.
 * PostgreSQL has commit_delay for this; here the delay follows from measurement.
 *
 * <pre>
 * 64 clients, one request each at a time; an append costs 3 ms, however much is in it
 * without   32 are appended while 32 wait, then the others: two halves that keep taking turns
 * with      the 32 that wait give those that were answered the time to come back: 64 an append
 * </pre>
 *
 * <p>There is no delay if no command queued during the last append, as with few clients, or if the
 * last delay brought nothing.
 */
final class Backlog {
  /** Commands that wait at most; etcd rejects at a backlog of 5,000 too (C-10). */
  private static final int COMMANDS_MAX = 10_000;

  /** Commands in a batch at most: keeps a commit, and so everybody's wait, to some milliseconds. */
  private static final int BATCH_COMMANDS_MAX = 1_000;

  /** Bytes in a batch at most while several owners write. Their commit takes a few milliseconds. */
  private static final long CONTENDED_BATCH_BYTES_MAX = 512 << 10;

  private static final Duration DELAY_MAX = Duration.ofMillis(4);
  private static final long DELAY_STEP_NANOS = 100_000;

  /** The part of the answered clients for which a batch waits. */
  private static final double AWAITED_SHARE = 0.9;

  /** Batches that are appended without a delay after a delay brought nothing. */
  private static final int UNDELAYED_BATCHES = 32;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition added = lock.newCondition();

  /** Guarded by the lock. */
  private final FairQueue<Queued> queue;

  // Used by the sequencer's thread.
  private int wanted;
  private long delayNanos;
  private int undelayed;

  Backlog(long bytesMax, boolean fair) {
    queue = new FairQueue<>(COMMANDS_MAX, bytesMax, fair);
  }

  private <R> R locked(Supplier<R> action) {
    lock.lock();
    try {
      return action.get();
    } finally {
      lock.unlock();
    }
  }

  /** Adds work. Returns the work for which there is no room, which may be other work. */
  List<Queued> offer(Queued queued) {
    return locked(() -> {
      added.signal();
      return queue.offer(queued);
    });
  }

  /** Removes work. Returns false if it was taken already. */
  boolean remove(Queued queued) {
    return locked(() -> queue.removeIf(queued::equals));
  }

  /** Waits for work; null if none comes in time. */
  @Nullable Queued poll(Duration atMost) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      long leftNanos = atMost.toNanos();
      while (queue.size() == 0 && leftNanos > 0) {
        leftNanos = added.awaitNanos(leftNanos);
      }
      return queue.poll();
    } finally {
      lock.unlock();
    }
  }

  /** As {@link #poll}, without a time limit. */
  Queued take() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (queue.size() == 0) {
        added.await();
      }
      return Objects.requireNonNull(queue.poll());
    } finally {
      lock.unlock();
    }
  }

  /** Waits for more commands after the first, at most half as long as the last batch took. */
  void awaitMore() {
    if (wanted == 0) {
      return;
    }
    long end = System.nanoTime() + delayNanos;
    while (size() < wanted && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(this, DELAY_STEP_NANOS);
    }
    if (size() < wanted / 2) {
      undelayed = UNDELAYED_BATCHES;
    }
  }

  /**
   * Takes the work for a batch, except what is answered already.
   *
   * @param first the work that {@link #poll} returned; null for none
   */
  List<Queued> gather(@Nullable Queued first) {
    return locked(() -> {
      long bytesMax = queue.isContended() ? CONTENDED_BATCH_BYTES_MAX : BatchCommit.BATCH_BYTES_MAX;
      List<Queued> batch = new ArrayList<>();
      long gathered = 0;
      Queued next = first == null ? queue.poll() : first;
      while (next != null) {
        gathered += next.sizeBytes();
        if (!next.closed()) {
          batch.add(next);
        }
        next = batch.size() < BATCH_COMMANDS_MAX && gathered < bytesMax ? queue.poll() : null;
      }
      return batch;
    });
  }

  /**
   * Sets the next delay, once a batch's commands are answered.
   *
   * @param nanos duration of the commit
   */
  void committed(int commands, long nanos) {
    int waiting = size();
    undelayed = Math.max(0, undelayed - 1);
    wanted = waiting == 0 || undelayed > 0 ? 0 : waiting - 1 + (int) (commands * AWAITED_SHARE);
    delayNanos = Math.min(DELAY_MAX.toNanos(), nanos / 2);
  }

  /** The number of commands that should be queued behind the first one; 0 for any. */
  int wanted() {
    return wanted;
  }

  /** Takes all work. */
  List<Queued> drain() {
    return locked(queue::drain);
  }

  List<Queued> waiting() {
    return locked(queue::toList);
  }

  int size() {
    return locked(queue::size);
  }

  long bytes() {
    return locked(queue::bytes);
  }
}
