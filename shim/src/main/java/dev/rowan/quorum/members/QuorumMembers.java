package dev.rowan.quorum.members;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.Head;
import dev.rowan.net.grpc.CallGate;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.quorum.forward.Carrier;
import dev.rowan.raft.RaftMember;
import dev.rowan.store.model.Leadership;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The members of a quorum: the list, which is a part of the replicated state ({@link Membership}),
 * and the parts that change it. The leader checks each change and appends it to the log. Raft's own
 * set of members then follows the list ({@link Reconciliation}). Any thread; never waits.
 */
public final class QuorumMembers {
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
  private volatile Learning learning;

  /** Whether this member is a learner, according to the list that was read last. */
  private record Learning(MemberList memberList, boolean learner) {}

  /**
   * This member, and the limits of changes.
   *
   * @param clientUrls where clients reach this member; may change, so it is called periodically
   * @param head of this member's store
   * @param strict --strict-reconfig-check
   * @param learnersMax --max-learners
   * @param election the election timeout
   * @param requestTimeout longest time of a client's call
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
   * Connects the parts.
   *
   * @param leaders the listener with which the member was opened
   * @param carrier calls {@link #decide} at another member
   * @param timer a thread that never waits
   */
  public QuorumMembers(
      Options options,
      RaftMember raft,
      Membership membership,
      LeaderTracker leaders,
      Carrier carrier,
      ScheduledExecutorService timer) {
    this.options = options;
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
                () -> ReconfigurationCheck.Seen.by(raft),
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
    learning = new Learning(membership.view(), membership.view().learner(self));
    learnerRejection = new LearnerRejection(this::learner);
    leaderRequirement = CallGate.requiringLeader(() -> leaders.known().somebody());
  }

  /** Every call needs this, so the list is searched only after it has changed. */
  // Comparing two lists would cost more than searching an equal one again.
  @SuppressWarnings("ReferenceEquality")
  private boolean learner() {
    MemberList now = membership.view();
    Learning known = learning;
    if (known.memberList != now) {
      known = new Learning(now, now.learner(options.memberId()));
      learning = known;
    }
    return known.learner;
  }

  /**
   * Starts the periodic work. This member publishes its URLs. While it leads, it also reconciles
   * Raft's set of members with the list.
   *
   * @param every runs a task periodically on the timer thread, even after the task threw
   */
  public void start(BiConsumer<Duration, Runnable> every) {
    announcer.start(every);
    reconciliation.start(every);
    every.accept(options.election(), leaderRequirement::check);
  }

  /** Completed once the other members count this one as started. */
  public CompletableFuture<Void> published() {
    return announcer.published();
  }

  /** The leader, for Status, the metrics and the HTTP pages. */
  public Leadership leadership() {
    return leadership;
  }

  /** For how long this member has had no leader; zero while it has one. */
  public Duration leaderless() {
    LeaderTracker.Known known = leaders.known();
    return Duration.ofNanos(known.somebody() ? 0 : System.nanoTime() - known.sinceNanos());
  }

  /** This member's ids for response headers, with Raft's term. */
  public Identity identity(long clusterId) {
    return Identity.of(clusterId, options.memberId(), leaders::term);
  }

  /**
   * The Cluster service.
   *
   * @param gate runs a linearizable read
   */
  public BindableService clusterService(Identity identity, Consumer<LinearizableRead> gate) {
    return new QuorumClusterService(identity, membership, requests, gate, options.learnersMax());
  }

  /** Adds the rejections of a quorum's member to a service (C-7, C-8). */
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    return ServerInterceptors.interceptForward(service, learnerRejection, leaderRequirement);
  }

  /**
   * Executes a change that another member forwarded.
   *
   * @param change the bytes of a {@code MemberChange}
   * @return the bytes of a {@code MemberAnswer}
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
