package dev.rowan.store.commit;

import com.google.common.base.Stopwatch;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.store.request.FairQueue;
import dev.rowan.store.request.QueuedWork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The queue of pending work for the {@link Sequencer}. Any thread may add work, and only the
 * sequencer removes it for processing.
 *
 * <p>A batch may be delayed until the clients that have just received a response have sent their
 * next requests. PostgreSQL's commit_delay serves the same purpose, but here the delay is derived
 * from measurements.
 *
 * <pre>
 * 64 clients with one request in flight each; an append takes 3 ms regardless of its size
 * without delay   32 requests are appended while 32 wait, and the two halves keep alternating
 * with delay      the 32 queued requests wait for the other clients' next ones: 64 per append
 * </pre>
 *
 * <p>There is no delay if no command was queued during the last append, which is typical with few
 * clients, or if the last delay gained nothing.
 */
final class Backlog {
  /** The maximum number of queued commands. etcd has a similar limit of 5,000 (C-10). */
  private static final int COMMANDS_MAX = 10_000;

  /**
   * The maximum number of commands in a batch. This keeps each commit, and therefore each client's
   * wait, down to a few milliseconds.
   */
  private static final int BATCH_COMMANDS_MAX = 1_000;

  /**
   * The maximum size of a batch in bytes while writes are arriving for several key prefixes (such
   * as namespaces). A batch of this size commits in a few milliseconds.
   */
  private static final long CONTENDED_BATCH_BYTES_MAX = 512 << 10;

  private static final Duration DELAY_MAX = Duration.ofMillis(4);
  private static final long DELAY_STEP_NANOS = 100_000;

  /**
   * The next batch waits until this fraction of the previous batch's clients have sent another
   * request.
   */
  private static final double RETURNING_CLIENT_FRACTION = 0.9;

  /**
   * The number of batches that are committed without a delay after a delay has failed to collect
   * even half of the expected commands.
   */
  private static final int UNDELAYED_BATCHES = 32;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition added = lock.newCondition();

  @GuardedBy("lock")
  private final FairQueue<QueuedWork> queue;

  // These fields are used by the sequencer's thread.
  private int targetQueueSize;
  private long delayNanos;
  private int undelayedBatchesLeft;

  Backlog(MemoryPool memory, boolean fair) {
    queue = new FairQueue<>(COMMANDS_MAX, memory, fair);
  }

  private <R> R locked(Function<FairQueue<QueuedWork>, R> action) {
    lock.lock();
    try {
      return action.apply(queue);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Adds work to the queue. Returns the items that were evicted because the queue is full, which
   * may include the new item.
   */
  List<QueuedWork> offer(QueuedWork queued) {
    return locked(queue -> {
      added.signal();
      return queue.offer(queued);
    });
  }

  /** Removes work from the queue. Returns false if it has already been dequeued. */
  boolean remove(QueuedWork queued) {
    return locked(queue -> queue.removeIf(queued::equals));
  }

  /** Waits for work and dequeues it. Returns null if none arrives within the timeout. */
  @Nullable QueuedWork poll(Duration atMost) throws InterruptedException {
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

  /** Waits for work like {@link #poll}, but without a timeout. */
  QueuedWork take() throws InterruptedException {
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

  /**
   * Waits for more commands to join the batch. The wait is limited to half the duration of the last
   * batch.
   */
  void awaitMore() {
    if (targetQueueSize == 0) {
      return;
    }
    Stopwatch stopwatch = Stopwatch.createStarted();
    while (size() < targetQueueSize && stopwatch.elapsed().toNanos() < delayNanos) {
      LockSupport.parkNanos(this, DELAY_STEP_NANOS);
    }
    if (size() < targetQueueSize / 2) {
      undelayedBatchesLeft = UNDELAYED_BATCHES;
    }
  }

  /**
   * Removes the work for one batch from the queue, skipping commands that already have a response.
   *
   * @param first the work that {@link #poll} returned, or null if there was none
   */
  List<QueuedWork> gather(@Nullable QueuedWork first) {
    return locked(queue -> {
      long bytesMax = queue.isContended() ? CONTENDED_BATCH_BYTES_MAX : BatchCommit.BATCH_BYTES_MAX;
      List<QueuedWork> batch = new ArrayList<>();
      long gathered = 0;
      QueuedWork next = first == null ? queue.poll() : first;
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
   * Computes how long to delay the next batch. Called after the responses for a batch have been
   * sent.
   *
   * @param nanos the duration of the commit
   */
  void committed(int commands, long nanos) {
    int waiting = size();
    undelayedBatchesLeft = Math.max(0, undelayedBatchesLeft - 1);
    targetQueueSize =
        waiting == 0 || undelayedBatchesLeft > 0
            ? 0
            : waiting - 1 + (int) (commands * RETURNING_CLIENT_FRACTION);
    delayNanos = Math.min(DELAY_MAX.toNanos(), nanos / 2);
  }

  /** Returns the queue length that the next batch waits for, or 0 if it shouldn't wait. */
  int targetQueueSize() {
    return targetQueueSize;
  }

  List<QueuedWork> drain() {
    return locked(FairQueue::drain);
  }

  List<QueuedWork> waiting() {
    return locked(FairQueue::toList);
  }

  int size() {
    return locked(FairQueue::size);
  }

  long bytes() {
    return locked(FairQueue::bytes);
  }
}
