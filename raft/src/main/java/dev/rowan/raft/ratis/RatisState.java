package dev.rowan.raft.ratis;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.files.Peers;
import java.util.Objects;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;

/**
 * Provides read access to Ratis' state: the leader, the term, the membership and the log's indexes.
 * Thread-safe, and never blocks on the disk.
 */
public final class RatisState {
  private final long memberId;
  private volatile RaftServer.@Nullable Division division;
  private volatile @Nullable Converted converted;
  private volatile LogPosition last = LogPosition.NONE;

  private record Converted(RaftConfiguration from, Members members) {}

  public RatisState(long memberId) {
    this.memberId = memberId;
  }

  /**
   * Sets the division, which is Ratis' object for this member. It can't be passed to the
   * constructor, because Ratis is built from callbacks that already need this object.
   */
  void attach(RaftServer.Division made) {
    division = made;
  }

  RaftServer.Division division() {
    return Objects.requireNonNull(division);
  }

  RaftLog log() {
    return division().getRaftLog();
  }

  private DivisionInfo info() {
    return division().getInfo();
  }

  public long memberId() {
    return memberId;
  }

  /** Returns the leader's id, or 0 if no leader is known. */
  public long leaderId() {
    RaftPeerId leader = info().getLeaderId();
    return leader == null ? 0 : Peers.id(leader);
  }

  public long term() {
    return info().getCurrentTerm();
  }

  public boolean leads() {
    return info().isLeader() && alive();
  }

  /**
   * Returns whether this member is the leader and has applied the first entry of its term, and
   * therefore all earlier entries.
   */
  public boolean isReadyLeader() {
    return leads() && info().isLeaderReady();
  }

  /** Returns whether Ratis is still running. It shuts itself down after a removal or a failure. */
  public boolean alive() {
    return info().isAlive();
  }

  public long commitIndex() {
    return log().getLastCommittedIndex();
  }

  /**
   * Returns the position of the log's last entry, or the state machine's position if the log is
   * empty. Once the log is closed, returns the last known position.
   */
  public LogPosition last() {
    try {
      TermIndex entry = log().getLastEntryTermIndex();
      SnapshotInfo state = entry == null ? division().getStateMachine().getLatestSnapshot() : null;
      TermIndex known = state == null ? entry : state.getTermIndex();
      last = known == null ? LogPosition.NONE : new LogPosition(known.getTerm(), known.getIndex());
    } catch (IllegalStateException e) {
      // The log is closed, so the last known position is returned.
    }
    return last;
  }

  /** Returns the latest membership in the log, whether committed or not. */
  // Comparing references is enough, because Ratis creates a new object for each change.
  @SuppressWarnings("ReferenceEquality")
  public Members members() {
    RaftConfiguration now = division().getRaftConf();
    Converted known = converted;
    if (known == null || known.from != now) {
      known = new Converted(now, Members.of(now));
      converted = known;
    }
    return known.members;
  }

  /** Returns whether this member is a non-voting member. */
  public boolean learner() {
    return !members().voter(memberId);
  }

  /** Returns whether this member may run for election: it is a voter, and isn't being removed. */
  public boolean mayCampaign() {
    return members().peers().stream()
        .anyMatch(peer -> peer.id() == memberId && peer.role() == Peer.Role.VOTER);
  }

  public boolean member() {
    return members().member(memberId);
  }
}
