package dev.rowan.store.model;

import dev.rowan.telemetry.metrics.Metrics;
import dev.rowan.telemetry.metrics.Registrar;
import java.util.concurrent.CompletableFuture;

/**
 * The leader and this member's progress, for etcd's Status, the metrics and the HTTP pages. Safe
 * for any thread; never blocks.
 */
public interface Leadership {

  /** This member's current term, leader and progress. */
  Place place();

  /** Whether this member leads. */
  boolean leads();

  /** Counters since the process started. */
  Seen seen();

  /**
   * Transfers leadership to another member (M-7).
   *
   * @return completes when this member sees the new leader, or fails with the {@link
   *     dev.rowan.base.etcd.EtcdException} to answer
   */
  CompletableFuture<Void> moveTo(long memberId);

  /** Exports who leads, and which changes are committed and applied. Called once. */
  default void register(Metrics metrics) {
    metrics.leaderKnown(() -> place().leaderKnown());
    Registrar register = metrics.register();
    register.gauge(
        "1 if this member is the leader, else 0.", () -> leads() ? 1 : 0, "etcd_server_is_leader");
    register.gauge(
        "1 if this member is a learner, else 0.",
        () -> place().learner() ? 1 : 0,
        "etcd_server_is_learner");
    register.counter(
        "Changes of the leader.",
        () -> seen().leaderChanges(),
        "etcd_server_leader_changes_seen_total");
    register.gauge(
        "Learners promoted while this member was the leader.",
        () -> seen().promotions(),
        "etcd_server_learner_promote_successes");
    register.gauge(
        "Newest committed batch in the log.",
        () -> place().index(),
        "etcd_server_proposals_committed_total");
    register.gauge(
        "Newest batch in the log that this member has applied.",
        () -> place().appliedIndex(),
        "etcd_server_proposals_applied_total");
  }

  /**
   * The progress of a member.
   *
   * @param leaderId 0 while no leader is known
   * @param learner whether the member is a learner
   * @param index the newest entry that the member knows to be committed
   * @param appliedIndex the newest entry that the member has applied, at most {@code index}
   */
  record Place(long term, long leaderId, boolean learner, long index, long appliedIndex) {
    public boolean leaderKnown() {
      return leaderId != 0;
    }
  }

  /**
   * Counters of one member.
   *
   * @param leaderChanges how often a leader appeared
   * @param promotions learners that were promoted while this member led
   */
  record Seen(long leaderChanges, long promotions) {}
}
