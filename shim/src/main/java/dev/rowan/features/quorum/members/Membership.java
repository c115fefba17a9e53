package dev.rowan.features.quorum.members;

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
 * This member's copy of the member list. The list is part of the replicated state, so it is the
 * same on every member at a given entry. It is initially empty, and the cluster's first leader
 * proposes the initial members. The leader keeps Raft's own configuration in sync with the list
 * ({@link Reconciliation}).
 *
 * <p>Once the applier thread has started, only that thread writes the list. Any thread may read it.
 * The state machine stores {@link #toBytes} in the transaction of each change, and in snapshots.
 */
public final class Membership {
  /**
   * The initial members of a new cluster. They stand in for the member list until the cluster has
   * been initialized.
   */
  private final MemberList first;

  private volatile MemberList memberList = MemberList.first(List.of());

  /** The serialized list, which is cached because every batch needs it. */
  private volatile ByteString bytes = memberList.toProto().toByteString();

  /**
   * The pending membership changes that this member has proposed, keyed by the token that
   * identifies each proposal.
   */
  private final Map<Long, CompletableFuture<MemberList.Outcome>> proposed =
      new ConcurrentHashMap<>();

  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /**
   * Creates an empty list.
   *
   * @param first the initial members of a new cluster, with their ids, names and peer URLs. Every
   *     initial member must pass the same list. Empty for a member that joins an existing cluster,
   *     and ignored once the cluster has been initialized
   */
  public Membership(Collection<Member> first) {
    this.first = MemberList.first(first);
  }

  /**
   * Replaces the list with a stored one.
   *
   * @param stored the result of {@link #toBytes}
   */
  public void load(ByteString stored) throws InvalidProtocolBufferException {
    set(MemberList.of(Members.parseFrom(stored)));
    listeners.forEach(Runnable::run);
  }

  private void set(MemberList newest) {
    bytes = newest.toProto().toByteString();
    memberList = newest;
  }

  /** Returns the serialized list, which is empty until the cluster has been initialized. */
  public ByteString toBytes() {
    return bytes;
  }

  /**
   * Applies or rejects a change.
   *
   * @throws IllegalArgumentException if the change was created by a newer version of Rowan, in
   *     which case the member must stop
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

  /**
   * Returns the log entry that removes all members except the given one. Every call returns the
   * same bytes.
   */
  public static ByteString removeAllExceptEntry(long memberId) {
    MemberChange change = MemberChange.newBuilder().setAlone(memberId).build();
    return Entry.newBuilder().setMemberChange(change).build().toByteString();
  }

  /** Returns the current list. */
  public MemberList view() {
    MemberList now = memberList;
    return now.initialized() ? now : first;
  }

  /**
   * Returns a future for the outcome of the change with the given token. The applier thread
   * completes the future.
   */
  CompletableFuture<MemberList.Outcome> outcome(long token) {
    return proposed.computeIfAbsent(token, unknown -> new CompletableFuture<>());
  }

  /** Discards the future that {@link #outcome} returned for the token. */
  void forget(long token) {
    proposed.remove(token);
  }

  /**
   * Registers a listener that runs on the applier thread after each change. The listener must not
   * block.
   */
  public void whenChanged(Runnable listener) {
    listeners.add(listener);
  }
}
