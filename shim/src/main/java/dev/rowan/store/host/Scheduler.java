package dev.rowan.store.host;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Runs tasks from other packages on a store's threads, so that the tasks stop when the store is
 * closed. The methods that run a single task throw {@link RejectedExecutionException} if the store
 * is closed or too many tasks are queued. Thread-safe.
 */
public final class Scheduler {
  private final Threads threads;

  public Scheduler(Threads threads) {
    this.threads = threads;
  }

  public boolean isClosed() {
    return threads.snapshots.isShutdown();
  }

  /** Periodically runs a task that must not block. */
  public void every(Duration period, Runnable task) {
    threads.every(period, task);
  }

  /** Runs a task that must not block, after a delay. */
  public void after(Duration delay, Runnable task) {
    var _ = threads.timer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Runs a task that may block on the local disk, after a delay. */
  public void writeFileAfter(Duration delay, Runnable task) {
    // Unlike a reader thread, the pruning thread never waits for a database server.
    var _ = threads.pruning.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Repeats a step that may block on the database, until it reports that it is done. */
  public void repeat(PacedJob.Step step) {
    new PacedJob(step, threads.readers, threads.timer).start();
  }

  public void hashPassword(Runnable task) {
    threads.hashing.execute(task);
  }

  public void sendSnapshot(Runnable task) {
    threads.snapshots.execute(task);
  }

  /** Returns a queue for calls that wait for a heartbeat. */
  public Readers heartbeats(Duration timeout) {
    return threads.readsOn(threads.heartbeats(), timeout);
  }

  /** Returns a queue for reads of the history, which don't delay other reads. */
  public Readers historyReads(Duration timeout) {
    return threads.readsOn(threads.history, timeout);
  }

  /** Periodically rejects those of the given pending calls that have timed out. */
  public void enforceDeadlines(Deadlines.WaitingCalls calls) {
    threads.deadlines.add(calls);
  }
}
