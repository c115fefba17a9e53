package dev.rowan.quorum.members;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.proto.rowanpb.Entry;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.proto.rowanpb.Members;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The member list as this member has applied it. The list is part of the replicated state, so it is
 * equal on every member at the same entry. It begins empty, and the first leader of a cluster
 * proposes the first members. The leader makes Raft's own set of members follow the list ({@link
 * Reconciliation}).
 *
 * <p>Written by the applier thread, and before that thread starts; read by any. The state machine
 * stores {@link #toBytes} in the transaction of each change, and in snapshots.
 */
public final class Membership {
  /** The first members of a new cluster, shown until the cluster has begun. */
  private final MemberList first;

  private volatile MemberList memberList = MemberList.first(List.of());

  /** The list as it is stored. Each batch needs it. */
  private volatile ByteString bytes = memberList.toProto().toByteString();

  /** Waiting proposers of this member, by the token of their change. */
  private final Map<Long, CompletableFuture<MemberList.Outcome>> proposed =
      new ConcurrentHashMap<>();

  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /**
   * Creates an empty list.
   *
   * @param first the first members of a new cluster, with ids, names and peer URLs; the same on all
   *     of them. Empty for a member that joins. Ignored once the cluster has begun
   */
  public Membership(Collection<Member> first) {
    this.first = MemberList.first(first);
  }

  /**
   * Replaces the list with a stored one.
   *
   * @param stored from {@link #toBytes}
   */
  public void load(ByteString stored) throws InvalidProtocolBufferException {
    set(MemberList.of(Members.parseFrom(stored)));
    listeners.forEach(Runnable::run);
  }

  private void set(MemberList newest) {
    bytes = newest.toProto().toByteString();
    memberList = newest;
  }

  /** The list to store; empty until the cluster has begun. */
  public ByteString toBytes() {
    return bytes;
  }

  /**
   * Applies a change, or rejects it.
   *
   * @throws IllegalArgumentException if a newer version of Rowan made the change: then the member
   *     must stop
   */
  public void apply(MemberChange change) {
    MemberList.Outcome outcome = memberList.decide(change);
    set(outcome.memberList());
    CompletableFuture<MemberList.Outcome> waiting = proposed.get(change.getToken());
    if (waiting != null) {
      waiting.complete(outcome);
    }
    listeners.forEach(Runnable::run);
  }

  /** The entry that removes all members but one. Equal on every call. */
  public static ByteString alone(long memberId) {
    MemberChange change = MemberChange.newBuilder().setAlone(memberId).build();
    return Entry.newBuilder().setMemberChange(change).build().toByteString();
  }

  /** The current list. */
  public MemberList view() {
    MemberList now = memberList;
    return now.begun() ? now : first;
  }

  /** The future outcome of the change with a token. The applier thread completes it. */
  CompletableFuture<MemberList.Outcome> outcome(long token) {
    return proposed.computeIfAbsent(token, unknown -> new CompletableFuture<>());
  }

  /** Forgets {@link #outcome}. */
  void forget(long token) {
    proposed.remove(token);
  }

  /** Runs a listener after each change, on the applier thread. It must not wait. */
  public void whenChanged(Runnable listener) {
    listeners.add(listener);
  }
}
