package dev.rowan.api.access;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.store.request.LinearizableRead;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gate for calls that concern a member's own copy of the store, such as Snapshot. A call waits
 * like a linearizable read, so with a majority it sees every acknowledged write. If the member has
 * had no leader for longer than an election takes, the call runs on the copy as it is. Any thread.
 *
 * @param leaderless for how long this member has had no leader; zero while it has one
 * @param election the election timeout
 * @param timer a thread that never waits
 * @param home the executor on which a call of the current thread runs
 */
public record SurvivorGate(
    Consumer<LinearizableRead> gate,
    Supplier<Duration> leaderless,
    Duration election,
    ScheduledExecutorService timer,
    Supplier<Executor> home) {
  private static final Logger LOG = LoggerFactory.getLogger(SurvivorGate.class);

  /** How often a waiting call looks for the leader. */
  private static final Duration PERIOD = Duration.ofMillis(100);

  /** Election timeouts that a snapshot waits for a leader: a split vote takes up to two. */
  static final int SNAPSHOT_ELECTIONS = 3;

  /**
   * Runs a call when this member is current, or has lost its majority.
   *
   * @param elections election timeouts without a leader, after which the majority counts as lost
   */
  void whenCurrentOrAlone(int elections, LinearizableRead read) {
    Waiting waiting = new Waiting(read, election.multipliedBy(elections), home.get());
    waiting.checkLeader();
    if (!waiting.decided.get()) {
      gate.accept(waiting);
    }
  }

  private final class Waiting implements LinearizableRead {
    private final LinearizableRead read;
    private final Duration patience;
    private final Executor executor;
    private final AtomicBoolean decided = new AtomicBoolean();

    Waiting(LinearizableRead read, Duration patience, Executor executor) {
      this.read = read;
      this.patience = patience;
      this.executor = executor;
    }

    void checkLeader() {
      try {
        if (leaderless.get().compareTo(patience) >= 0) {
          runAlone();
        } else if (!decided.get()) {
          var _ = timer.schedule(this::checkLeader, PERIOD.toNanos(), TimeUnit.NANOSECONDS);
        }
      } catch (RejectedExecutionException e) {
        LOG.debug("the server stops, and ends the call", e);
      }
    }

    private void runAlone() {
      if (decided.compareAndSet(false, true)) {
        LOG.warn("without a leader, a maintenance call uses this member's own copy");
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
        runAlone();
      } else if (decided.compareAndSet(false, true)) {
        read.reject(rejection);
      }
    }
  }
}
