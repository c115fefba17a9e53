package dev.rowan.features.quorum.members;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.Head;
import dev.rowan.features.quorum.forward.PeerClient;
import dev.rowan.net.grpc.CallGate;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.raft.RaftMember;
import dev.rowan.store.model.Leadership;
import dev.rowan.store.model.Term;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Manages the members of a quorum. It combines the member list, which is part of the replicated
 * state ({@link Membership}), with the components that change the list. The leader checks each
 * change and appends it to the log, and then updates Raft's own configuration to match ({@link
 * Reconciliation}). Thread-safe and non-blocking.
 */
public final class QuorumMembers {
  private final RaftMember raft;
  private final Membership membership;
  private final LeaderTracker leaders;
  private final Options options;
  private final MemberDecisions decisions;
  private final MemberRequests requests;
  private final Reconciliation reconciliation;
  private final MemberAnnouncer announcer;
  private final Leadership leadership;
  private final LearnerRejection learnerRejection;
  private final CallGate leaderRequirement;
  private volatile LearnerStatus learnerStatus;

  /**
   * Caches whether this member is a learner, together with the member list that the result is based
   * on.
   */
  private record LearnerStatus(MemberList memberList, boolean learner) {}

  /**
   * The settings of this member, and the limits on membership changes.
   *
   * @param clientUrls supplies the URLs at which clients reach this member; called periodically
   *     because they may change
   * @param head supplies the head of this member's store
   * @param strict the value of --strict-reconfig-check
   * @param learnersMax the value of --max-learners
   * @param election the election timeout
   * @param requestTimeout the maximum duration of a client's call
   */
  public record Options(
      long memberId,
      String name,
      Supplier<List<String>> clientUrls,
      Supplier<Head> head,
      boolean strict,
      int learnersMax,
      Duration election,
      Duration requestTimeout) {}

  /**
   * Creates the components and wires them together.
   *
   * @param leaders the listener with which the Raft member was opened
   * @param carrier calls {@link #decide} on another member
   * @param timer runs tasks that must not block
   */
  public QuorumMembers(
      Options options,
      RaftMember raft,
      Membership membership,
      LeaderTracker leaders,
      PeerClient carrier,
      ScheduledExecutorService timer) {
    this.options = options;
    this.raft = raft;
    this.membership = membership;
    this.leaders = leaders;
    long self = options.memberId();
    MemberProposals proposals = new MemberProposals(raft, membership);
    reconciliation = new Reconciliation(raft, membership, proposals, options, timer);
    decisions =
        new MemberDecisions(
            raft,
            membership,
            new ReconfigurationCheck(
                self,
                () -> ReconfigurationCheck.ClusterProgress.by(raft),
                options.election(),
                options.strict()),
            proposals,
            reconciliation,
            timer,
            options.requestTimeout());
    requests = new MemberRequests(leaders, decisions::decide, membership, carrier, timer, options);
    announcer = new MemberAnnouncer(options, membership, requests, timer);
    leadership =
        new QuorumLeadership(
            self,
            raft,
            leaders,
            membership,
            decisions::promotions,
            timer,
            options.requestTimeout());
    learnerStatus = new LearnerStatus(membership.view(), membership.view().learner(self));
    learnerRejection = new LearnerRejection(this::learner);
    leaderRequirement = CallGate.requiringLeader(() -> leaders.known().hasLeader());
  }

  /**
   * Returns whether this member is a learner. Every RPC needs the result, so it is cached until the
   * list changes.
   */
  // The lists are compared by identity, because equals() would cost more than repeating the lookup.
  @SuppressWarnings("ReferenceEquality")
  private boolean learner() {
    MemberList now = membership.view();
    LearnerStatus known = learnerStatus;
    if (known.memberList != now) {
      known = new LearnerStatus(now, now.learner(options.memberId()));
      learnerStatus = known;
    }
    return known.learner;
  }

  /**
   * Starts the periodic tasks. This member publishes its URLs and, while it is the leader,
   * reconciles Raft's configuration with the member list.
   *
   * @param every runs a task periodically on the timer thread, even after the task has thrown an
   *     exception
   */
  public void start(BiConsumer<Duration, Runnable> every) {
    announcer.start(every);
    reconciliation.start(every);
    every.accept(options.election(), leaderRequirement::check);
  }

  /** Returns a future that completes once the other members regard this member as started. */
  public CompletableFuture<Void> published() {
    return announcer.published();
  }

  /** Returns the leadership information for the Status RPC, the metrics and the HTTP pages. */
  public Leadership leadership() {
    return leadership;
  }

  /** Lists the members, after checking which of them respond. Takes at most an election timeout. */
  public CompletableFuture<List<MemberStatus>> probe() {
    long leaderId = leadership.progress().leaderId();
    List<CompletableFuture<MemberStatus>> probes =
        membership.view().members().stream()
            .map(member ->
                responds(member.getId())
                    .thenApply(responds ->
                        MemberStatus.newBuilder()
                            .setId(Long.toHexString(member.getId()))
                            .setName(member.getName())
                            .addAllClientUrls(member.getClientUrlsList())
                            .setLeader(member.getId() == leaderId)
                            .setLearner(member.getLearner())
                            .setUnreachable(!responds)
                            .setJoining(
                                !member.getLearner() && !raft.voters().contains(member.getId()))
                            .build()))
            .toList();
    return CompletableFuture.allOf(probes.toArray(CompletableFuture[]::new))
        .thenApply(_ -> probes.stream().map(CompletableFuture::resultNow).toList());
  }

  private CompletableFuture<Boolean> responds(long memberId) {
    return memberId == options.memberId()
        ? CompletableFuture.completedFuture(true)
        : raft.allRespond(Set.of(memberId)).exceptionally(_ -> false);
  }

  /** Returns how long this member has been without a leader, or zero if it has a leader. */
  public Duration leaderless() {
    LeaderTracker.KnownLeader known = leaders.known();
    return Duration.ofNanos(
        known.hasLeader() ? 0 : leaders.clock().nanoTime() - known.sinceNanos());
  }

  /**
   * Returns the ids and the term for this member's response headers.
   *
   * @param stored the term that the store had before it became a quorum, to which Raft's is added
   */
  public Identity identity(long clusterId, Term stored) {
    return Identity.of(clusterId, options.memberId(), () -> stored.value() + leaders.term());
  }

  /**
   * Creates the Cluster service.
   *
   * @param gate runs a linearizable read
   */
  public BindableService clusterService(Identity identity, Consumer<LinearizableRead> gate) {
    return new QuorumClusterService(identity, membership, requests, gate, options.learnersMax());
  }

  /**
   * Wraps a service so that it rejects the calls that a quorum member must not serve (C-7, C-8).
   */
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    return ServerInterceptors.interceptForward(service, learnerRejection, leaderRequirement);
  }

  /**
   * Executes a membership change that another member forwarded.
   *
   * @param change a serialized {@code MemberChange}
   * @return a serialized {@code MemberAnswer}
   */
  public CompletableFuture<ByteString> decide(ByteString change) {
    try {
      return decisions
          .decide(MemberChange.parseFrom(change))
          .thenApply(answer -> answer.toByteString());
    } catch (InvalidProtocolBufferException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
