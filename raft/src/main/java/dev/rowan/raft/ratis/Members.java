package dev.rowan.raft.ratis;

import dev.rowan.raft.Peer;
import dev.rowan.raft.files.Peers;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;

/**
 * The membership of the quorum as of a log entry. During a membership change the old set of members
 * applies too, so each decision needs a majority of both sets.
 *
 * @param index the index of the entry, or -1 for the initial members of a new quorum
 * @param before the old members; empty unless a change is in progress
 * @param priority the Ratis priority, which is the same for all members. Ratis compares only ids
 *     and priorities, so changing an address requires a new priority
 */
public record Members(long index, List<Peer> peers, List<Peer> before, int priority) {
  /** The empty membership of a joining member that hasn't received the quorum's membership yet. */
  static final Members NONE = new Members(-1, List.of(), List.of(), 0);

  static Members of(RaftConfiguration members) {
    Collection<RaftPeer> voters = members.getCurrentPeers(RaftPeerRole.FOLLOWER);
    if (voters.isEmpty()) {
      return NONE;
    }
    return new Members(
        members.getLogEntryIndex(),
        Peers.of(voters, members.getCurrentPeers(RaftPeerRole.LISTENER)),
        Peers.of(
            members.getPreviousPeers(RaftPeerRole.FOLLOWER),
            members.getPreviousPeers(RaftPeerRole.LISTENER)),
        voters.iterator().next().getPriority());
  }

  public boolean changing() {
    return !before.isEmpty();
  }

  /**
   * Returns the old members followed by the new ones. If an id occurs twice, its newer entry
   * therefore comes last.
   */
  public List<Peer> all() {
    return changing() ? Stream.concat(before.stream(), peers.stream()).toList() : peers;
  }

  /** Returns the ids of all other members, including those of the old set. */
  public List<Long> others(long self) {
    return ids(peer -> peer.id() != self);
  }

  /** Returns the ids of all other voters, including those of the old set. */
  public List<Long> otherVoters(long self) {
    return ids(peer -> peer.id() != self && peer.role() == Peer.Role.VOTER);
  }

  /** Returns the ids of the old set's voters. The list is empty unless a change is in progress. */
  public List<Long> oldVoters() {
    return before.stream().filter(peer -> peer.role() == Peer.Role.VOTER).map(Peer::id).toList();
  }

  public boolean member(long id) {
    return !ids(peer -> peer.id() == id).isEmpty();
  }

  public boolean voter(long id) {
    return !ids(peer -> peer.id() == id && peer.role() == Peer.Role.VOTER).isEmpty();
  }

  private List<Long> ids(Predicate<Peer> wanted) {
    List<Long> ids = new ArrayList<>();
    for (Peer peer : all()) {
      if (wanted.test(peer) && !ids.contains(peer.id())) {
        ids.add(peer.id());
      }
    }
    return ids;
  }

  /**
   * Returns whether the members that match the predicate form a majority of the voters. During a
   * change, they must also form a majority of the old voters.
   */
  public boolean majority(LongPredicate yes) {
    return majority(peers, yes) && (before.isEmpty() || majority(before, yes));
  }

  private static boolean majority(List<Peer> among, LongPredicate yes) {
    int voters = 0;
    int agreed = 0;
    for (Peer peer : among) {
      if (peer.role() == Peer.Role.VOTER) {
        voters++;
        agreed += yes.test(peer.id()) ? 1 : 0;
      }
    }
    return agreed > voters / 2;
  }
}
