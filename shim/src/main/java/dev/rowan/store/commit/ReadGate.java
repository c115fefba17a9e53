package dev.rowan.store.commit;

import static java.util.stream.Collectors.groupingBy;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.TimedCall;
import dev.rowan.store.index.KeyIndex;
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
 * Delays linearizable reads until this instance has every write that was acknowledged before they
 * came (KV-3).
 *
 * <p>Only a shared log needs the gate. One query of the head serves all reads that wait, and new
 * reads gather for the next query. Then the index catches up, and each read runs on the event loop
 * that it came from.
 */
public final class ReadGate implements AutoCloseable {
  /** Pause before a database that failed is asked again. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  /**
   * Nanoseconds for which a query waits for more reads when several come at a time. This is about
   * as long as a query takes, so twice as many reads share it. A single read doesn't wait.
   */
  private static final long GATHER_NANOS = 300_000;

  /** If a query served this many reads, the next query waits for as many and more. */
  private static final int GATHER_FROM = 4;

  private final KeyIndex index;
  private final Sequencer sequencer;
  private final Clock clock;
  private final long timeoutNanos;
  private final Supplier<Executor> home;
  private final Consumer<Throwable> fatal;
  private final Thread thread;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition arrived = lock.newCondition();
  private List<WaitingRead> waiting = new ArrayList<>();
  private List<WaitingRead> serving = List.of();
  private int wanted = 1;
  private volatile boolean stopping;

  /**
   * Makes a gate that is not started yet. A defect fails the store: no read could be proven
   * current.
   */
  public ReadGate(KeyIndex index, Sequencer sequencer, Duration requestTimeout, Host host) {
    this.index = index;
    this.sequencer = sequencer;
    this.timeoutNanos = requestTimeout.toNanos();
    this.clock = host.clock();
    this.home = host.loop();
    this.fatal = host.failed();
    this.thread = host.named("rowan-reads", this::run);
  }

  public void start() {
    thread.start();
  }

  /** Runs a read when it is linearizable. */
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
        if (waiting.size() >= wanted) {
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

  /** Rejects expired reads, as {@link Deadlines.WaitingCalls}. */
  public long rejectLate(long nowNanos) {
    return TimedCall.failLate(all(), nowNanos);
  }

  private void run() {
    try {
      while (!stopping) {
        serve(next());
      }
    } catch (InterruptedException e) {
      // close() asks to stop.
    } catch (RuntimeException | Error e) {
      fatal.accept(e);
    } finally {
      stop();
    }
  }

  /** Takes the reads that wait, at least one. */
  private List<WaitingRead> next() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      waiting.removeIf(WaitingRead::claimed);
      int shared = serving.size();
      serving = List.of();
      wanted = 1;
      while (waiting.isEmpty()) {
        arrived.await();
      }
      if (shared >= GATHER_FROM) {
        gather(shared + shared / GATHER_FROM);
      }
      serving = waiting;
      waiting = new ArrayList<>();
      return serving;
    } finally {
      lock.unlock();
    }
  }

  private void gather(int reads) throws InterruptedException {
    wanted = reads;
    long left = GATHER_NANOS;
    while (waiting.size() < wanted && left > 0) {
      left = arrived.awaitNanos(left);
    }
  }

  private void stop() {
    stopping = true;
    failAll(all(), EtcdError.STOPPED);
  }

  private void serve(List<WaitingRead> reads) throws InterruptedException {
    try {
      awaitPosition(sequencer.positionToReach());
      sequencer.reads().over();
    } catch (LogException e) {
      sequencer.reads().failed(e);
      retryLater(reads);
      return;
    } catch (ExecutionException | TimeoutException e) {
      // The sequencer could not catch up, and has logged the reason.
      retryLater(reads);
      return;
    }
    reads.stream().collect(groupingBy(WaitingRead::home)).forEach(this::runOnLoop);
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
