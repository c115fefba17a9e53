package dev.rowan.features.quorum.members;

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
 * Rejects unsafe membership changes: changes that would cause a loss of quorum
 * (--strict-reconfig-check), and promotions of lagging learners. Only the leader runs these checks,
 * because only the leader knows the other members' progress. Thread-safe and non-blocking.
 *
 * <p>A member is considered connected if it has responded to the leader within an election timeout.
 * etcd instead requires five seconds of connectivity. Rowan can't apply that rule, because a new
 * leader doesn't know how long a member has been connected.
 */
final class ReconfigurationCheck {
  /**
   * The percentage of the leader's log that a learner must have before it is promoted (CL-6). etcd
   * uses the same value.
   */
  private static final int READY_PERCENT = 90;

  private final long self;
  private final Supplier<ClusterProgress> raft;
  private final Duration election;
  private final boolean strict;

  /**
   * The leader's view of Raft's members at one point in time.
   *
   * @param lastIndex the last index of the leader's log
   * @param voters the voting members. A newly added member may be in the member list but not yet in
   *     this set
   * @param progress the replication progress of all other members
   */
  record ClusterProgress(long lastIndex, Set<Long> voters, List<PeerProgress> progress) {
    static ClusterProgress by(RaftMember leader) {
      return new ClusterProgress(leader.status().lastIndex(), leader.voters(), leader.progress());
    }
  }

  /**
   * @param self the id of this member, which is the leader
   * @param strict whether to reject changes that could cause a loss of quorum
   */
  ReconfigurationCheck(
      long self, Supplier<ClusterProgress> raft, Duration election, boolean strict) {
    this.self = self;
    this.raft = raft;
    this.election = election;
    this.strict = strict;
  }

  /** Returns the reason for rejecting a change, or null if the change is allowed. */
  @Nullable EtcdError rejection(MemberChange change, MemberList members) {
    return switch (change.getChangeCase()) {
      case ADD -> strict ? adding(change.getAdd(), members) : null;
      case REMOVE -> strict ? removing(change.getRemove(), members) : null;
      case PROMOTE -> promoting(change.getPromote(), members);
      case UPDATE, PUBLISH, BEGIN, ALONE, CHANGE_NOT_SET -> null;
    };
  }

  /**
   * Returns the members that must respond to a fresh probe before the change is made. A voter that
   * misses another member's promotion would refuse to vote for that member.
   */
  Set<Long> membersToProbe(MemberChange change) {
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
    ClusterProgress seen = raft.get();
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
    ClusterProgress seen = raft.get();
    if (matchIndex(id, seen) * 100 < seen.lastIndex * READY_PERCENT) {
      return EtcdError.LEARNER_NOT_READY;
    }
    List<Member> voters = members.voters();
    boolean enough = started(voters) + 1 >= majority(voters.size() + 1);
    return enough || !strict ? null : EtcdError.TOO_FEW_MEMBERS;
  }

  /**
   * Returns the index up to which a member has replicated the log, or 0 if Raft doesn't know the
   * member yet.
   */
  private long matchIndex(long id, ClusterProgress seen) {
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

  /** Returns the connected members, including this one. */
  private Set<Long> connected(ClusterProgress seen) {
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
