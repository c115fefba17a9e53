package dev.rowan.store.cluster;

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
