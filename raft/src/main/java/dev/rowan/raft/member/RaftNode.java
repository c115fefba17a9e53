package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.raft.LeadershipListener;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.RaftStatus;
import dev.rowan.raft.StopReason;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.files.ExistingLog;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.files.RaftDirectory;
import dev.rowan.raft.files.SnapshotDirectory;
import dev.rowan.raft.files.SnapshotFiles;
import dev.rowan.raft.ratis.Members;
import dev.rowan.raft.ratis.ProposalAppender;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.ratis.Votes;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerServer;
import dev.rowan.raft.transport.PeerThreads;
import dev.rowan.support.CloseStack;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running Raft member. This class opens the member's components, runs their periodic tasks, and
 * closes them. Thread-safe.
 */
final class RaftNode implements RaftMember, Ratis.Events {
  private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

  /** The space allowed in a message for everything other than its entries. */
  static final int FRAME_OVERHEAD_BYTES = 1 << 20;

  private final RaftConfig config;
  private final CloseStack parts;
  private final PeerThreads threads;
  private final RaftMetrics measures;
  private final PeerLinks links;
  private final PeerServer server;
  private final SnapshotFiles snapshots;
  private final LeadershipListener listener;
  private final Ratis ratis;
  private final Proposals proposals;
  private final LeaderTransfer transfer;
  private final RemovalCheck removal;
  private final LeaderlessWarning leaderless;
  private final MemberService service;
  private final RatisState leadership;
  private final ReadIndex reads;
  private final MemberCalls calls;
  private final MemberChanges changes;
  private final EarlyElection earlyElection;
  private final CompletableFuture<StopReason> stopped = new CompletableFuture<>();

  /** The term and leader that were last reported to the listener. Used by the Raft thread. */
  private long notifiedTerm = -1;

  private long notifiedLeader;

  static RaftNode open(
      RaftConfig config,
      RaftStateMachine machine,
      LeadershipListener listener,
      PeerCalls application)
      throws RaftException {
    CloseStack parts = new CloseStack();
    boolean opened = false;
    try {
      RaftNode node = new RaftNode(config, machine, listener, application, parts);
      node.start();
      opened = true;
      return node;
    } catch (IOException | RuntimeException e) {
      throw new RaftException.NotStarted(config.dir() + ": " + e, e);
    } finally {
      if (!opened) {
        parts.close();
      }
    }
  }

  private RaftNode(
      RaftConfig config,
      RaftStateMachine machine,
      LeadershipListener listener,
      PeerCalls application,
      CloseStack parts)
      throws RaftException, IOException {
    this.config = config;
    this.listener = listener;
    this.parts = parts;
    int frameBytesMax = config.limits().entryBytesMax() + FRAME_OVERHEAD_BYTES;
    measures = new RaftMetrics();
    threads = parts.add(PeerThreads.open());
    links = parts.add(new PeerLinks(config, frameBytesMax, threads, measures));
    server = parts.add(PeerServer.open(config, frameBytesMax, threads, measures, links));
    RaftDirectory directory = new RaftDirectory(config);
    ExistingLog found = directory.prepare(machine);
    SnapshotDirectory snapshotDirectory =
        new SnapshotDirectory(
            config.memberId(), directory.snapshots(), config.limits().pendingBytesMax());
    snapshots = parts.add(new SnapshotFiles(machine, snapshotDirectory, links, threads, measures));
    var around =
        new Ratis.Dependencies(config, directory, threads, links, snapshots, measures, this);
    leadership = new RatisState(config.memberId());
    ratis = parts.add(new Ratis(around, leadership, machine, found));
    ProposalAppender intake = new ProposalAppender(leadership);
    proposals = new Proposals(config, leadership, intake, threads.ratis());
    reads =
        new ReadIndex(
            config, leadership, links, threads, measures, ratis::appliedIndex, this::failed);
    calls = new MemberCalls(config, links);
    changes = new MemberChanges(config, leadership, ratis, links, threads);
    transfer = new LeaderTransfer(config.timing(), leadership, ratis, threads.raft());
    earlyElection = new EarlyElection(config, leadership, ratis, links, threads, measures);
    removal = new RemovalCheck(config, leadership, ratis, links, this::removed);
    leaderless = new LeaderlessWarning(config.timing().election(), leadership, ratis.votes());
    service = new MemberService(around, ratis, leadership, reads, earlyElection, application);
    directory.begun();
  }

