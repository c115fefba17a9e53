package dev.rowan.raft.member;

import dev.rowan.raft.Peer;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.ratis.Leadership;
import dev.rowan.raft.ratis.Members;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLink;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerThreads;
import java.nio.charset.StandardCharsets;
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
 * Changes Raft's set of members, one change at a time. The leader makes them; other members send
 * theirs to it.
 *
 * <p>A new member must be running, so the leader pings it first.
 */
final class MemberChanges {
  private static final long RETRY_MILLIS = 20;

  /** Entries that a member may lack and still count as having the log. */
  private static final long BEHIND_MAX = 1_000;

  private final RaftConfig config;
  private final Leadership leadership;
  private final Ratis ratis;
  private final PeerLinks links;
  private final PeerThreads threads;

  /** The kind of a change. */
  enum Kind {
    ADD_LEARNER(2),
    PROMOTE(3),
    REMOVE(4),
    MOVE(5);

    private final long wire;

    Kind(long wire) {
      this.wire = wire;
    }

    static Kind of(long wire) throws PeerError {
      for (Kind kind : values()) {
        if (kind.wire == wire) {
          return kind;
        }
      }
      throw rejected("this version of Rowan doesn't know the change of members");
    }
  }

  /**
   * @param address the member's new address; empty if the change has none
   */
  record Change(Kind kind, long peerId, String address) {
    Payload payload() {
      return Payload.ofLongs(kind.wire, peerId).then(Payload.ofText(address));
    }

    static Change read(io.netty.buffer.ByteBuf body) throws PeerError {
      return new Change(
          Kind.of(body.readLong()), body.readLong(), body.toString(StandardCharsets.UTF_8));
    }
  }

  MemberChanges(
      RaftConfig config, Leadership leadership, Ratis ratis, PeerLinks links, PeerThreads threads) {
    this.config = config;
    this.leadership = leadership;
    this.ratis = ratis;
    this.links = links;
    this.threads = threads;
  }

  /** Sends a change to the leader. Retries until a leader answers or the change times out. */
  CompletableFuture<Void> make(Change change) {
    CompletableFuture<Void> made = new CompletableFuture<>();
    attempt(change, made, System.nanoTime() + config.timing().proposal().toNanos());
    return made;
  }

  private void attempt(Change change, CompletableFuture<Void> made, long deadlineNanos) {
    long leader = leadership.leaderId();
    CompletableFuture<Payload> answer;
    if (leader == 0) {
      answer = failed(PeerError.Code.NOT_LEADER, "no leader is known");
    } else if (leader == config.memberId()) {
      answer = lead(change);
    } else {
      answer =
          links.call(
              leader,
              Frame.CHANGE,
              change.payload(),
              config.timing().proposal().multipliedBy(2),
              body -> Payload.EMPTY);
    }
    var _ =
        answer.whenComplete((done, thrown) -> {
          if (thrown == null) {
            made.complete(null);
          } else {
            retryOrFail(change, made, deadlineNanos, PeerError.of(thrown));
          }
        });
  }

  private void retryOrFail(
      Change change, CompletableFuture<Void> made, long deadlineNanos, PeerError error) {
    String why = String.valueOf(error.getMessage());
    switch (error.code()) {
      case REFUSED, REMOVED -> made.completeExceptionally(new RaftException.ChangeRejected(why));
      case UNREACHABLE, NOT_SENT, FAILED ->
          made.completeExceptionally(new RaftException.UnknownOutcome(why));
      case NOT_LEADER -> {
        if (System.nanoTime() - deadlineNanos >= 0) {
          made.completeExceptionally(new RaftException.NoLeader(why));
        } else {
          var _ =
              threads
                  .raft()
                  .schedule(
                      () -> attempt(change, made, deadlineNanos),
                      RETRY_MILLIS,
                      TimeUnit.MILLISECONDS);
        }
      }
    }
  }

  /** Makes a change, as the leader. */
  CompletableFuture<Payload> lead(Change change) {
    if (!leadership.leadsReady()) {
      return failed(PeerError.Code.NOT_LEADER, "this member doesn't lead");
    }
    Members now = leadership.members();
    Members next;
    try {
      // Ratis accepts a new address only together with a new priority.
      int priority = change.kind() == Kind.MOVE ? 1 - now.priority() : now.priority();
      next = new Members(now.index(), after(now.peers(), change), now.peers(), priority);
    } catch (PeerError e) {
      return CompletableFuture.failedFuture(e);
    }
    boolean isNew = change.kind() == Kind.ADD_LEARNER;
    CompletableFuture<Boolean> reachable =
        isNew ? checkReachable(change) : CompletableFuture.completedFuture(true);
    return reachable
        .thenComposeAsync(
            greeted -> {
              if (isNew) {
                links.address(change.peerId(), change.address());
              }
              return set(now, next);
            },
            threads.raft())
        .thenApply(done -> Payload.EMPTY);
  }

  /**
   * Checks that the member to add runs at its address and belongs to this cluster. A slow member
   * may take as long as a proposal. Fails at once if no process listens there, or if a different
   * member does.
   */
  private CompletableFuture<Boolean> checkReachable(Change change) {
    Duration atMost = config.timing().proposal();
    PeerLink link = links.fresh(change.peerId(), change.address(), atMost);
    return link.call(Frame.PING, Payload.EMPTY, atMost, body -> true)
        .handle((greeted, thrown) -> {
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

  private static List<Peer> after(List<Peer> now, Change change) throws PeerError {
    Optional<Peer> known = now.stream().filter(peer -> peer.id() == change.peerId()).findFirst();
    List<Peer> next = new ArrayList<>(now);
    known.ifPresent(next::remove);
    boolean adds = change.kind() == Kind.ADD_LEARNER;
    if (adds == known.isPresent()) {
      throw rejected(adds ? "it is a member already" : "it is no member");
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
      throw rejected("it is no learner");
    }
    return new Peer(known.id(), known.address(), Peer.Role.VOTER);
  }

  private static PeerError rejected(String why) {
    return new PeerError(PeerError.Code.REFUSED, why);
  }

  /**
   * Makes Ratis change the members. Ratis continues after the timeout while a new member catches
   * up.
   */
  private CompletableFuture<Void> set(Members now, Members next) {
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
   * Waits until a majority of the old and of the next members has the log. Otherwise nothing could
   * be committed after the change. Ratis waits only for new members.
   */
  private void awaitMajority(
      Members next, long committed, long deadlineNanos, CompletableFuture<Void> ready) {
    long needed = Math.max(committed, leadership.commitIndex() - BEHIND_MAX);
    Set<Long> behind =
        ratis.progress().stream()
            .filter(other -> other.matchIndex() < needed)
            .map(PeerProgress::peerId)
            .collect(Collectors.toSet());
    if (next.majority(id -> !behind.contains(id))) {
      ready.complete(null);
    } else if (System.nanoTime() - deadlineNanos >= 0) {
      ready.completeExceptionally(rejected("too few of the members would have the log"));
    } else {
      Runnable again = () -> awaitMajority(next, committed, deadlineNanos, ready);
      var _ = threads.raft().schedule(again, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private static CompletableFuture<Payload> failed(PeerError.Code code, String why) {
    return CompletableFuture.failedFuture(new PeerError(code, why));
  }
}
