package dev.rowan.server;

import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads that the parts of an instance share. */
public final class Threads {
  private static final Logger log = LoggerFactory.getLogger(Threads.class);

  /** Threads that ask the database for what is not in memory; SQLite has as many connections. */
  private static final int READERS = 2;

  /** Reads that wait for a reader at most. */
  private static final int READS_WAITING_MAX = 10_000;

  /** Reads of the history that wait for a thread at most. */
  private static final int HISTORY_WAITING_MAX = 1_000;

  /** Logins and new passwords that wait for a hashing thread at most. */
  private static final int HASHES_WAITING_MAX = 1_000;

  /** Snapshots at a time: each takes a file as large as the store. */
  private static final int SNAPSHOTS_MAX = 2;

  final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, named("rowan-timer"));
  final ThreadPoolExecutor readers = pool(READERS, READS_WAITING_MAX, named("rowan-reader"));

  /** For reads of the history, which may take longer than those of readers. */
  final ThreadPoolExecutor history = pool(READERS, HISTORY_WAITING_MAX, named("rowan-history"));

  final ThreadPoolExecutor hashing =
      pool(
          Math.max(1, Runtime.getRuntime().availableProcessors() / 2),
          HASHES_WAITING_MAX,
          named("rowan-passwords"));
  final ThreadPoolExecutor snapshots =
      new ThreadPoolExecutor(
          0, SNAPSHOTS_MAX, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), named("rowan-snapshot"));
  final ThreadPoolExecutor defragmenting =
      new ThreadPoolExecutor(
          0, 1, 1, TimeUnit.SECONDS, new ArrayBlockingQueue<>(1), named("rowan-defragment"));

  /** Starts a collection of the heap and waits for its end; a second one isn't needed then. */
  final ThreadPoolExecutor collecting =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          named("rowan-collector"),
          new ThreadPoolExecutor.DiscardPolicy());

  private final Metrics metrics;
  private final Consumer<Throwable> fatal;

  /**
   * Makes the threads.
   *
   * @param fatal ends the process after an error that no task can recover from
   */
  Threads(Metrics metrics, Consumer<Throwable> fatal) {
    this.metrics = metrics;
    this.fatal = fatal;
    timer.setRemoveOnCancelPolicy(true);
  }

  private static ThreadPoolExecutor pool(int threads, int waitingMax, ThreadFactory factory) {
    return new ThreadPoolExecutor(
        threads, threads, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(waitingMax), factory);
  }

  private static ThreadFactory named(String name) {
    AtomicInteger made = new AtomicInteger();
    return task -> Thread.ofPlatform().name(name + "-" + made.incrementAndGet()).unstarted(task);
  }

  /** Runs a task periodically on the timer's thread, which it must not block. */
  void every(Duration period, Runnable task) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (RuntimeException e) {
            metrics.backgroundFailed("timer");
            log.atError().setCause(e).log("a periodic task failed; it is tried again");
          } catch (Error e) {
            fatal.accept(e);
            throw e;
          }
        };
    var _ =
        timer.scheduleWithFixedDelay(
            guarded, period.toNanos(), period.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Runs a task periodically on a reader's thread. A run is left out while the last one lasts. */
  void everyOnReader(Duration period, Runnable task) {
    AtomicBoolean running = new AtomicBoolean();
    Runnable once =
        () -> {
          try {
            task.run();
          } finally {
            running.set(false);
          }
        };
    every(
        period,
        () -> {
          if (running.compareAndSet(false, true)) {
            try {
              readers.execute(once);
            } catch (RejectedExecutionException e) {
              running.set(false);
            }
          }
        });
  }

  /** Interrupts what still runs, except the timer, which ends first. */
  void close() {
    readers.shutdownNow();
    history.shutdownNow();
    snapshots.shutdownNow();
    defragmenting.shutdownNow();
    hashing.shutdownNow();
    collecting.shutdownNow();
  }
}
