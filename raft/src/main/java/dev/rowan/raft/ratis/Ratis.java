package dev.rowan.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.files.ExistingLog;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.files.RaftDirectory;
import dev.rowan.raft.files.SnapshotFiles;
import dev.rowan.raft.files.VoteStorage;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerThreads;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps Apache Ratis and its adapters. This class starts Ratis, passes it the messages from other
 * members, and closes it.
 */
public final class Ratis implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Ratis.class);

  /**
   * The time limit for closing Ratis, which itself waits up to three seconds for its log thread.
   */
  private static final Duration CLOSE_MAX = Duration.ofSeconds(5);

  private final RatisState leadership;
  private final ScheduledExecutorService thread;
  private final Events events;
  private final RatisInternals internals = new RatisInternals();
  private final Roles roles;
  private final LeaderWatchdog watch;
  private final ElectionTimeout timeout;
  private final Votes votes;
  private final PeerRpc rpc;
  private final LogRetention retention;
  private final EntryApplier applier;
  private final RatisStateMachine stateMachine;
  private final LeaderAppends appends;
  private final SnapshotOffers offers;
  private final AdminClient administration;
  private final LogEvents logEvents;
  private final RaftServer server;

  private final AtomicInteger queued = new AtomicInteger();

  @GuardedBy("this")
  private @Nullable Thread closing;

  /** Receives Ratis' events. Implementations must not block. */
  public interface Events {
    /**
     * Called after an entry was applied or skipped. {@code header} is null for Ratis' internal
     * entries.
     */
    void applied(LogPosition position, @Nullable EntryHeader header);

    /** Called after a snapshot was installed. */
    void installed();

    /** Called when the leader or the term may have changed. */
    void leadershipChanged();

    /** Called when the member can't continue. */
    void failed(Throwable cause);
  }

  /** The member's components that Ratis depends on. */
  public record Dependencies(
      RaftConfig config,
      RaftDirectory directory,
      PeerThreads threads,
      PeerLinks links,
      SnapshotFiles snapshots,
      RaftMetrics measures,
      Events events) {}

  /** Creates Ratis without starting it. */
  public Ratis(
      Dependencies dependencies, RatisState leadership, RaftStateMachine machine, ExistingLog found)
      throws IOException {
    RaftConfig config = dependencies.config;
    LogFiles files = dependencies.directory.files();
    Duration election = config.timing().election();
    this.leadership = leadership;
    thread = dependencies.threads.ratis();
    events = dependencies.events;
    roles = new Roles(leadership, internals);
    watch = new LeaderWatchdog(leadership, config.timing());
    timeout =
        new ElectionTimeout(election, max -> internals.setTimeoutMax(leadership.division(), max));
    votes =
        new Votes(election, timeout, leadership, roles, dependencies.links, files, watch::diskLags);
    rpc = new PeerRpc(config.timing(), leadership, dependencies.links, votes, events::failed);
    retention =
        new LogRetention(
            config.limits(),
            leadership,
            files,
            wanted -> dependencies.snapshots.deletable(wanted, progress()));
    applier =
        new EntryApplier(
            machine, found.applied(), retention, files, dependencies.threads.store(), events);
    stateMachine = new RatisStateMachine(applier, found, events);
    appends = new LeaderAppends(leadership, applier::applied, events::failed);
    offers =
        new SnapshotOffers(
            leadership,
            appends,
            stateMachine,
            dependencies.snapshots,
            files,
            dependencies.links,
            thread,
            events::failed);
    administration = new AdminClient(config, leadership, thread);
    logEvents = new LogEvents(config, files, dependencies.measures);
    server = build(config, dependencies.directory, found);
    leadership.attach(server.getDivision(Peers.group(config.clusterId())));
  }

  private RaftServer build(RaftConfig config, RaftDirectory directory, ExistingLog found)
      throws IOException {
    // A joining member starts as a learner, because Ratis would shut down a voter that has no
    // quorum.
    RaftPeer joining =
        RaftPeer.newBuilder()
            .setId(Peers.id(config.memberId()))
            .setStartupRole(RaftPeerRole.LISTENER)
            .build();
    List<RaftPeer> first =
        config.start() == RaftConfig.Start.JOIN
            ? List.of(joining)
            : config.peers().stream().map(peer -> Peers.of(peer, 0)).toList();
    Parameters parameters = new Parameters();
    parameters.put(PeerRpcType.FACTORY, rpc, PeerRpc.class);
    return RaftServer.newBuilder()
        .setServerId(Peers.id(config.memberId()))
        .setGroup(RaftGroup.valueOf(Peers.group(config.clusterId()), first))
        .setOption(RaftStorage.StartupOption.RECOVER)
        .setStateMachine(stateMachine)
        .setProperties(RatisProperties.of(config, directory, found))
        .setParameters(parameters)
        .build();
  }

  public void start() throws IOException {
    server.start();
    RaftServer.Division member = leadership.division();
    synchronized (member) {
      internals.setStorage(member, new VoteStorage(member.getRaftStorage(), events::failed));
    }
    roles.start();
    // Delete old entries at startup, because a process that restarts often may never run long
    // enough to delete them.
    retention.deleteThrough(applier.persisted().index());
  }

  public void stepDownWhile(BooleanSupplier stalled) {
    watch.setProposerStalls(stalled);
  }

  /** Runs the periodic work. Called by the Raft thread once per heartbeat interval. */
  public void tick() {
    rpc.updateAddresses();
    votes.warnIfAwaitingData();
    if (leadership.leaderId() != 0) {
      timeout.leaderKnown();
    }
    if (watch.shouldStepDown(progress(), applier.applied().index())) {
      administration.stepDown();
    }
    if (offers.hasPendingSnapshot()) {
      queue(offers::discardIfObsolete);
    }
    if (roles.outdated()) {
      queue(roles::update);
    }
    if (!rpc.staged().isEmpty()) {
      queue(this::endStaging);
    }
  }

  /**
   * Adds new learners immediately. Ratis would otherwise wait until they have caught up, and refuse
   * all other membership changes until then.
   */
  private void endStaging() {
    synchronized (leadership.division()) {
      List<FollowerInfo> staged = rpc.staged();
      if (!staged.isEmpty()) {
        internals.endStaging(leadership.division(), staged);
      }
    }
  }

  /** Handles a Ratis message from another member. Called by the Raft thread. */
  public CompletableFuture<Payload> handleMessage(byte kind, long from, ByteBuf body) {
    return switch (kind) {
      case Frame.APPEND -> append(Payload.parse(body, AppendEntriesRequestProto.parser()));
      case Frame.VOTE -> {
        RequestVoteRequestProto request = Payload.parse(body, RequestVoteRequestProto.parser());
        yield callQueued(() -> vote(from, request)).thenApply(Payload::of);
      }
      case Frame.SNAPSHOT_NOTICE -> {
        var offer = Payload.parse(body, InstallSnapshotRequestProto.parser());
        abandonElectionFor(offer.getLeaderTerm());
        yield callQueued(() -> offers.handleOffer(from, offer)).thenApply(Payload::of);
      }
      case Frame.ELECT -> {
        var request = Payload.parse(body, StartLeaderElectionRequestProto.parser());
        yield callQueued(() -> elect(request)).thenApply(Payload::of);
      }
      default -> throw new IllegalArgumentException("not a Ratis message: " + kind);
    };
  }

  /**
   * Handles a vote request. Ratis starts its election timer on every vote, so this method stops it
   * again if this member isn't a voter.
   */
  private RequestVoteReplyProto vote(long candidate, RequestVoteRequestProto request)
      throws IOException {
    RequestVoteReplyProto reply = votes.handleVoteRequest(candidate, request);
    roles.update();
    return reply;
  }

  private CompletableFuture<Payload> append(AppendEntriesRequestProto request) {
    // A follower can append on this thread, because an append in its current term never blocks.
    if (queued.get() == 0
        && leadership.division().getInfo().isFollower()
        && request.getLeaderTerm() == leadership.term()) {
      return appendNow(request);
    }
    abandonElectionFor(request.getLeaderTerm());
    return CompletableFuture.completedFuture(request)
        .thenComposeAsync(this::appendNow, this::queue);
  }

  /**
   * Runs a task on the thread that is allowed to block. Later appends are queued behind the task.
   */
  private void queue(Runnable task) {
    queued.incrementAndGet();
    thread.execute(() -> {
      try {
        task.run();
      } finally {
        queued.decrementAndGet();
      }
    });
  }

  private CompletableFuture<Payload> appendNow(AppendEntriesRequestProto request) {
    try {
      return appends.append(request).thenApply(Payload::of);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void abandonElectionFor(long leaderTerm) {
    if (leaderTerm >= leadership.term()) {
      votes.abandonElection();
    }
  }

  private StartLeaderElectionReplyProto elect(StartLeaderElectionRequestProto request)
      throws IOException {
    if (!votes.mayCampaign()) {
      throw new PeerError(
          PeerError.Code.REFUSED, "this member is not a voter, or its disk is not responding");
    }
    return ((RaftServerProtocol) leadership.division()).startLeaderElection(request);
  }

  private <T> CompletableFuture<T> callQueued(CheckedSupplier<T, IOException> call) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return call.get();
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        this::queue);
  }

  public Votes votes() {
    return votes;
  }

  public AdminClient administration() {
    return administration;
  }

  /** Returns the index of the last entry that the state machine has applied. */
  public long appliedIndex() {
    return applier.applied().index();
  }

  /**
   * Returns the membership entry that is in effect at a committed index, or null if no membership
   * is known.
   */
  public @Nullable LogEntryProto membersAt(long index) {
    return stateMachine.membersAt(index);
  }

  /**
   * Returns the progress of the other members. The list is empty unless this member is the leader.
   */
  public List<PeerProgress> progress() {
    return rpc.progress();
  }

  /** Starts closing Ratis in the background, and returns the thread that closes it. */
  public synchronized Thread beginClosing() {
    if (closing == null) {
      closing = PeerThreads.closing().start(this::closeNow);
    }
    return closing;
  }

  private void closeNow() {
    applier.close();
    votes.abandonElection();
    try (logEvents) {
      server.close();
    } catch (IOException e) {
      LOG.warn("Raft's log was not closed properly", e);
    }
  }

  /**
   * Closes Ratis, but waits only for a limited time, because Ratis hangs if it evicts entries from
   * its cache while closing.
   */
  @Override
  public void close() {
    applier.close();
    try {
      if (!beginClosing().join(CLOSE_MAX)) {
        LOG.warn(
            "timed out closing Raft's log; its directory stays locked until the process exits");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
