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
 * A member of a Raft cluster, whose members agree on a single order of entries. Open a member with
 * {@code RaftMembers}; see the package documentation for an example.
 *
 * <p>Thread safe. Only {@link #close} blocks, except that {@link #propose} may block briefly during
 * a leadership change. The futures are completed on the applier thread or the Raft thread, so their
 * dependent stages must not block.
 */
public interface RaftMember extends AutoCloseable {

  /**
   * Returns the first TCP address on which this member listens. The member must have a TCP
   * listener.
   */
  InetSocketAddress address();

  /**
   * Appends an entry to the log, if this member is the leader. Entries proposed by the same thread
   * are applied in the order in which they were proposed, each at most once.
   *
   * <p>The future is completed with the entry's position once this member's state machine has
   * applied the entry. By then, a majority of the members have it on disk. The future fails with:
   *
   * <ul>
   *   <li>{@link RaftException.NotProposed}, {@link RaftException.Busy} or {@link
   *       RaftException.Stopped} if the entry will never be applied. If another member is the
   *       leader, the {@link LeadershipListener} has usually been notified already
   *   <li>{@link RaftException.UnknownOutcome} if the entry may have been applied, or may be
   *       applied later
   * </ul>
   *
   * @throws IllegalArgumentException if the entry exceeds the maximum size
   */
  CompletableFuture<LogPosition> propose(ByteString entry);

  /**
   * Asks the leader for the index that this member must apply before it can serve a read. A read
   * served after that point sees every entry that was acknowledged before this call.
   *
   * <p>Fails with {@link RaftException.NoLeader}, {@link RaftException.Busy} or {@link
   * RaftException.Stopped}. Each call costs one round trip to the leader and another from the
   * leader to the other members, so concurrent reads should share a call.
   */
  CompletableFuture<Long> readIndex();

  /**
   * Calls another member's {@link PeerCalls}. Many calls may be in flight at the same time, and the
   * responses may arrive in any order.
   *
   * <p>Fails with {@link RaftException.NotSent}, {@link RaftException.Busy} or {@link
   * RaftException.Stopped} if the call was not executed and never will be, and with {@link
   * RaftException.UnknownOutcome} if the outcome is unknown. {@link RaftConfig.Limits} limits the
   * calls in flight.
   *
   * @param request the request, which must not exceed the maximum size of an entry
   * @param timeout how long to wait for the response
   * @throws IllegalArgumentException if the request is too large, or is addressed to this member
   *     itself
   */
  CompletableFuture<ByteString> call(long peerId, ByteString request, Duration timeout);

  RaftStatus status();

  /** Returns the members of the latest configuration in this member's log, ordered by id. */
  List<Peer> peers();

  /** Returns the ids of the voting members. */
  default Set<Long> voters() {
    return peers().stream()
        .filter(peer -> peer.role() == Peer.Role.VOTER)
        .map(Peer::id)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the members known to have replicated the latest configuration ({@link #peers}). The set
   * is empty while a membership change is incomplete or uncommitted. Only the leader has this
   * information about other members.
   */
  Set<Long> membersWithLatestConfiguration();

  /** Checks whether all the given members respond to a new call within one election timeout. */
  CompletableFuture<Boolean> allRespond(Set<Long> peerIds);

  /**
   * Returns the replication progress of the other members, or an empty list if this member isn't
   * the leader.
   */
  List<PeerProgress> progress();

  /**
   * Makes this member step down as leader whenever {@code stalled} returns true. The supplier
   * should return true while the application is unable to turn client requests into proposals.
   */
  void stepDownWhile(BooleanSupplier stalled);

  /** Returns this member's counters and timings. */
  RaftMetrics measures();

  /**
   * Transfers leadership to another voter. Fails with {@link RaftException.ChangeRejected} if this
   * member isn't the leader or the target isn't a voter, and with {@link
   * RaftException.UnknownOutcome} if the target doesn't become the leader in time.
   */
  CompletableFuture<Void> transferLeadership(long peerId);

  /**
   * Adds a running member that is waiting to join, as a non-voting learner. Like every membership
   * change, this works only on the leader. It fails with {@link RaftException.ChangeRejected} or
   * {@link RaftException.NoLeader} if nothing was changed, and with {@link
   * RaftException.UnknownOutcome} if the outcome is unknown.
   */
  CompletableFuture<Void> addLearner(long peerId, String address);

  /**
   * Promotes a learner to a voter. Check its {@link #progress} first, because it may lag far
   * behind.
   */
  CompletableFuture<Void> promote(long peerId);

  /**
   * Removes a member, which may be this one. The removed member detects its removal and stops. Its
   * id must never be reused.
   */
  CompletableFuture<Void> remove(long peerId);

  /** Changes the address at which the other members reach a member. */
  CompletableFuture<Void> changeAddress(long peerId, String address);

  /** Returns a future that is completed with the reason once this member has stopped. */
  CompletableFuture<StopReason> stopped();

  /** Stops this member. The state machine is not called after this method returns. */
  @Override
  void close();
}
