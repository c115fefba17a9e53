package dev.rowan.store.sharing;

import static java.util.stream.Collectors.groupingBy;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.TimedCall;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.log.LogReader;
import dev.rowan.store.log.LogWriter;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.store.request.WaitingRead;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Delays each linearizable read until this instance has seen every write that was acknowledged
 * before the read arrived (KV-3).
 *
 * <p>The gate is only needed with a shared log. A single query for the head serves all pending
 * reads, while newly arriving reads accumulate for the next query. Once the index has caught up,
 * each read runs on the event loop that it came from.
 */
public final class ReadGate implements AutoCloseable {
  /** The delay before retrying after a database failure. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  /**
   * How long a query for the log's head is delayed, so that more concurrent reads can share it. The
   * delay is about as long as a query, which doubles the number of reads per query. A lone read
   * isn't delayed.
   */
  private static final long GATHER_NANOS = 300_000;

  /**
   * Once this many reads have shared one query, the next query waits for a slightly larger group of
   * reads.
   */
  private static final int GATHER_MIN_READS = 4;

  private final KeyIndex index;
  private final Sequencer sequencer;
  private final LogReader reader;
  private final LogHealth health;
  private final Clock clock;
  private final long timeoutNanos;
  private final Supplier<Executor> home;
  private final Consumer<Throwable> fatal;
  private final Thread thread;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition arrived = lock.newCondition();
  private List<WaitingRead> waiting = new ArrayList<>();
  private List<WaitingRead> serving = List.of();
  private int targetReadCount = 1;
  private volatile boolean stopping;

  /**
   * Creates a gate without starting it. An unexpected exception in the gate is fatal to the store,
   * because linearizable reads depend on the gate.
   */
  public ReadGate(
      KeyIndex index, Sequencer sequencer, LogWriter writer, Duration requestTimeout, Host host) {
    this.index = index;
    this.sequencer = sequencer;
    this.reader = writer.reader();
    this.health = writer.health();
    this.timeoutNanos = requestTimeout.toNanos();
    this.clock = host.clock();
    this.home = host.loop();
    this.fatal = host.failed();
    this.thread = host.named("rowan-reads", this::run);
  }

  public void start() {
    thread.start();
  }

  /** Runs a read as soon as it can be served linearizably. */
  public void whenCurrent(LinearizableRead read) {

    WaitingRead waiting = new WaitingRead(read, home.get(), clock.nanoTime() + timeoutNanos);
    if (!admit(waiting)) {
      waiting.fail(EtcdError.STOPPED.exception());
    }
  }

  private boolean admit(WaitingRead read) {
    lock.lock();
    try {
      if (!stopping) {
        waiting.add(read);
        if (waiting.size() >= targetReadCount) {
          arrived.signal();
        }
      }
      return !stopping;
    } finally {
      lock.unlock();
    }
  }

  private List<WaitingRead> all() {
    lock.lock();
    try {
      List<WaitingRead> all = new ArrayList<>(serving);
      all.addAll(waiting);
      return all;
    } finally {
      lock.unlock();
    }
  }

  /** Rejects reads that have exceeded their deadline. See {@link Deadlines.WaitingCalls}. */
  public long rejectLate(long nowNanos) {
    return TimedCall.failLate(all(), nowNanos);
  }

  private void run() {
    try {
      while (!stopping) {
        serve(next());
      }
    } catch (InterruptedException e) {
      // close() interrupts this thread to stop it.
    } catch (RuntimeException | Error e) {
      fatal.accept(e);
    } finally {
      stop();
    }
  }

  /** Waits for at least one pending read, and dequeues all of them. */
  private List<WaitingRead> next() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      waiting.removeIf(WaitingRead::claimed);
      int shared = serving.size();
      serving = List.of();
      targetReadCount = 1;
      while (waiting.isEmpty()) {
        arrived.await();
      }
      if (shared >= GATHER_MIN_READS) {
        gather(shared + shared / GATHER_MIN_READS);
      }
      serving = waiting;
      waiting = new ArrayList<>();
      return serving;
    } finally {
      lock.unlock();
    }
  }

  private void gather(int reads) throws InterruptedException {
    targetReadCount = reads;
    long left = GATHER_NANOS;
    while (waiting.size() < targetReadCount && left > 0) {
      left = arrived.awaitNanos(left);
    }
  }

  private void stop() {
    stopping = true;
    failAll(all(), EtcdError.STOPPED);
  }

  private void serve(List<WaitingRead> reads) throws InterruptedException {
    try {
      awaitPosition(reader.queryHead(LogHealth.Call.READ));
      health.succeeded(LogHealth.Call.READ);
    } catch (LogException | ExecutionException | TimeoutException e) {
      // The failure has already been recorded.
      retryLater(reads);
      return;
    }
    reads.stream().collect(groupingBy(WaitingRead::eventLoop)).forEach(this::runOnLoop);
  }

  private void runOnLoop(Executor home, List<WaitingRead> reads) {
    try {
      home.execute(() -> runAll(reads));
    } catch (RejectedExecutionException e) {
      failAll(reads, EtcdError.STOPPED);
    }
  }

  private void runAll(List<WaitingRead> reads) {
    try {
      reads.forEach(WaitingRead::run);
    } catch (Error e) {
      failAll(reads, EtcdError.INTERNAL);
      fatal.accept(e);
      throw e;
    }
  }

  private static void failAll(List<WaitingRead> reads, EtcdError error) {
    reads.forEach(read -> read.fail(error.exception()));
  }

  private void retryLater(List<WaitingRead> reads) throws InterruptedException {
    putBack(reads);
    TimeUnit.MILLISECONDS.sleep(RETRY_AFTER.toMillis());
  }

  private void putBack(List<WaitingRead> reads) {
    lock.lock();
    try {
      waiting.addAll(0, reads);
    } finally {
      lock.unlock();
    }
  }

  private void awaitPosition(long position)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (index.view().position() >= position) {
      return;
    }
    sequencer.sync(position, true).get(timeoutNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    stopping = true;
    thread.interrupt();
  }
}
