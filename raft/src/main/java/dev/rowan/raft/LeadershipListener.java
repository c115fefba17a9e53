package dev.rowan.raft;

/** Receives leader changes, in order, on the Raft thread. Short-lived terms may be skipped. */
@FunctionalInterface
public interface LeadershipListener {

  /**
   * Reports a new leader or a new term.
   *
   * @param leaderId the leader's id, or 0 if no leader is known
   */
  void changed(long term, long leaderId);
}
