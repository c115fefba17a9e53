package dev.rowan.quorum.members;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftMember;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rejects changes of members that would cost the quorum its majority (--strict-reconfig-check), and
 * promotions of learners that lack a part of the log. Only the leader checks, because only the
 * leader knows the others' progress. Any thread; never waits.
 *
 * <p>A member is connected if it answered the leader within an election timeout. etcd requires five
 * seconds of connection, but a new leader doesn't know how long a member has been connected.
 */
final class ReconfigurationCheck {
  /** A learner must have this percentage of the leader's log (CL-6). etcd's. */
  private static final int READY_PERCENT = 90;

  private final long self;
  private final Supplier<Seen> raft;
  private final Duration election;
  private final boolean strict;

  /**
   * The leader's view of Raft's members at one moment.
   *
   * @param lastIndex of the leader's log
   * @param voters members with a vote. A member that was just added may be in the list but not here
   * @param progress of all other members
   */
  record Seen(long lastIndex, Set<Long> voters, List<PeerProgress> progress) {
    static Seen by(RaftMember leader) {
      return new Seen(leader.status().lastIndex(), leader.voters(), leader.progress());
    }
  }

  /**
   * @param self the id of this member, which leads
   * @param strict whether the majority is guarded
   */
  ReconfigurationCheck(long self, Supplier<Seen> raft, Duration election, boolean strict) {
    this.self = self;
    this.raft = raft;
    this.election = election;
    this.strict = strict;
  }

  /** Returns why a change must not be made; null if it may be. */
  @Nullable EtcdError rejection(MemberChange change, MemberList members) {
    return switch (change.getChangeCase()) {
      case ADD -> strict ? adding(change.getAdd(), members) : null;
      case REMOVE -> strict ? removing(change.getRemove(), members) : null;
      case PROMOTE -> promoting(change.getPromote(), members);
      case UPDATE, PUBLISH, BEGIN, ALONE, CHANGE_NOT_SET -> null;
    };
  }

  /**
   * The members that must answer a new call before a change. A voter that misses the promotion of
   * another would refuse its vote for that member.
   */
  Set<Long> mustAnswer(MemberChange change) {
    Set<Long> ids = new HashSet<>();
    if (strict && (change.hasPromote() || (change.hasAdd() && !change.getAdd().getLearner()))) {
      ids.addAll(raft.get().voters);
    }
    if (strict && change.hasPromote()) {
      ids.add(change.getPromote());
    }
    return ids;
  }

  private @Nullable EtcdError adding(Member added, MemberList members) {
    List<Member> voters = members.voters();
    long started = started(voters);
    boolean oneBecomesTwo = started == 1 && voters.size() == 1;
    if (!added.getLearner() && !oneBecomesTwo && started < majority(voters.size() + 1)) {
      return EtcdError.TOO_FEW_MEMBERS;
    }
    boolean healthy =
        voters.size() == 1 || count(voters, connected(raft.get())) >= majority(voters.size() + 1);
    return healthy ? null : EtcdError.UNHEALTHY;
  }

  private @Nullable EtcdError removing(long id, MemberList members) {
    if (members.learner(id)) {
      return null;
    }
    List<Member> voters = members.voters();
    List<Member> left = voters.stream().filter(voter -> voter.getId() != id).toList();
    if (started(left) < majority(left.size())) {
      return EtcdError.TOO_FEW_MEMBERS;
    }
    Seen seen = raft.get();
    Set<Long> connected = connected(seen);
    // A member that is down may be removed, because the majority doesn't depend on it.
    boolean down = !connected.contains(id);
    boolean enough = count(voters, connected) - 1 >= majority(voters.size() - 1);
    return (down || enough) && majorityWithout(id, seen.voters, connected)
        ? null
        : EtcdError.UNHEALTHY;
  }

  private static boolean majorityWithout(long id, Set<Long> voters, Set<Long> connected) {
    Set<Long> left = new HashSet<>(voters);
    left.remove(id);
    return left.stream().filter(connected::contains).count() >= majority(left.size());
  }

  private @Nullable EtcdError promoting(long id, MemberList members) {
    if (members.member(id) == null) {
      return EtcdError.MEMBER_NOT_FOUND;
    }
    Seen seen = raft.get();
    if (matchIndex(id, seen) * 100 < seen.lastIndex * READY_PERCENT) {
      return EtcdError.LEARNER_NOT_READY;
    }
    List<Member> voters = members.voters();
    boolean enough = started(voters) + 1 >= majority(voters.size() + 1);
    return enough || !strict ? null : EtcdError.TOO_FEW_MEMBERS;
  }

  /** How much of the log a member has; 0 if Raft doesn't have the member yet. */
  private long matchIndex(long id, Seen seen) {
    if (id == self) {
      return seen.lastIndex;
    }
    return seen.progress.stream()
        .filter(progress -> progress.peerId() == id)
        .mapToLong(progress -> Math.max(0, progress.matchIndex()))
        .findFirst()
        .orElse(0);
  }

  private static long started(List<Member> members) {
    return members.stream().filter(MemberList::started).count();
  }

  private static long count(List<Member> members, Set<Long> connected) {
    return members.stream().filter(member -> connected.contains(member.getId())).count();
  }

  /** The connected members, and this one. */
  private Set<Long> connected(Seen seen) {
    return Stream.concat(
            Stream.of(self),
            seen.progress.stream()
                .filter(progress -> progress.sinceContact().compareTo(election) <= 0)
                .map(PeerProgress::peerId))
        .collect(Collectors.toSet());
  }

  private static int majority(int members) {
    return members / 2 + 1;
  }
}
