package dev.rowan.raft.member;

import dev.rowan.raft.Peer;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.ratis.Members;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLink;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Changes Raft's membership, one change at a time. Only the leader can make changes.
 *
 * <p>A new member must already be running, so the leader pings it first.
 */
final class MemberChanges {
  private static final long RETRY_MILLIS = 20;

  /** The maximum number of entries by which a member may lag and still be considered caught up. */
  private static final long LAG_ENTRIES_MAX = 1_000;

  private final RaftConfig config;
  private final RatisState leadership;
  private final Ratis ratis;
  private final PeerLinks links;
  private final PeerThreads threads;

  enum Kind {
    ADD_LEARNER,
    PROMOTE,
    REMOVE,
    MOVE
  }

  /**
   * A requested membership change.
   *
   * @param address the member's new address; empty if the change doesn't involve an address
   */
  record Change(Kind kind, long peerId, String address) {}

  MemberChanges(
      RaftConfig config, RatisState leadership, Ratis ratis, PeerLinks links, PeerThreads threads) {
    this.config = config;
    this.leadership = leadership;
    this.ratis = ratis;
    this.links = links;
    this.threads = threads;
  }

  /**
   * Performs a membership change. Retries while no leader is known, or while this member is a new
   * leader that isn't ready yet.
   */
  CompletableFuture<Void> submit(Change change) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    attempt(change, result, System.nanoTime() + config.timing().proposal().toNanos());
    return result;
  }

  private void attempt(Change change, CompletableFuture<Void> result, long deadlineNanos) {
    var _ =
        changeAsLeader(change)
            .whenComplete((done, thrown) -> {
              if (thrown == null) {
                result.complete(null);
              } else {
                retryOrFail(change, result, deadlineNanos, PeerError.of(thrown));
              }
            });
  }

  private void retryOrFail(
      Change change, CompletableFuture<Void> result, long deadlineNanos, PeerError error) {
    String why = String.valueOf(error.getMessage());
    switch (error.code()) {
      case REFUSED, REMOVED -> result.completeExceptionally(new RaftException.ChangeRejected(why));
      case UNREACHABLE, NOT_SENT, FAILED ->
          result.completeExceptionally(new RaftException.UnknownOutcome(why));
      case NOT_LEADER -> {
        long leader = leadership.leaderId();
        boolean follows = leader != 0 && leader != config.memberId();
        if (follows || System.nanoTime() - deadlineNanos >= 0) {
          result.completeExceptionally(new RaftException.NoLeader(why));
        } else {
          var _ =
              threads
                  .raft()
                  .schedule(
                      () -> attempt(change, result, deadlineNanos),
                      RETRY_MILLIS,
                      TimeUnit.MILLISECONDS);
        }
      }
    }
  }

  private CompletableFuture<Void> changeAsLeader(Change change) {
    if (!leadership.isReadyLeader()) {
      return CompletableFuture.failedFuture(
          new PeerError(PeerError.Code.NOT_LEADER, "this member is not the leader"));
    }
    Members now = leadership.members();
    Members next;
    try {
      // When a member's address changes, toggle the Ratis election priority too, because Ratis
      // ignores a change to the address alone.
      int priority = change.kind() == Kind.MOVE ? 1 - now.priority() : now.priority();
      next = new Members(now.index(), peersAfter(now.peers(), change), now.peers(), priority);
    } catch (PeerError e) {
      return CompletableFuture.failedFuture(e);
    }
    boolean isNew = change.kind() == Kind.ADD_LEARNER;
    CompletableFuture<Boolean> reachable =
        isNew ? checkReachable(change) : CompletableFuture.completedFuture(true);
    return reachable.thenComposeAsync(
        responded -> {
          if (isNew) {
            links.address(change.peerId(), change.address());
          }
          return reconfigure(now, next);
        },
        threads.raft());
  }

  /**
   * Checks that the new member is running at its address and belongs to this cluster. A slow member
   * has until the proposal timeout to respond. Fails immediately if nothing is listening at the
   * address, or if a different member responds.
   */
  private CompletableFuture<Boolean> checkReachable(Change change) {
    Duration atMost = config.timing().proposal();
    PeerLink link = links.transferLink(change.peerId(), change.address(), atMost);
    return link.call(Frame.PING, Payload.EMPTY, atMost, body -> true)
        .handle((responded, thrown) -> {
          link.close();
          if (thrown != null) {
            throw new CompletionException(
                new PeerError(
                    PeerError.Code.REFUSED,
                    "the member to add is unreachable at "
                        + change.address()
                        + ": "
                        + PeerError.of(thrown).getMessage()));
          }
          return true;
        });
  }

  private static List<Peer> peersAfter(List<Peer> now, Change change) throws PeerError {
    Optional<Peer> known = now.stream().filter(peer -> peer.id() == change.peerId()).findFirst();
    List<Peer> next = new ArrayList<>(now);
    known.ifPresent(next::remove);
    boolean adds = change.kind() == Kind.ADD_LEARNER;
    if (adds == known.isPresent()) {
      throw rejected(adds ? "it is already a member" : "it is not a member");
    }
    Peer changed =
        switch (change.kind()) {
          case ADD_LEARNER -> new Peer(change.peerId(), change.address(), Peer.Role.LEARNER);
          case PROMOTE -> promoted(known.orElseThrow());
          case MOVE -> new Peer(change.peerId(), change.address(), known.orElseThrow().role());
          case REMOVE -> null;
        };
    if (changed != null) {
      next.add(changed);
    }
    if (next.stream().noneMatch(peer -> peer.role() == Peer.Role.VOTER)) {
      throw rejected("it is the only voter");
    }
    return next;
  }

  private static Peer promoted(Peer known) throws PeerError {
    if (known.role() != Peer.Role.LEARNER) {
      throw rejected("it is not a learner");
    }
    return new Peer(known.id(), known.address(), Peer.Role.VOTER);
  }

  private static PeerError rejected(String why) {
    return new PeerError(PeerError.Code.REFUSED, why);
  }

  /**
   * Asks Ratis to change the membership. A timeout doesn't cancel the change: Ratis keeps waiting
   * for a new member to catch up.
   */
  private CompletableFuture<Void> reconfigure(Members now, Members next) {
    Duration atMost = config.timing().proposal();
    CompletableFuture<Void> ready = new CompletableFuture<>();
    awaitMajority(next, leadership.commitIndex(), System.nanoTime() + atMost.toNanos(), ready);
    return ready.thenCompose(done ->
        ratis
            .administration()
            .change(now, next.peers(), next.priority())
            .orTimeout(atMost.toMillis(), TimeUnit.MILLISECONDS));
  }

  /**
   * Waits until a majority of the old members and a majority of the new members have caught up with
   * the log. Otherwise nothing could be committed after the change. Ratis itself waits only for
   * newly added members.
   */
  private void awaitMajority(
      Members next, long committed, long deadlineNanos, CompletableFuture<Void> ready) {
    long needed = Math.max(committed, leadership.commitIndex() - LAG_ENTRIES_MAX);
    Set<Long> behind =
        ratis.progress().stream()
            .filter(other -> other.matchIndex() < needed)
            .map(PeerProgress::peerId)
            .collect(Collectors.toSet());
    if (next.majority(id -> !behind.contains(id))) {
      ready.complete(null);
    } else if (System.nanoTime() - deadlineNanos >= 0) {
      ready.completeExceptionally(
          rejected("too few members would be up to date with the log after the change"));
    } else {
      Runnable again = () -> awaitMajority(next, committed, deadlineNanos, ready);
      var _ = threads.raft().schedule(again, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
