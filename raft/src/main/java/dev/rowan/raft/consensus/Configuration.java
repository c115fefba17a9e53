package dev.rowan.raft.consensus;

import com.google.protobuf.ByteString;
import dev.rowan.proto.raftpb.LogEntry;
import dev.rowan.proto.raftpb.Member;
import dev.rowan.proto.raftpb.Members;
import dev.rowan.raft.Peer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The members of the quorum from an entry on. While the set changes, the old one counts too: each
 * decision then needs a majority of both.
 *
 * @param index of the entry; -1 for the members that a new quorum begins with
 * @param before the old members; empty unless the set is changing
 * @param priority the same for all members. A change of an address needs another one, because
 *     members of version 0.1 compare only ids and priorities
 */
public record Configuration(long index, List<Peer> peers, List<Peer> before, int priority) {
  private static final int HEX = 16;

  public Configuration {
    peers = sorted(peers);
    before = sorted(before);
  }

  /** The members that a new quorum begins with, or none for a member that joins. */
  public static Configuration first(Collection<Peer> peers) {
    return new Configuration(-1, List.copyOf(peers), List.of(), 0);
  }

  private static List<Peer> sorted(List<Peer> peers) {
    return peers.stream().sorted((a, b) -> Long.compareUnsigned(a.id(), b.id())).toList();
  }

  public boolean changing() {
    return !before.isEmpty();
  }

  /** All members, old ones first: of two with the same id the newer one is the last. */
  public List<Peer> all() {
    return Stream.concat(before.stream(), peers.stream()).toList();
  }

  /** The ids of all other members, old ones included. */
  public List<Long> others(long self) {
    return ids(peer -> peer.id() != self);
  }

  /** The ids of all other voters, old ones included. */
  public List<Long> otherVoters(long self) {
    return ids(peer -> peer.id() != self && peer.role() == Peer.Role.VOTER);
  }

  /** Without streams, since a leader asks several times for each entry. */
  private List<Long> ids(Predicate<Peer> wanted) {
    List<Long> ids = new ArrayList<>();
    for (Peer peer : changing() ? all() : peers) {
      if (wanted.test(peer) && !ids.contains(peer.id())) {
        ids.add(peer.id());
      }
    }
    return ids;
  }

  public boolean member(long id) {
    return !ids(peer -> peer.id() == id).isEmpty();
  }

  public boolean voter(long id) {
    return !ids(peer -> peer.id() == id && peer.role() == Peer.Role.VOTER).isEmpty();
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

  public static Configuration of(LogEntry entry) {
    Members members = entry.getMembers();
    int priority = members.getVotersCount() == 0 ? 0 : members.getVoters(0).getPriority();
    return new Configuration(
        entry.getIndex(),
        peers(members.getVotersList(), members.getLearnersList()),
        peers(members.getOldVotersList(), members.getOldLearnersList()),
        priority);
  }

  private static List<Peer> peers(List<Member> voters, List<Member> learners) {
    List<Peer> peers = new ArrayList<>();
    voters.forEach(member -> peers.add(peer(member, Peer.Role.VOTER)));
    learners.forEach(member -> peers.add(peer(member, Peer.Role.LEARNER)));
    return peers;
  }

  private static Peer peer(Member member, Peer.Role role) {
    return new Peer(id(member.getId()), member.getAddress(), role);
  }

  public Members toMembers() {
    return Members.newBuilder()
        .addAllVoters(members(peers, Peer.Role.VOTER))
        .addAllLearners(members(peers, Peer.Role.LEARNER))
        .addAllOldVoters(members(before, Peer.Role.VOTER))
        .addAllOldLearners(members(before, Peer.Role.LEARNER))
        .build();
  }

  private List<Member> members(List<Peer> among, Peer.Role role) {
    return among.stream().filter(peer -> peer.role() == role).map(this::member).toList();
  }

  private Member member(Peer peer) {
    boolean voter = peer.role() == Peer.Role.VOTER;
    return Member.newBuilder()
        .setId(id(peer.id()))
        .setAddress(peer.address())
        .setPriority(priority)
        .setStartupRole(voter ? Member.Role.FOLLOWER : Member.Role.LEARNER)
        .build();
  }

  /** A member's id, as it stands in messages and files. */
  public static ByteString id(long id) {
    return ByteString.copyFromUtf8(HexFormat.of().toHexDigits(id));
  }

  public static long id(ByteString id) {
    return Long.parseUnsignedLong(id.toStringUtf8(), HEX);
  }
}
