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
 * The members of the quorum from an entry on. While the set changes, the old set counts too: each
 * decision then needs a majority of both.
 *
 * @param index of the entry; -1 for the members that a new quorum begins with
 * @param before the old members; empty unless the set is changing
 * @param priority the same for all members. Ratis compares only ids and priorities, so a change of
 *     an address needs a new priority
 */
public record Members(long index, List<Peer> peers, List<Peer> before, int priority) {
  /** The members of a joining member, until the quorum has sent its own. */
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

  /** All members, old ones first. So if an id occurs twice, the newer entry comes last. */
  public List<Peer> all() {
    return changing() ? Stream.concat(before.stream(), peers.stream()).toList() : peers;
  }

  /** The ids of all other members, old ones included. */
  public List<Long> others(long self) {
    return ids(peer -> peer.id() != self);
  }

  /** The ids of all other voters, old ones included. */
  public List<Long> otherVoters(long self) {
    return ids(peer -> peer.id() != self && peer.role() == Peer.Role.VOTER);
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

  /** Whether these members are a majority of the voters; of the old ones, too, during a change. */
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
