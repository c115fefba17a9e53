package dev.rowan.store.host;

import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that the parts of a store share. Each store has its own, so that a database which
 * doesn't answer holds up no other store. An idle store keeps only the timer's. Any thread.
 */
public final class Threads {
  private static final Logger log = LoggerFactory.getLogger(Threads.class);

  /** Threads that read the history. A database server's pool has a connection for each. */
  private static final int HISTORY_READERS = 2;

  /** Reads that wait for a reader at most. */
  private static final int READS_WAITING_MAX = 10_000;

  /** Reads of the history that wait for a thread at most. */
  private static final int HISTORY_WAITING_MAX = 1_000;

  /** Logins and new passwords that wait for a hashing thread at most. */
  private static final int HASHES_WAITING_MAX = 1_000;

  /** Snapshots at a time: each takes a file as large as the store. */
  private static final int SNAPSHOTS_MAX = 2;

  /** Time after which an idle thread ends. */
  private static final Duration IDLE_MAX = Duration.ofSeconds(30);

  /** Runs tasks that never wait. */
  public final ScheduledThreadPoolExecutor timer;

  /** Finds the rows for each step of pruning, and may wait for the disk. */
  public final ScheduledThreadPoolExecutor pruning;

  /** Asks the database for what is not in memory. */
  public final ThreadPoolExecutor readers;

  private final LimitedExecutor largeReads;

  /** For reads of the history, which may take longer than those of readers. */
  public final ThreadPoolExecutor history;

  public final ThreadPoolExecutor hashing;
  public final ThreadPoolExecutor snapshots;
  public final ThreadPoolExecutor defragmenting;

  /** Rejects late calls, on the timer thread. */
  public final Deadlines deadlines = new Deadlines();

  private final Host host;

  /**
   * @param readerThreads at least two
   */
  public Threads(Host host, int readerThreads) {
    this.host = host;
    int processors = Runtime.getRuntime().availableProcessors();
    timer = new ScheduledThreadPoolExecutor(1, named("rowan-timer"));
    timer.setRemoveOnCancelPolicy(true);
    pruning = new ScheduledThreadPoolExecutor(1, named("rowan-pruner"));
    pruning.setRemoveOnCancelPolicy(true);
    pruning.setKeepAliveTime(IDLE_MAX.toSeconds(), TimeUnit.SECONDS);
    pruning.allowCoreThreadTimeOut(true);
    readers = pool(readerThreads, READS_WAITING_MAX, named("rowan-reader"));
    largeReads = new LimitedExecutor(readers, readerThreads - 1, READS_WAITING_MAX);
    history = pool(HISTORY_READERS, HISTORY_WAITING_MAX, named("rowan-history"));
    hashing = pool(Math.max(1, processors / 2), HASHES_WAITING_MAX, named("rowan-passwords"));
    snapshots =
        new ThreadPoolExecutor(
            0,
            SNAPSHOTS_MAX,
            1,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            named("rowan-snapshot"));
    // One defragmentation and one refresh of the size may wait.
    defragmenting = pool(1, 2, named("rowan-defragment"));
  }

  private static ThreadPoolExecutor pool(int threads, int waitingMax, ThreadFactory factory) {
    var pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_MAX.toSeconds(),
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(waitingMax),
            factory);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  private ThreadFactory named(String name) {
    AtomicInteger made = new AtomicInteger();
    return task -> host.named(name + "-" + made.incrementAndGet(), task);
  }

  /** Runs a task periodically on the timer's thread, which it must not block. */
  public void every(Duration period, Runnable task) {
    repeat(
        period,
        () -> {
          task.run();
          return period;
        });
  }

  /**
   * Runs a task again and again on the timer thread.
   *
   * @param pause before the first run, and after one that failed
   * @param task returns the pause before its next run
   */
  public void repeat(Duration pause, Supplier<Duration> task) {
    schedule(pause, pause, task);
  }

  private void schedule(Duration next, Duration pause, Supplier<Duration> task) {
    try {
      var _ = timer.schedule(() -> run(pause, task), next.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      log.trace("the store is closed, so a periodic task ends");
    }
  }

  private void run(Duration pause, Supplier<Duration> task) {
    try {
      schedule(task.get(), pause, task);
    } catch (RuntimeException e) {
      host.metrics().backgroundFailed("timer");
      log.atError().setCause(e).log("a periodic task failed; it is tried again");
      schedule(pause, pause, task);
    } catch (Error e) {
      host.failed().accept(e);
    }
  }

  /** Runs tasks on all {@link #readers} except one, which stays free for small reads. */
  public Executor largeReads() {
    return largeReads;
  }

  /** Runs reads on one of the pools, and rejects those that are late. */
  public Readers readsOn(Executor pool, Duration timeout) {
    Readers reads = new Readers(pool, host.clock(), timeout);
    deadlines.add(reads::rejectLate);
    return reads;
  }

  /** Makes a job of one step on a reader's thread. */
  public PacedJob onReader(Runnable task) {
    return new PacedJob(
        () -> {
          task.run();
          return null;
        },
        readers,
        timer);
  }

  /** Interrupts what still runs, except the timer and pruning, which end first. */
  public void close() {
    readers.shutdownNow();
    largeReads.clear();
    history.shutdownNow();
    snapshots.shutdownNow();
    defragmenting.shutdownNow();
    hashing.shutdownNow();
  }
}
