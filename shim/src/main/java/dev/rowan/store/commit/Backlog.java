package dev.rowan.store.commit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The commands that wait for the {@link Sequencer}, in order. Any thread adds, one takes. */
final class Backlog {
  /** Commands that wait at most; etcd refuses at a backlog of 5,000 too (C-10). */
  private static final int COMMANDS_MAX = 10_000;

  /** Bytes that wait at most: 40 requests of the greatest size that a client may send. */
  private static final long BYTES_MAX = 64L << 20;

  /** Commands in a batch at most: keeps a commit, and so everybody's wait, to some milliseconds. */
  private static final int BATCH_COMMANDS_MAX = 1_000;

  private final ArrayBlockingQueue<QueuedCommand<?>> queue = new ArrayBlockingQueue<>(COMMANDS_MAX);
  private final AtomicLong bytes = new AtomicLong();

  /** Adds a command. Returns false if there is no room. */
  boolean offer(QueuedCommand<?> queued) {
    long size = queued.command().sizeBytes();
    if (bytes.get() + size > BYTES_MAX || !queue.offer(queued)) {
      return false;
    }
    bytes.addAndGet(size);
    return true;
  }

  /** Removes a command. Returns false if it was taken already. */
  boolean remove(QueuedCommand<?> queued) {
    return queue.remove(queued);
  }

  /** Waits for a command; null if none comes in time. It counts as waiting until it is gathered. */
  @Nullable QueuedCommand<?> poll(Duration atMost) throws InterruptedException {
    return queue.poll(atMost.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Takes the commands for a batch, except those that are answered already.
   *
   * @param first the command that {@link #poll} returned; null for none
   */
  List<QueuedCommand<?>> gather(@Nullable QueuedCommand<?> first) {
    List<QueuedCommand<?>> batch = new ArrayList<>();
    long gathered = 0;
    QueuedCommand<?> next = first == null ? queue.poll() : first;
    while (next != null) {
      int size = next.command().sizeBytes();
      bytes.addAndGet(-size);
      gathered += size;
      if (!next.closed()) {
        batch.add(next);
      }
      next =
          batch.size() < BATCH_COMMANDS_MAX && gathered < BatchCommit.BATCH_BYTES_MAX
              ? queue.poll()
              : null;
    }
    return batch;
  }

  /** Takes all commands. */
  List<QueuedCommand<?>> drain() {
    List<QueuedCommand<?>> left = new ArrayList<>();
    queue.drainTo(left);
    return left;
  }

  void forEach(Consumer<QueuedCommand<?>> action) {
    queue.forEach(action);
  }

  int size() {
    return queue.size();
  }

  long bytes() {
    return bytes.get();
  }
}
