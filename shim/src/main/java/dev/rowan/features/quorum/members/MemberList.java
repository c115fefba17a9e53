package dev.rowan.features.quorum.members;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.proto.rowanpb.Members;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's members as of one log entry, and the rules for applying membership changes.
 * Immutable.
 *
 * @param byId the members, sorted by their unsigned ids
 * @param removed the ids of removed members, which can't be reused
 * @param changes the number of changes so far, including rejected ones; 0 until the initial members
 *     are applied
 */
public record MemberList(SortedMap<Long, Member> byId, Set<Long> removed, long changes) {

  public MemberList {
    byId = Collections.unmodifiableSortedMap(byId);
    removed = Set.copyOf(removed);
  }

  /**
   * The result of a change.
   *
   * @param rejection the reason for rejecting the change, or null if the change was applied
   */
  record Outcome(@Nullable EtcdError rejection, MemberList memberList) {}

  /** Returns the initial member list of a new cluster. */
  static MemberList first(Collection<Member> members) {
    return new MemberList(sorted(members), Set.of(), 0);
  }

  static MemberList of(Members from) {
    return new MemberList(
        sorted(from.getMembersList()), new HashSet<>(from.getRemovedList()), from.getChanges());
  }

  /**
   * Converts the list to its protobuf form. Equal lists serialize to the same bytes on every
   * member.
   */
  Members toProto() {
    return Members.newBuilder()
        .addAllMembers(byId.values())
        .addAllRemoved(new TreeSet<>(removed))
        .setChanges(changes)
        .build();
  }

  private static SortedMap<Long, Member> sorted(Collection<Member> members) {
    SortedMap<Long, Member> byId = new TreeMap<>(Long::compareUnsigned);
    members.forEach(member -> byId.put(member.getId(), member));
    return byId;
  }

  public Collection<Member> members() {
    return byId.values();
  }

  @Nullable Member member(long id) {
    return byId.get(id);
  }

  /** Returns whether the id belongs to a current or removed member. */
  boolean isIdUsed(long id) {
    return byId.containsKey(id) || removed.contains(id);
  }

  /** Returns the voting members, including those that haven't started yet and so can't vote. */
  List<Member> voters() {
    return byId.values().stream().filter(member -> !member.getLearner()).toList();
  }

  boolean learner(long id) {
    Member member = byId.get(id);
    return member != null && member.getLearner();
  }

  /**
   * Returns whether a member has ever been started, which is the case if it has published its name.
   */
  static boolean started(Member member) {
    return !member.getName().isEmpty();
  }

  /**
   * Applies a change as etcd does. The outcome depends only on this list, so it is the same on
   * every member.
   *
   * @throws IllegalArgumentException if the change was created by a newer version of Rowan
   */
  Outcome decide(MemberChange change) {
    return switch (change.getChangeCase()) {
      case ADD -> add(change.getAdd(), change.getLearnersMax());
      case PUBLISH -> publish(change.getPublish());
      case UPDATE -> update(change.getUpdate());
      case PROMOTE -> promote(change.getPromote());
      case REMOVE -> remove(change.getRemove());
      case BEGIN -> initialize(change.getBegin());
      case ALONE -> removeAllExcept(change.getAlone());
      case CHANGE_NOT_SET ->
          throw new IllegalArgumentException("a membership change from a newer version of Rowan");
    };
  }

  /** Returns whether the cluster's initial members have been applied. */
  public boolean initialized() {
    return changes > 0;
  }

  /**
   * Sets the initial members. Every initial member proposes the same list, and only the first
   * proposal takes effect.
   */
  private Outcome initialize(Members first) {
    return initialized()
        ? rejected(EtcdError.MEMBER_EXISTS)
        : new Outcome(null, new MemberList(sorted(first.getMembersList()), Set.of(), 1));
  }

  private Outcome add(Member member, int learnersMax) {
    if (!initialized() || removed.contains(member.getId())) {
      return rejected(EtcdError.MEMBER_NOT_FOUND);
    }
    if (byId.containsKey(member.getId())) {
      return rejected(EtcdError.MEMBER_EXISTS);
    }
    if (hasUrlOfAnother(member)) {
      return rejected(EtcdError.PEER_URL_EXISTS);
    }
    if (member.getLearner() && byId.size() - voters().size() >= learnersMax) {
      return rejected(EtcdError.TOO_MANY_LEARNERS);
    }
    return changed(member);
  }

  private Outcome publish(Member published) {
    Member known = byId.get(published.getId());
    return known == null
        ? rejected(EtcdError.MEMBER_NOT_FOUND)
        : changed(
            known.toBuilder()
                .setName(published.getName())
                .clearClientUrls()
                .addAllClientUrls(published.getClientUrlsList())
                .build());
  }

  /** Updates a member's peer URLs. Like etcd, this accepts URLs that can't be dialled (CL-5). */
  private Outcome update(Member updated) {
    Member known = byId.get(updated.getId());
    if (known == null) {
      return rejected(EtcdError.MEMBER_NOT_FOUND);
    }
    if (hasUrlOfAnother(updated)) {
      return rejected(EtcdError.PEER_URL_EXISTS);
    }
    return changed(
        known.toBuilder().clearPeerUrls().addAllPeerUrls(updated.getPeerUrlsList()).build());
  }

  private Outcome promote(long id) {
    Member known = byId.get(id);
    if (known == null) {
      return rejected(EtcdError.MEMBER_NOT_FOUND);
    }
    return known.getLearner()
        ? changed(known.toBuilder().setLearner(false).build())
        : rejected(EtcdError.NO_LEARNER);
  }

  /**
   * Removes a member, provided that at least one started voter remains. etcd differs here: it
   * removes its last voter and then stops.
   */
  private Outcome remove(long id) {
    if (!byId.containsKey(id)) {
      return rejected(EtcdError.MEMBER_NOT_FOUND);
    }
    if (voters().stream().filter(voter -> voter.getId() != id).noneMatch(MemberList::started)) {
      return rejected(EtcdError.TOO_FEW_MEMBERS);
    }
    SortedMap<Long, Member> left = sorted(byId.values());
    left.remove(id);
    Set<Long> gone = new HashSet<>(removed);
    gone.add(id);
    return new Outcome(null, new MemberList(left, gone, changes + 1));
  }

  private boolean hasUrlOfAnother(Member member) {
    return byId.values().stream()
        .filter(other -> other.getId() != member.getId())
        .anyMatch(
            other -> !Collections.disjoint(other.getPeerUrlsList(), member.getPeerUrlsList()));
  }

  private Outcome rejected(EtcdError error) {
    return new Outcome(error, initialized() ? new MemberList(byId, removed, changes + 1) : this);
  }

  private Outcome changed(Member member) {
    SortedMap<Long, Member> next = sorted(byId.values());
    next.put(member.getId(), member);
    return new Outcome(null, new MemberList(next, removed, changes + 1));
  }

  /** Makes the given member the sole voter and removes all other members. */
  private Outcome removeAllExcept(long id) {
    Member self = byId.get(id);
    if (self == null) {
      return rejected(EtcdError.MEMBER_NOT_FOUND);
    }
    Set<Long> gone = new HashSet<>(removed);
    gone.addAll(byId.keySet());
    gone.remove(id);
    SortedMap<Long, Member> left = sorted(List.of(self.toBuilder().setLearner(false).build()));
    return new Outcome(null, new MemberList(left, gone, changes + 1));
  }
}