  private void start() throws IOException {
    ratis.start();
    long period = config.timing().heartbeat().toMillis();
    var ticking =
        threads.raft().scheduleWithFixedDelay(this::tick, 0, period, TimeUnit.MILLISECONDS);
    new PeerPings(config, leadership, links, measures).start(threads.raft());
    server.serve(service);
    var _ =
        stopped.whenComplete((reason, failure) -> {
          ticking.cancel(false);
          server.reject();
          proposals.close();
          reads.close();
          calls.close();
          // Close Ratis too. Otherwise this member could remain the leader while committing
          // nothing.
          Thread _ = ratis.beginClosing();
        });
  }

  /** Performs the periodic checks. Runs on the Raft thread once per heartbeat interval. */
  private void tick() {
    try {
      if (leadership.alive()) {
        report();
        ratis.tick();
        snapshots.expire();
        removal.check(service.leaderContactNanos());
        earlyElection.check();
        leaderless.check(service.leaderContactNanos());
      } else if (removal.isRemovedInOwnLog()) {
        removed();
      } else {
        failed(
            new IllegalStateException(
                "Ratis closed the member; see the preceding log lines for the reason"));
      }
    } catch (RuntimeException | Error e) {
      failed(e);
    }
  }

  /**
   * Notifies the listener if the term or the leader has changed, and checks the pending proposals.
   * Runs on the Raft thread.
   */
  private void report() {
    long term = leadership.term();
    long leader = leadership.leaderId();
    if ((leader != notifiedLeader || term != notifiedTerm) && term == leadership.term()) {
      notifiedTerm = term;
      notifiedLeader = leader;
      listener.changed(term, leader);
    }
    proposals.check();
  }

  private void removed() {
    stopped.complete(new StopReason.Removed());
  }

  @Override
  public void applied(LogPosition position, @Nullable EntryHeader header) {
    proposals.applied(position, header);
  }

  @Override
  public void installed() {
    proposals.installed();
  }

  @Override
  public void leadershipChanged() {
    if (!stopped.isDone()) {
      threads.raft().execute(this::report);
    }
  }

  @Override
  public void failed(Throwable cause) {
    if (stopped.complete(new StopReason.Failed(cause))) {
      LOG.error("the member cannot continue", cause);
    }
  }

  @Override
  public CompletableFuture<LogPosition> propose(ByteString entry) {
    return proposals.propose(entry);
  }

  @Override
  public CompletableFuture<Long> readIndex() {
    return reads.request();
  }

