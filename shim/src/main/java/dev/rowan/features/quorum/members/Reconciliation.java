package dev.rowan.features.quorum.members;

import dev.rowan.base.etcd.PeerUrls;
import dev.rowan.dialects.Head;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.raft.Peer;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps Raft's configuration in sync with the member list. Runs on the leader and makes one change
 * at a time:
 *
 * <ul>
 *   <li>A new member is added as a learner once it is reachable.
 *   <li>A learner that is listed as a voter is promoted once it and all voters are up to date.
 *   <li>A member that was removed from the list is removed from the configuration.
 *   <li>A changed address is updated.
 * </ul>
 *
 * <p>The list always changes first. If the leader stops, or the affected member isn't running yet,
 * the configuration may remain unchanged. The next leader then completes the change. Before each
 * change the leader requests the read index, so that it doesn't act on a stale list.
 *
 * <p>In Ratis, a voter only votes for candidates that it knows are voters. A promotion is therefore
 * delayed while any voter is down, unless --strict-reconfig-check is off.
 *
 * <p>The first leader of a cluster also proposes the initial members.
 *
 * <p>All methods except {@link #wake} and {@link #settled} run on the timer thread. No method
 * blocks.
 */
final class Reconciliation {
  /**
   * The interval between checks, and thus the maximum time that a newly started member waits to be
   * added.
   */
  static final Duration PERIOD = Duration.ofMillis(300);

  private static final Duration RECHECK_DELAY = Duration.ofMillis(20);

  /**
   * The maximum number of entries by which a learner may lag and still be promoted. Replicating
   * that many entries takes very little time.
   */
  private static final long BEHIND_MAX = 1_000;

  private static final Logger log = LoggerFactory.getLogger(Reconciliation.class);

  private final RaftMember raft;
  private final Membership membership;
  private final MemberProposals proposals;
  private final Duration election;
  private final ScheduledExecutorService timer;
  private final ConcurrentLinkedQueue<Waiter> waiters = new ConcurrentLinkedQueue<>();

  private final long self;

  private final boolean strict;
  private final Supplier<Head> head;

  private boolean changeInProgress;
  private int turn;

  /** The last error logged for each member, so that the same error isn't logged repeatedly. */
  private final Map<Long, String> loggedErrors = new HashMap<>();

  /** A caller that is waiting for Raft's configuration to match the member list for one member. */
  private record Waiter(long memberId, CompletableFuture<Boolean> settled) {}

  /** A change that must be made to Raft's set of members. */
  private record Step(long memberId, Kind kind, Supplier<CompletableFuture<Void>> change) {}

  private enum Kind {
    ADD,
    PROMOTE,
    MOVE,
    REMOVE
  }

  Reconciliation(
      RaftMember raft,
      Membership membership,
      MemberProposals proposals,
      QuorumMembers.Options options,
      ScheduledExecutorService timer) {
    this.raft = raft;
    this.membership = membership;
    this.proposals = proposals;
    this.timer = timer;
    election = options.election();
    self = options.memberId();
    strict = options.strict();
    head = options.head();
  }

  /** Schedules an immediate check, unless this member is shutting down. */
  void wake() {
    try {
      timer.execute(this::check);
    } catch (RejectedExecutionException e) {
      log.debug("this member is shutting down and skips the check of Raft's members", e);
    }
  }

  /**
   * Returns a future that completes with true once Raft's configuration matches the member list for
   * the given member, and has been replicated to that member (unless it was removed) and, with
   * --strict-reconfig-check, to all voters. The future completes with false if the local member
   * loses leadership. A caller that stops waiting must complete the future itself.
   */
  CompletableFuture<Boolean> settled(long memberId) {
    Waiter one = new Waiter(memberId, new CompletableFuture<>());
    waiters.add(one);
    wake();
    return one.settled;
  }

  void check() {
    boolean leads = raft.status().leader();
    waiters.removeIf(one -> {
      boolean agrees = agrees(one.memberId);
      if (agrees || !leads) {
        one.settled.complete(agrees);
      }
      return one.settled.isDone();
    });
    // The member list is empty only until the cluster has been initialized.
    if (changeInProgress || !leads || membership.view().members().isEmpty()) {
      return;
    }
    if (!membership.view().initialized()) {
      proposeInitialMembers();
    } else if (!steps().isEmpty()) {
      CompletableFuture<Long> settled = raft.readIndex();
      changeInProgress = true;
      var _ =
          settled.whenComplete((index, thrown) ->
              continueOnTimer(() -> startNextStep(thrown == null ? index : Long.MAX_VALUE)));
    }
  }

  /**
   * Continues the current configuration change on the timer thread. An exception aborts the change,
   * and the next periodic check retries it.
   */
  private void continueOnTimer(Runnable step) {
    timer.execute(() -> {
      try {
        step.run();
      } catch (RuntimeException e) {
        changeInProgress = false;
        log.error("a change of Raft's members failed and will be retried", e);
      }
    });
  }

  /**
   * Proposes the initial members. The proposal includes this store's head, so that the members can
   * verify that they were restored to the same state.
   */
  private void proposeInitialMembers() {
    Head now = head.get();
    MemberChange change =
        MemberChange.newBuilder()
            .setToken(MemberRequests.token())
            .setBegin(membership.view().toProto())
            .setHeadPosition(now.position())
            .setHeadToken(now.token())
            .build();
    CompletableFuture<MemberList.Outcome> proposed = proposals.propose(change);
    changeInProgress = true;
    var _ =
        proposed.whenComplete((outcome, thrown) -> continueOnTimer(() -> changeInProgress = false));
  }

  private boolean agrees(long memberId) {
    Member member = membership.view().member(memberId);
    Peer peer = peers().get(memberId);
    Set<Long> informed = raft.membersWithLatestConfiguration();
    if (member == null || peer == null) {
      return peer == null && !informed.isEmpty();
    }
    return member.getLearner() == (peer.role() == Peer.Role.LEARNER)
        && informed.containsAll(requiredForPromotion(memberId));
  }

  /** Returns the members that must be informed when the given learner is promoted. */
  private Set<Long> requiredForPromotion(long promoted) {
    Set<Long> requiredForPromotion = new HashSet<>(strict ? raft.voters() : Set.of());
    requiredForPromotion.add(promoted);
    return requiredForPromotion;
  }

  private Map<Long, Peer> peers() {
    return raft.peers().stream().collect(Collectors.toMap(Peer::id, peer -> peer));
  }

  /**
   * Starts the next change.
   *
   * @param index the read index, or Long.MAX_VALUE if it is unknown
   */
  private void startNextStep(long index) {
    List<Step> steps = raft.status().appliedIndex() < index ? List.of() : steps();
    if (steps.isEmpty()) {
      changeInProgress = false;
      return;
    }
    Step step = steps.get(turn++ % steps.size());
    var _ =
        submit(step)
            .whenComplete((done, thrown) -> continueOnTimer(() -> finishStep(step, thrown)));
  }

  /**
   * Submits a configuration change to Raft. The future fails if the member's address has no port.
   * The member list allows such an address (CL-5), but Raft doesn't.
   */
  private static CompletableFuture<Void> submit(Step step) {
    try {
      return step.change.get();
    } catch (IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void finishStep(Step step, @Nullable Throwable thrown) {
    changeInProgress = false;
    if (thrown == null) {
      loggedErrors.remove(step.memberId);
      log.atInfo()
          .addKeyValue("member", Long.toHexString(step.memberId))
          .log(
              switch (step.kind) {
                case ADD -> "a member joined the quorum";
                case PROMOTE -> "a member became a voter";
                case MOVE -> "a member moved to another address";
                case REMOVE -> "a member left the quorum";
              });
      check();
      if (!waiters.isEmpty()) {
        // The remaining voters receive the change shortly after it is committed, so check again
        // soon.
        var _ = timer.schedule(this::check, RECHECK_DELAY.toMillis(), TimeUnit.MILLISECONDS);
      }
    } else {
      warnOnce(
          step.memberId, step.kind.name().toLowerCase(Locale.ROOT) + ": " + thrown.getMessage());
    }
  }

  private void warnOnce(long memberId, String error) {
    if (!error.equals(loggedErrors.put(memberId, error))) {
      log.atWarn()
          .addKeyValue("member", Long.toHexString(memberId))
          .addKeyValue("error", error)
          .log("a change of the members is not complete yet; it is tried again");
    }
  }

  /**
   * Returns the configuration changes that can be made right now. Removals come first, because
   * other changes may depend on them. If there is only one voter, it isn't removed until another
   * member has become a voter.
   */
  private List<Step> steps() {
    MemberList memberList = membership.view();
    Map<Long, Peer> peers = peers();
    List<Step> steps = new ArrayList<>();
    boolean voterStays =
        peers.values().stream()
            .anyMatch(peer ->
                peer.role() == Peer.Role.VOTER && !memberList.removed().contains(peer.id()));
    for (Peer peer : peers.values()) {
      boolean dispensable = voterStays || peer.role() == Peer.Role.LEARNER;
      if (dispensable && memberList.removed().contains(peer.id())) {
        steps.add(new Step(peer.id(), Kind.REMOVE, () -> raft.remove(peer.id())));
      }
    }
    if (steps.isEmpty()) {
      for (Member member : memberList.members()) {
        Step step = step(member, peers.get(member.getId()));
        if (step != null) {
          steps.add(step);
        }
      }
    }
    return steps;
  }

  private @Nullable Step step(Member member, @Nullable Peer peer) {
    long id = member.getId();
    List<String> addresses = addresses(member);
    if (addresses.isEmpty()) {
      warnOnce(id, "none of its peer URLs has a host and a port, or a socket");
      return null;
    }
    if (peer == null) {
      return new Step(id, Kind.ADD, () -> raft.addLearner(id, addresses.getFirst()));
    }
    if (!addresses.contains(peer.address())) {
      return new Step(id, Kind.MOVE, () -> raft.changeAddress(id, addresses.getFirst()));
    }
    if (member.getLearner() || peer.role() == Peer.Role.VOTER || !upToDate(id)) {
      return null;
    }
    if (!requiredForPromotion(id).stream().allMatch(other -> other == self || upToDate(other))) {
      warnOnce(
          id, "it will become a voter once all voters are running or the lost ones are removed");
      return null;
    }
    return new Step(id, Kind.PROMOTE, () -> promote(id));
  }

  /**
   * Promotes a learner if all required members respond to a probe. The probe is needed because a
   * member that has just exited still appears to be up to date.
   */
  private CompletableFuture<Void> promote(long id) {
    return raft.allRespond(requiredForPromotion(id))
        .thenCompose(all ->
            all
                ? raft.promote(id)
                : CompletableFuture.failedFuture(
                    new RaftException.ChangeRejected("a voter isn't responding")));
  }

  private static List<String> addresses(Member member) {
    return member.getPeerUrlsList().stream()
        .map(PeerUrls::address)
        .filter(Objects::nonNull)
        .toList();
  }

  private boolean upToDate(long id) {
    long last = raft.status().lastIndex();
    return raft.progress().stream().anyMatch(progress -> upToDate(progress, id, last));
  }

  private boolean upToDate(PeerProgress progress, long id, long last) {
    return progress.peerId() == id
        && progress.sinceContact().compareTo(election) <= 0
        && progress.matchIndex() >= 0
        && progress.matchIndex() + BEHIND_MAX >= last;
  }

  void start(BiConsumer<Duration, Runnable> every) {
    membership.whenChanged(this::wake);
    every.accept(PERIOD, this::check);
    wake();
  }
}
