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
 * The thread pools that the components of a store share. Each store has its own pools, so that an
 * unresponsive database doesn't block other stores. An idle store keeps only the timer thread.
 * Thread-safe.
 */
public final class Threads {
  private static final Logger log = LoggerFactory.getLogger(Threads.class);

  /**
   * The number of threads that read the history. The connection pool for a database server has one
   * connection for each of them.
   */
  private static final int HISTORY_READERS = 2;

  /** The maximum number of reads that can be queued for a reader thread. */
  private static final int QUEUED_READS_MAX = 10_000;

  /** The maximum number of queued history reads. */
  private static final int QUEUED_HISTORY_READS_MAX = 1_000;

  /** The maximum number of queued password hashing tasks, for both logins and new passwords. */
  private static final int QUEUED_HASHES_MAX = 1_000;

  /** The maximum number of concurrent snapshots. Each needs a file as large as the store. */
  private static final int SNAPSHOTS_MAX = 2;

  /** The time after which an idle thread exits. */
  private static final Duration IDLE_MAX = Duration.ofSeconds(30);

  /** Runs tasks that never block. */
  public final ScheduledThreadPoolExecutor timer;

  /** Finds the rows to delete in each pruning step, which may block on disk I/O. */
  public final ScheduledThreadPoolExecutor pruning;

  /** Runs database queries for data that is not in memory. */
  public final ThreadPoolExecutor readers;

  private final LimitedExecutor largeReads;
  private final LimitedExecutor heartbeats;

  /** Runs history reads, which can take longer than ordinary reads. */
  public final ThreadPoolExecutor history;

  public final ThreadPoolExecutor hashing;
  public final ThreadPoolExecutor snapshots;
  public final ThreadPoolExecutor defragmenting;

  /** Rejects calls that have missed their deadline. Runs on the timer thread. */
  public final Deadlines deadlines = new Deadlines();

  private final Host host;

  /**
   * Creates the thread pools.
   *
   * @param readerThreads the number of reader threads, which must be at least two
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
    readers = pool(readerThreads, QUEUED_READS_MAX, named("rowan-reader"));
    largeReads = new LimitedExecutor(readers, readerThreads - 1, QUEUED_READS_MAX);
    heartbeats = new LimitedExecutor(readers, 1, QUEUED_READS_MAX);
    history = pool(HISTORY_READERS, QUEUED_HISTORY_READS_MAX, named("rowan-history"));
    hashing = pool(Math.max(1, processors / 2), QUEUED_HASHES_MAX, named("rowan-passwords"));
    snapshots =
        new ThreadPoolExecutor(
            0,
            SNAPSHOTS_MAX,
            1,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            named("rowan-snapshot"));
    // The queue has room for one defragmentation and one refresh of the store's size.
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
    AtomicInteger threadCount = new AtomicInteger();
    return task -> host.named(name + "-" + threadCount.incrementAndGet(), task);
  }

  /** Runs a task periodically on the timer thread. The task must not block. */
  public void every(Duration period, Runnable task) {
    repeat(
        period,
        () -> {
          task.run();
          return period;
        });
  }

  /**
   * Runs a task repeatedly on the timer thread.
   *
   * @param pause the delay before the first run, and after a failed run
   * @param task the task, which returns the delay before its next run
   */
  public void repeat(Duration pause, Supplier<Duration> task) {
    schedule(pause, pause, task);
  }

  private void schedule(Duration next, Duration pause, Supplier<Duration> task) {
    try {
      var _ = timer.schedule(() -> run(pause, task), next.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      log.trace("stopping a periodic task because the store is closed");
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

  /**
   * Returns the executor for large reads. It uses all {@link #readers} threads except one, which
   * stays free for small reads.
   */
  public Executor largeReads() {
    return largeReads;
  }

  /**
   * Returns the executor for heartbeats. It uses only one of the {@link #readers}, because a
   * database whose commits are blocked can still serve reads.
   */
  public Executor heartbeats() {
    return heartbeats;
  }

  /**
   * Returns a {@code Readers} that runs reads on the given pool and rejects reads that exceed the
   * timeout.
   */
  public Readers readsOn(Executor pool, Duration timeout) {
    Readers reads = new Readers(pool, host.memory().responses(), host.clock(), timeout);
    deadlines.add(reads::rejectLate);
    return reads;
  }

  /** Creates a single-step job that runs on the given pool. */
  public PacedJob jobOn(Executor pool, Runnable task) {
    return new PacedJob(
        () -> {
          task.run();
          return null;
        },
        pool,
        timer);
  }

  /**
   * Interrupts all running tasks. The timer and the pruning thread are not included, because they
   * are stopped earlier.
   */
  public void close() {
    readers.shutdownNow();
    largeReads.clear();
    heartbeats.clear();
    history.shutdownNow();
    snapshots.shutdownNow();
    defragmenting.shutdownNow();
    hashing.shutdownNow();
  }
}
