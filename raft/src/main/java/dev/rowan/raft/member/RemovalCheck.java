package dev.rowan.raft.member;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerLinks;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Detects that this member has been removed from the cluster. A removed member has to ask the other
 * members, because they stop sending it messages. Used by the Raft thread.
 */
final class RemovalCheck {
  private final RatisState leadership;
  private final Ratis ratis;
  private final PeerLinks links;
  private final Runnable removed;
  private final Duration election;
  private long lastQueryNanos = System.nanoTime();

  /**
   * Whether a committed membership has ever included this member. Until then, the member is waiting
   * to be added.
   */
  private boolean wasMember;

  /**
   * @param removed called when another member confirms the removal
   */
  RemovalCheck(
      RaftConfig config, RatisState leadership, Ratis ratis, PeerLinks links, Runnable removed) {
    this.ratis = ratis;
    this.leadership = leadership;
    this.links = links;
    this.removed = removed;
    election = config.timing().election();
  }

  /**
   * Asks the other members whether this member has been removed. It asks once per election timeout,
   * but only after two timeouts without a message from a leader.
   *
   * @param leaderContactNanos the {@link System#nanoTime} at which the last message from a leader
   *     arrived
   */
  void check(long leaderContactNanos) {
    if (links.refusedAsRemoved()) {
      removed.run();
      return;
    }
    wasMember = wasMember || isCommittedMember();
    long now = System.nanoTime();
    if (leadership.leads()
        || now - leaderContactNanos < 2 * election.toNanos()
        || now - lastQueryNanos < election.toNanos()
        || !wasMember) {
      return;
    }
    lastQueryNanos = now;
    for (long other : leadership.members().others(leadership.memberId())) {
      var _ =
          links
              .call(other, Frame.MEMBER, Payload.EMPTY, election, ByteBuf::readLong)
              .thenAccept(answer -> {
                if (answer == 1) {
                  removed.run();
                }
              });
    }
  }

  private boolean isCommittedMember() {
    LogEntryProto applied = ratis.membersAt(ratis.appliedIndex());
    if (applied == null) {
      // No membership has been applied yet, so this member counts as a committed member only if it
      // is one of the initial members of a new quorum.
      return leadership.members().index() < 0 && leadership.member();
    }
    return Peers.ofOldAndNew(applied.getConfigurationEntry()).stream()
        .anyMatch(peer -> peer.id() == leadership.memberId());
  }

  /**
   * Returns whether this member's own log contains an entry that starts its removal. Ratis shuts
   * itself down in that case.
   */
  boolean isRemovedInOwnLog() {
    return wasMember
        && leadership.members().peers().stream()
            .noneMatch(peer -> peer.id() == leadership.memberId());
  }
}
