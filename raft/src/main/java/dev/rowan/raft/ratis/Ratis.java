package dev.rowan.raft.ratis;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMeasures;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.files.FoundLog;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.files.RaftFolder;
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

/** Apache Ratis with its adapters: starts it, passes it other members' messages, and closes it. */
public final class Ratis implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Ratis.class);

  /** Ratis waits three seconds for its log's thread. */
  private static final Duration CLOSE_MAX = Duration.ofSeconds(5);

  private final Leadership leadership;
  private final ScheduledExecutorService thread;
  private final Events events;
  private final Internals internals = new Internals();
  private final Roles roles;
  private final LeaderWatch watch;
  private final ElectionTimeout timeout;
  private final Votes votes;
  private final PeerRpc rpc;
  private final LogRetention retention;
  private final Applier applier;
  private final RatisStateMachine stateMachine;
  private final LeaderAppends appends;
  private final SnapshotOffers offers;
  private final Administration administration;
  private final LogEvents logEvents;
  private final RaftServer server;

  private final AtomicInteger queued = new AtomicInteger();

  /** Guarded by this object. */
  private @Nullable Thread closing;

  /** Receives Ratis' events. No method may wait. */
  public interface Events {
    /** An entry was applied or skipped. {@code header} is null for Ratis' own entries. */
    void applied(LogPosition position, @Nullable EntryHeader header);

    /** A snapshot was installed. */
    void installed();

    /** The leader or the term may have changed. */
    void leadershipChanged();

    /** The member can't continue. */
    void failed(Throwable cause);
  }

  /** The parts of the member that Ratis needs. */
  public record Surroundings(
      RaftConfig config,
      RaftFolder folder,
      PeerThreads threads,
      PeerLinks links,
      SnapshotFiles snapshots,
      RaftMeasures measures,
      Events events) {}

  /** Creates Ratis without starting it. */
  public Ratis(Surroundings around, Leadership leadership, RaftStateMachine machine, FoundLog found)
      throws IOException {
    RaftConfig config = around.config;
    LogFiles files = around.folder.files();
    Duration election = config.timing().election();
    this.leadership = leadership;
    thread = around.threads.ratis();
    events = around.events;
    roles = new Roles(leadership, internals);
    watch = new LeaderWatch(leadership, config.timing());
    timeout =
        new ElectionTimeout(election, max -> internals.setTimeoutMax(leadership.division(), max));
    votes = new Votes(election, timeout, leadership, roles, around.links, files, watch::diskLags);
    rpc = new PeerRpc(config.timing(), leadership, around.links, votes, events::failed);
    retention =
        new LogRetention(
            config.limits(),
            leadership,
            files,
            wanted -> around.snapshots.deletable(wanted, progress()));
    applier =
        new Applier(machine, found.applied(), retention, files, around.threads.store(), events);
    stateMachine = new RatisStateMachine(applier, found, events);
    appends = new LeaderAppends(leadership, applier::applied, events::failed);
    offers =
        new SnapshotOffers(
            leadership,
            appends,
            stateMachine,
            around.snapshots,
            files,
            around.links,
            thread,
            events::failed);
    administration = new Administration(config, leadership, thread);
    logEvents = new LogEvents(config, files, around.measures);
    server = build(config, around.folder, found);
    leadership.attach(server.getDivision(Peers.group(config.clusterId())));
  }

  private RaftServer build(RaftConfig config, RaftFolder folder, FoundLog found)
      throws IOException {
    // A member that joins begins as a learner. A voter without a quorum would close itself.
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
        .setProperties(RatisProperties.of(config, folder, found))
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
    // The log may have grown over several short runs.
    retention.deleteThrough(applier.persisted().index());
  }

  public void stepDownWhile(BooleanSupplier stalled) {
    watch.setProposerStalls(stalled);
  }

  /** Runs the periodic work. Called by the Raft thread, once a heartbeat. */
  public void tick() {
    rpc.updateAddresses();
    votes.warnIfAwaitingData();
    if (leadership.leaderId() != 0) {
      timeout.leaderKnown();
    }
    if (watch.shouldStepDown(progress(), applier.applied().index())) {
      administration.stepDown();
    }
    if (offers.waiting()) {
      queue(offers::discardIfNeedless);
    }
    if (roles.outdated()) {
      queue(roles::update);
    }
    if (!rpc.staged().isEmpty()) {
      queue(this::endStaging);
    }
  }

  /**
   * Adds new learners at once. Ratis would wait until they have caught up, and refuse all other
   * changes meanwhile.
   */
  private void endStaging() {
    synchronized (leadership.division()) {
      List<FollowerInfo> staged = rpc.staged();
      if (!staged.isEmpty()) {
        internals.endStaging(leadership.division(), staged);
      }
    }
  }

  /** Answers one of Ratis' messages from another member. Called by the Raft thread. */
  public CompletableFuture<Payload> answer(byte kind, long from, ByteBuf body) {
    return switch (kind) {
      case Frame.APPEND -> append(Payload.parse(body, AppendEntriesRequestProto.parser()));
      case Frame.VOTE -> {
        RequestVoteRequestProto request = Payload.parse(body, RequestVoteRequestProto.parser());
        yield later(() -> vote(from, request)).thenApply(Payload::of);
      }
      case Frame.SNAPSHOT_NOTICE -> {
        var offer = Payload.parse(body, InstallSnapshotRequestProto.parser());
        abandonElectionFor(offer.getLeaderTerm());
        yield later(() -> offers.answer(from, offer)).thenApply(Payload::of);
      }
      case Frame.ELECT -> {
        var request = Payload.parse(body, StartLeaderElectionRequestProto.parser());
        yield later(() -> elect(request)).thenApply(Payload::of);
      }
      default -> throw new IllegalArgumentException("no message of Ratis: " + kind);
    };
  }

  /** Ratis starts the election timer with each vote. */
  private RequestVoteReplyProto vote(long candidate, RequestVoteRequestProto request)
      throws IOException {
    RequestVoteReplyProto reply = votes.answer(candidate, request);
    roles.update();
    return reply;
  }

  private CompletableFuture<Payload> append(AppendEntriesRequestProto request) {
    // In the same term, a follower's append waits for nothing.
    if (queued.get() == 0
        && leadership.division().getInfo().isFollower()
        && request.getLeaderTerm() == leadership.term()) {
      return appendNow(request);
    }
    abandonElectionFor(request.getLeaderTerm());
    return CompletableFuture.completedFuture(request)
        .thenComposeAsync(this::appendNow, this::queue);
  }

  /** Runs a task on the thread that may wait. Appends don't overtake it. */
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
    if (!votes.mayStand()) {
      throw new PeerError(
          PeerError.Code.REFUSED, "this member has no vote, or its disk doesn't answer");
    }
    return ((RaftServerProtocol) leadership.division()).startLeaderElection(request);
  }

  private <T> CompletableFuture<T> later(CheckedSupplier<T, IOException> call) {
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

  public Administration administration() {
    return administration;
  }

  /** The last entry that the state machine has applied. */
  public long appliedIndex() {
    return applier.applied().index();
  }

  /** The entry with the members at a committed one; null if none are known. */
  public @Nullable LogEntryProto membersAt(long index) {
    return stateMachine.membersAt(index);
  }

  /** The progress of the other members; empty unless this one leads. */
  public List<PeerProgress> progress() {
    return rpc.progress();
  }

  /** Begins to close Ratis, and returns the thread that does it. */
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
   * Ratis hangs if it evicts entries from its cache while it closes. This method then gives up
   * waiting.
   */
  @Override
  public void close() {
    applier.close();
    try {
      if (!beginClosing().join(CLOSE_MAX)) {
        LOG.warn("Raft's log doesn't close; its directory stays locked until the process ends");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
