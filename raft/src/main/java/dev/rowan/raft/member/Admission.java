package dev.rowan.raft.member;

import dev.rowan.raft.PeerDirectory;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.files.RaftDirectory;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLinks;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Refuses calls from former members, because Ratis would accept a former member with a higher term
 * as its leader.
 *
 * <p>An unknown caller may have joined this cluster while this member was down. Alternatively, it
 * may belong to the old cluster that this member left through a forced recovery. To distinguish the
 * two cases, each connection carries the term of the latest recovery in the caller's history:
 *
 * <pre>
 * 1 is down; 4 joins 2 and 3     all of them send 0
 * 1 recovers alone, in term 7    1 stores 7, and removes 2 and 3. It never knew 4
 * 5 joins 1                      5 stores 7 on the first call
 * 2, 3 and 4 return              1 refuses 2 and 3 as removed, and 4 because it sends 0
 * </pre>
 *
 * <p>Thread-safe.
 */
final class Admission {

  private final RatisState leadership;
  private final Ratis ratis;
  private final PeerLinks links;
  private final PeerDirectory directory;
  private final RaftDirectory dir;

  Admission(Ratis.Dependencies around, RatisState leadership, Ratis ratis) throws IOException {
    this.leadership = leadership;
    this.ratis = ratis;
    links = around.links();
    directory = around.config().directory();
    dir = around.directory();
    links.setRecovery(dir.recovery());
  }

  /** Throws if calls from the given member must be refused. */
  void check(long caller) throws IOException {
    long recovery = links.recoveryOf(caller);
    boolean removed = directory.isRemoved(caller);
    if (!removed && recovery > links.recovery()) {
      adopt(recovery);
    }
    if ((!removed && recovery >= links.recovery()) || leadership.members().member(caller)) {
      return;
    }
    if (removed && !inAppliedMembers(caller)) {
      throw new PeerError(PeerError.Code.REMOVED, "the caller was removed from the cluster");
    }
    if (recovery < links.recovery()) {
      throw new PeerError(
          PeerError.Code.REFUSED,
          "this member has left the caller's cluster through --force-new-cluster");
    }
  }

  /**
   * Returns whether the caller is among the old or new members of the applied configuration. Old
   * members are included so that a leader can commit its own removal.
   */
  private boolean inAppliedMembers(long caller) {
    LogEntryProto applied = ratis.membersAt(ratis.appliedIndex());
    return applied != null
        && Peers.ofOldAndNew(applied.getConfigurationEntry()).stream()
            .anyMatch(peer -> peer.id() == caller);
  }

  private synchronized void adopt(long recovery) throws IOException {
    if (recovery > links.recovery()) {
      dir.setRecovery(recovery);
      links.setRecovery(recovery);
    }
  }
}
