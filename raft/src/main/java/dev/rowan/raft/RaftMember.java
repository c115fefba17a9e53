package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * A member of a cluster that agrees on one order of entries. {@code RaftMembers} opens it, and the
 * package's page shows how to use it.
 *
 * <p>Any thread. Only {@link #close} waits, and {@link #propose} for a moment while leadership
 * changes. The applier or the Raft thread completes the futures, so their dependent stages must not
 * wait.
 */
public interface RaftMember extends AutoCloseable {

  /** The first TCP address on which this member listens. It must have one. */
  InetSocketAddress address();

  /**
   * Appends an entry to the log, if this member leads. Entries that one thread proposes are applied
   * in that order, each at most once.
   *
   * <p>The future is completed with the entry's position once this member's state machine has
   * applied it. By then it is on the disks of a majority. The future fails with:
   *
   * <ul>
   *   <li>{@link RaftException.NotProposed}, {@link RaftException.Busy} or {@link
   *       RaftException.Stopped} if the entry never will be applied. If another member leads, the
   *       {@link LeadershipListener} knows that already in most cases
   *   <li>{@link RaftException.UnknownOutcome} if the entry may be applied, or may have been
   * </ul>
   *
   * @throws IllegalArgumentException if it is larger than an entry may be
   */
  CompletableFuture<LogPosition> propose(ByteString entry);

  /**
   * Requests from the leader the index that this member must have applied before it may answer a
   * read. Then the read sees every entry that was acknowledged before this call.
   *
   * <p>Fails with {@link RaftException.NoLeader}, {@link RaftException.Busy} or {@link
   * RaftException.Stopped}. Each call costs a round trip to the leader and one from there to the
   * others, so waiting reads should share one.
   */
  CompletableFuture<Long> readIndex();

  /**
   * Calls another member's {@link PeerCalls}. Many calls may be under way, and the answers may come
   * in any order.
   *
   * <p>Fails with {@link RaftException.NotSent}, {@link RaftException.Busy} or {@link
   * RaftException.Stopped} if the call was not executed and never will be, and with {@link
   * RaftException.UnknownOutcome} if that isn't known. {@link RaftConfig.Limits} limits the calls
   * under way.
   *
   * @param request at most as long as an entry
   * @param atMost longest wait for the answer
   * @throws IllegalArgumentException if the request is longer, or for this member itself
   */
  CompletableFuture<ByteString> call(long peerId, ByteString request, Duration atMost);

  RaftStatus status();

  /** The newest members in this member's log, in the order of their ids. */
  List<Peer> peers();

  /** The ids of the members with a vote. */
  default Set<Long> voters() {
    return peers().stream()
        .filter(peer -> peer.role() == Peer.Role.VOTER)
        .map(Peer::id)
        .collect(Collectors.toSet());
  }

  /**
   * The members that are known to have the entry with {@link #peers}. Empty until that change is
   * complete and committed. Only a leader knows about the others.
   */
  Set<Long> withNewestMembers();

  /** Whether all these members answer a call that begins now, within an election timeout. */
  CompletableFuture<Boolean> allAnswer(Set<Long> peerIds);

  /** The progress of the other members; empty on a member that doesn't lead. */
  List<PeerProgress> progress();

  /** Makes this member give up its leadership while it can't propose what its clients send. */
  void stepDownWhile(BooleanSupplier stalled);

  /** This member's counters and timings. */
  RaftMeasures measures();

  /**
   * Transfers leadership to another voter. Fails with {@link RaftException.ChangeRejected} if this
   * member doesn't lead or the other has no vote, and with {@link RaftException.UnknownOutcome} if
   * the other doesn't lead in time.
   */
  CompletableFuture<Void> transferLeadership(long peerId);

  /**
   * Adds a member that runs and waits to join, without a vote. Like every change of members, this
   * works only at the leader. It fails with {@link RaftException.ChangeRejected} or {@link
   * RaftException.NoLeader} if nothing was changed, and with {@link RaftException.UnknownOutcome}
   * if that isn't known.
   */
  CompletableFuture<Void> addLearner(long peerId, String address);

  /** Gives a learner a vote. Check its {@link #progress} first: it may be far behind. */
  CompletableFuture<Void> promote(long peerId);

  /**
   * Removes a member, which may be this one. The member detects its removal and stops. Never use
   * its id again.
   */
  CompletableFuture<Void> remove(long peerId);

  /** Changes the address at which the others reach a member. */
  CompletableFuture<Void> changeAddress(long peerId, String address);

  /** Completed with the reason once this member has stopped. */
  CompletableFuture<RaftStop> stopped();

  /** Stops this member. After the return nothing calls the state machine. */
  @Override
  void close();
}
