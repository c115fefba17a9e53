package dev.rowan.raft.member;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.ratis.Leadership;
import dev.rowan.raft.ratis.Votes;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs why a member has no leader, with the facts that the runbook needs. Raft thread. */
final class LeaderlessWarning {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderlessWarning.class);

  /** Election timeouts before the first warning, and between two. */
  private static final int FIRST = 6;

  private static final int AGAIN = 30;

  private final Leadership leadership;
  private final Votes votes;
  private final long electionNanos;
  private long dueNanos;

  LeaderlessWarning(Duration election, Leadership leadership, Votes votes) {
    this.leadership = leadership;
    this.votes = votes;
    electionNanos = election.toNanos();
    dueNanos = System.nanoTime() + FIRST * electionNanos;
  }

  /**
   * @param leaderContactNanos when the last message from a leader arrived
   */
  void check(long leaderContactNanos) {
    long now = System.nanoTime();
    if (leadership.leads() || now - leaderContactNanos < electionNanos) {
      dueNanos = now + FIRST * electionNanos;
      var _ = votes.takeRefusals();
    } else if (now - dueNanos >= 0) {
      dueNanos = now + AGAIN * electionNanos;
      LogPosition last = leadership.last();
      long self = leadership.memberId();
      LOG.atWarn()
          .addKeyValue("memberId", Peers.id(self))
          .addKeyValue("lastTerm", last.term())
          .addKeyValue("lastIndex", last.index())
          .addKeyValue(
              "otherVoters",
              leadership.members().otherVoters(self).stream().map(Peers::id).toList())
          .addKeyValue("lostVotes", votes.takeRefusals())
          .log(
              "this member has no leader. Start the members that are down. If a majority runs,"
                  + " see docs/quorum.md#a-majority-runs-without-a-leader");
    }
  }
}
