package dev.rowan.store.model;

import dev.rowan.telemetry.metrics.Metrics;
import dev.rowan.telemetry.metrics.Registrar;
import java.util.concurrent.CompletableFuture;

/**
 * Reports the current leader and this member's progress, for etcd's Status RPC, the metrics and the
 * HTTP pages. All methods are thread-safe and non-blocking.
 */
public interface Leadership {

  /** Returns this member's current leader and progress. */
  LeaderStatus progress();

  /** Returns whether this member is the leader. */
  boolean isLeader();

  /** Returns the event counts since the process started. */
  Counters eventCounts();

  /**
   * Transfers leadership to another member (M-7).
   *
   * @return a future that completes when this member sees the new leader, or fails with the {@link
   *     dev.rowan.base.etcd.EtcdException} to return to the client
   */
  CompletableFuture<Void> moveTo(long memberId);

  /**
   * Registers the metrics for leadership and for the committed and applied indexes. Must be called
   * only once.
   */
  default void register(Metrics metrics) {
    metrics.leaderKnown(() -> progress().leaderKnown());
    Registrar register = metrics.register();
    register.gauge(
        "1 if this member is the leader, else 0.",
        () -> isLeader() ? 1 : 0,
        "etcd_server_is_leader");
    register.gauge(
        "1 if this member is a learner, else 0.",
        () -> progress().learner() ? 1 : 0,
        "etcd_server_is_learner");
    register.counter(
        "Number of leader changes seen.",
        () -> eventCounts().leaderChanges(),
        "etcd_server_leader_changes_seen_total");
    register.gauge(
        "Learners promoted while this member was the leader.",
        () -> eventCounts().promotions(),
        "etcd_server_learner_promote_successes");
    register.gauge(
        "Position of the latest committed batch in the log.",
        () -> progress().index(),
        "etcd_server_proposals_committed_total");
    register.gauge(
        "Position of the latest batch that this member has applied.",
        () -> progress().appliedIndex(),
        "etcd_server_proposals_applied_total");
  }

  /**
   * A member's leadership status and replication progress.
   *
   * @param leaderId the leader's member id, or 0 while no leader is known
   * @param learner whether the member is a learner
   * @param index the latest entry that the member knows to be committed
   * @param appliedIndex the latest entry that the member has applied, which is at most {@code
   *     index}
   */
  record LeaderStatus(long leaderId, boolean learner, long index, long appliedIndex) {
    public boolean leaderKnown() {
      return leaderId != 0;
    }
  }

  /**
   * The leadership events that one member has observed.
   *
   * @param leaderChanges the number of times the member has seen a new leader
   * @param promotions the number of learners that were promoted while this member was the leader
   */
  record Counters(long leaderChanges, long promotions) {}
}