  @Override
  public CompletableFuture<ByteString> call(long peerId, ByteString request, Duration atMost) {
    return calls.call(peerId, request, atMost);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(long peerId) {
    return transfer.to(peerId);
  }

  @Override
  public CompletableFuture<Void> addLearner(long peerId, String address) {
    return change(MemberChanges.Kind.ADD_LEARNER, peerId, address);
  }

  @Override
  public CompletableFuture<Void> promote(long peerId) {
    return change(MemberChanges.Kind.PROMOTE, peerId, "");
  }

  @Override
  public CompletableFuture<Void> remove(long peerId) {
    return change(MemberChanges.Kind.REMOVE, peerId, "");
  }

  @Override
  public CompletableFuture<Void> changeAddress(long peerId, String address) {
    return change(MemberChanges.Kind.MOVE, peerId, address);
  }

  private CompletableFuture<Void> change(MemberChanges.Kind kind, long peerId, String address) {
    if (!address.isEmpty()) {
      PeerAddress.parse(address);
    }
    return changes.submit(new MemberChanges.Change(kind, peerId, address));
  }

  @Override
  public InetSocketAddress address() {
    return server.address();
  }

  @Override
  public CompletableFuture<StopReason> stopped() {
    return stopped;
  }

  @Override
  public void stepDownWhile(BooleanSupplier stalled) {
    ratis.stepDownWhile(stalled);
  }

  @Override
  public RaftMetrics measures() {
    return measures;
  }

  @Override
  public List<Peer> peers() {
    return leadership.members().peers();
  }

  @Override
  public Set<Long> membersWithLatestConfiguration() {
    Members members = leadership.members();
    if (members.changing() || members.index() > leadership.commitIndex()) {
      return Set.of();
    }
    Set<Long> ids = new HashSet<>(Set.of(config.memberId()));
    progress().stream()
        .filter(other -> other.matchIndex() >= members.index())
        .forEach(other -> ids.add(other.peerId()));
    return ids;
  }

  @Override
  public CompletableFuture<Boolean> allRespond(Set<Long> peerIds) {
    Duration atMost = config.timing().election();
    return CompletableFuture.allOf(
            peerIds.stream()
                .filter(id -> id != config.memberId())
                .map(id -> links.call(id, Frame.PING, Payload.EMPTY, atMost, body -> true))
                .toArray(CompletableFuture<?>[]::new))
        .handle((all, thrown) -> thrown == null);
  }

  @Override
  public RaftStatus status() {
    return new RaftStatus(
        leadership.term(),
        leadership.leaderId(),
        leadership.leads() && !stopped.isDone(),
        leadership.learner(),
        leadership.commitIndex(),
        leadership.last().index(),
        ratis.appliedIndex());
  }

  @Override
  public List<PeerProgress> progress() {
    return ratis.progress();
  }

  @Override
  public void close() {
    stopped.complete(new StopReason.Closed());
    parts.close();
  }

  /**
   * Logs why a member has no leader, with the details that the runbook refers to. Used by the Raft
   * thread.
   */
  private static final class LeaderlessWarning {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderlessWarning.class);

    /**
     * The number of election timeouts before the first warning, and between subsequent warnings.
     */
    private static final int FIRST_WARNING_TIMEOUTS = 6;

    private static final int REPEAT_WARNING_TIMEOUTS = 30;

    private final RatisState leadership;
    private final Votes votes;
    private final long electionNanos;
    private long dueNanos;

    LeaderlessWarning(Duration election, RatisState leadership, Votes votes) {
      this.leadership = leadership;
      this.votes = votes;
      electionNanos = election.toNanos();
      dueNanos = System.nanoTime() + FIRST_WARNING_TIMEOUTS * electionNanos;
    }

    /**
     * Logs a warning if one is due.
     *
     * @param leaderContactNanos the time at which the last message from a leader arrived
     */
    void check(long leaderContactNanos) {
      long now = System.nanoTime();
      if (leadership.leads() || now - leaderContactNanos < electionNanos) {
        dueNanos = now + FIRST_WARNING_TIMEOUTS * electionNanos;
        var _ = votes.takeRefusals();
      } else if (now - dueNanos >= 0) {
        dueNanos = now + REPEAT_WARNING_TIMEOUTS * electionNanos;
        LogPosition last = leadership.last();
        long self = leadership.memberId();
        LOG.atWarn()
            .addKeyValue("memberId", Peers.id(self))
            .addKeyValue("lastTerm", last.term())
            .addKeyValue("lastIndex", last.index())
            .addKeyValue(
                "otherVoters",
                leadership.members().otherVoters(self).stream().map(Peers::id).toList())
            .addKeyValue(
                "oldVoters", leadership.members().oldVoters().stream().map(Peers::id).toList())
            .addKeyValue("lostVotes", votes.takeRefusals())
            .log(
                "this member has no leader. Start the members that are down. If a majority is"
                    + " running, see docs/quorum.md#a-majority-runs-without-a-leader");
      }
    }
  }
}
