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
 * Reads Ratis' state: the leader, the term, the members and the log's indexes. Any thread; never
 * waits for the disk.
 */
public final class Leadership {
  private final long memberId;
  private volatile RaftServer.@Nullable Division division;
  private volatile @Nullable Converted converted;
  private volatile LogPosition last = LogPosition.NONE;

  private record Converted(RaftConfiguration from, Members members) {}

  public Leadership(long memberId) {
    this.memberId = memberId;
  }

  /** Ratis needs its callbacks before it exists, and they need this object. */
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

  /** The leader; 0 while none is known. */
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
   * Whether this member leads and has applied its term's first entry, and thus all earlier entries.
   */
  public boolean leadsReady() {
    return leads() && info().isLeaderReady();
  }

  /** Whether Ratis still runs. It closes itself after a removal or a failure. */
  public boolean alive() {
    return info().isAlive();
  }

  public long commitIndex() {
    return log().getLastCommittedIndex();
  }

  /** The last entry of the log, or of the state. Once the log is closed, the last known one. */
  public LogPosition last() {
    try {
      TermIndex entry = log().getLastEntryTermIndex();
      SnapshotInfo state = entry == null ? division().getStateMachine().getLatestSnapshot() : null;
      TermIndex known = state == null ? entry : state.getTermIndex();
      last = known == null ? LogPosition.NONE : new LogPosition(known.getTerm(), known.getIndex());
    } catch (IllegalStateException e) {
      // The log is closed.
    }
    return last;
  }

  /** The newest members in the log, committed or not. */
  // Ratis creates a new object for each change.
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

  /** Whether this member doesn't vote. */
  public boolean learner() {
    return !members().voter(memberId);
  }

  /** Whether this member is a voter, and isn't being removed. */
  public boolean stands() {
    return members().peers().stream()
        .anyMatch(peer -> peer.id() == memberId && peer.role() == Peer.Role.VOTER);
  }

  public boolean member() {
    return members().member(memberId);
  }
}
