package dev.rowan.raft;

/** Receives each change of the leader on the Raft thread, in order. May miss short terms. */
@FunctionalInterface
public interface LeadershipListener {

  /**
   * Reports a new leader or a new term.
   *
   * @param leaderId 0 while no leader is known
   */
  void changed(long term, long leaderId);
}
