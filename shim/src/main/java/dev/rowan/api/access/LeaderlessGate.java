package dev.rowan.api.access;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.store.request.LinearizableRead;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays calls that use a member's local copy of the store, such as Snapshot, until that copy is up
 * to date. While there is a majority, a call therefore sees every acknowledged write, like a
 * linearizable read. If the member has been without a leader for longer than an election takes, the
 * call runs even though the copy may be stale. Thread-safe.
 *
 * @param leaderless how long this member has been without a leader; zero while it has one
 * @param election the election timeout
 * @param timer runs a task after a delay, on a thread that never blocks
 * @param callerExecutor supplies the executor on which to run a call made by the current thread
 */
public record LeaderlessGate(
    Consumer<LinearizableRead> gate,
    Supplier<Duration> leaderless,
    Duration election,
    BiConsumer<Duration, Runnable> timer,
    Supplier<Executor> callerExecutor) {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderlessGate.class);

  /** How often a pending call checks whether there is a leader. */
  private static final Duration PERIOD = Duration.ofMillis(100);

  /**
   * How long a snapshot waits for a leader, in election timeouts. A split vote takes up to two
   * timeouts.
   */
  static final int SNAPSHOT_ELECTIONS = 3;

  /**
   * Runs a call once this member has caught up or has lost its majority.
   *
   * @param elections the number of election timeouts without a leader after which the majority is
   *     considered lost
   */
  void whenCaughtUpOrLeaderless(int elections, LinearizableRead read) {
    PendingCall waiting =
        new PendingCall(read, election.multipliedBy(elections), callerExecutor.get());
    waiting.checkLeader();
    if (!waiting.decided.get()) {
      gate.accept(waiting);
    }
  }

  private final class PendingCall implements LinearizableRead {
    private final LinearizableRead read;
    private final Duration maxLeaderlessTime;
    private final Executor executor;
    private final AtomicBoolean decided = new AtomicBoolean();

    PendingCall(LinearizableRead read, Duration maxLeaderlessTime, Executor executor) {
      this.read = read;
      this.maxLeaderlessTime = maxLeaderlessTime;
      this.executor = executor;
    }

    void checkLeader() {
      try {
        if (leaderless.get().compareTo(maxLeaderlessTime) >= 0) {
          runOnLocalCopy();
        } else if (!decided.get()) {
          timer.accept(PERIOD, this::checkLeader);
        }
      } catch (RejectedExecutionException e) {
        LOG.debug("the server is shutting down and will terminate the call", e);
      }
    }

    private void runOnLocalCopy() {
      if (decided.compareAndSet(false, true)) {
        LOG.warn(
            "there is no leader, so a maintenance call is using this member's local copy of "
                + "the store");
        executor.execute(read::run);
      }
    }

    @Override
    public void run() {
      if (decided.compareAndSet(false, true)) {
        read.run();
      }
    }

    @Override
    public void reject(EtcdException rejection) {
      if (leaderless.get().isPositive()) {
        runOnLocalCopy();
      } else if (decided.compareAndSet(false, true)) {
        read.reject(rejection);
      }
    }
  }
}
