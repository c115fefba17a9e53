package dev.rowan.raft.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.raftpb.AppendReply;
import dev.rowan.proto.raftpb.AppendRequest;
import dev.rowan.proto.raftpb.ElectReply;
import dev.rowan.proto.raftpb.ElectRequest;
import dev.rowan.proto.raftpb.LogEntry;
import dev.rowan.proto.raftpb.Reply;
import dev.rowan.proto.raftpb.SnapshotReply;
import dev.rowan.proto.raftpb.SnapshotRequest;
import dev.rowan.proto.raftpb.VoteReply;
import dev.rowan.proto.raftpb.VoteRequest;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.RaftConfig;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A member's process, with its disk, its clients and a state machine. */
final class SimulatedMember implements Surroundings.Events, Messenger {
  static final RaftConfig.Timing TIMING =
      new RaftConfig.Timing(Duration.ofMillis(200), Duration.ofMillis(1000), Duration.ofSeconds(7));

  private static final ByteString CLIENT = ByteString.copyFromUtf8("0123456789abcdef");

  /** Entries between two snapshots. */
  private static final int KEPT = 10;

  final long id;
  private final Simulation simulation;
  private final Configuration first;
  private final Map<Long, String> proposed = new HashMap<>();

  /** Steps that wait until the process continues. */
  private final List<Runnable> held = new ArrayList<>();

  private SimulatedDisk disk;
  private @Nullable Raft running;
  private LogPosition position = LogPosition.NONE;
  private long life;
  private boolean frozen;
  private boolean receiving;
  private boolean removed;
  private long dataAt;

  SimulatedMember(Simulation simulation, long id, Configuration first) {
    this.simulation = simulation;
    this.id = id;
    this.first = first;
    disk = new SimulatedDisk(simulation, this, first);
  }

  /** Gives a member that hasn't run yet the state of a snapshot. See {@code SeededMember}. */
  void restore() {
    disk.state(new LogPosition(0, 0));
  }

  /** Ends the process, and replaces the disk with an empty one. */
  void loseDisk() {
    stop();
    disk = new SimulatedDisk(simulation, this, first);
  }

  /** Who has the data that this member waits for; 0 until it waits. */
  long dataAt() {
    return dataAt;
  }

  boolean runs() {
    return running != null;
  }

  Raft raft() {
    return Objects.requireNonNull(running);
  }

  boolean leads() {
    return runs() && raft().view().leads();
  }

  /** Runs steps of the present process: later while it is frozen, and none once it has ended. */
  Executor process() {
    long started = life;
    return step -> {
      if (runs() && life == started) {
        if (frozen) {
          held.add(step);
        } else {
          step.run();
        }
      }
    };
  }

  void later(long afterMicros, Runnable step) {
    Executor process = process();
    simulation.later(afterMicros, () -> process.execute(step));
  }

  /** Starts the process, unless it runs or the quorum has removed the member. */
  void start() {
    if (runs() || removed) {
      return;
    }
    Raft.Start start = disk.start();
    position = start.applied();
    RaftConfig config =
        new RaftConfig(
            1,
            id,
            Path.of("unused"),
            InetSocketAddress.createUnresolved("unused", 0),
            List.of(),
            RaftConfig.Start.JOIN,
            TIMING,
            new RaftConfig.Limits(simulation.messageBytesMax(), 1_000, 1 << 20, 10_000, 5_000, 500),
            null);
    running =
        new Raft(
            new Surroundings(config, disk, this, simulation::nanoTime, simulation.random(), this),
            start);
    tick();
  }

  private void tick() {
    later(
        TIMING.heartbeat().toNanos() / 1_000,
        () -> {
          raft().tick();
          tick();
        });
  }

  /**
   * Kills the process, or cuts the machine's power. Only then the state loses what isn't synced.
   */
  void stop() {
    if (runs()) {
      if (simulation.random().nextBoolean()) {
        disk.state(position);
      }
      running = null;
      life++;
      disk.crash();
      proposed.clear();
      held.clear();
      frozen = false;
      receiving = false;
    }
  }

  /** The disk takes so long for what comes next. */
  void stall(Duration time) {
    disk.stall(time);
  }

  /** Suspends the process, as a debugger or a hypervisor does. */
  void freeze() {
    frozen = runs();
  }

  void thaw() {
    frozen = false;
    List<Runnable> steps = List.copyOf(held);
    held.clear();
    Executor process = process();
    steps.forEach(process::execute);
  }

  /** Stands for election without asking before, as if a majority had lost the leader. */
  void stand() {
    if (runs() && !leads() && raft().view().members().voter(id)) {
      process().execute(() -> raft().stand());
    }
  }

  /** A client proposes an entry, which only a leader takes. */
  void propose() {
    if (leads()) {
      process()
          .execute(() -> {
            String proposal = simulation.history().nextProposal();
            LogPosition at = raft().propose(ByteString.copyFromUtf8(proposal), CLIENT);
            if (at != null) {
              proposed.put(at.index(), proposal);
              assertThat(raft().view().last()).isEqualTo(at);
            }
          });
    }
  }

  /** A client reads. The answer must cover what was acknowledged before. */
  void read() {
    long known = simulation.history().lastAcknowledged();
    process()
        .execute(() -> {
          long leader = raft().view().leaderId();
          if (leader == 0) {
            return;
          }
          var reader = new ReadRound.Reader(id, raft().view().term());
          CompletableFuture<Long> index =
              leader == id
                  ? readIndex(ReadRound.Reader.UNKNOWN)
                  : simulation.network().call(this, leader, false, to -> to.readIndex(reader));
          var _ =
              index
                  .thenAccept(found -> simulation.history().read(found, known))
                  .exceptionally(thrown -> {
                    if (thrown.getCause() instanceof AssertionError stale) {
                      simulation.failed(stale);
                    }
                    return null;
                  });
        });
  }

  private CompletableFuture<Long> readIndex(ReadRound.Reader reader) {
    RaftView view = raft().view();
    if (!view.leads() || position.index() < view.leadsFrom()) {
      return CompletableFuture.failedFuture(new IllegalStateException("no leader"));
    }
    return ReadRound.index(
        id,
        view,
        reader,
        other ->
            simulation
                .network()
                .call(
                    this,
                    other,
                    false,
                    to ->
                        CompletableFuture.completedFuture(
                            ReadRound.confirm(to.raft().view(), id, view.term()))));
  }

  @Override
  public void committed() {
    later(0, this::apply);
  }

  private void apply() {
    while (position.index() < raft().applicable()) {
      for (LogEntry entry : raft().applicable(position.index() + 1, 1_000)) {
        assertThat(entry.getIndex()).isEqualTo(position.index() + 1);
        simulation.history().applied(id, raft().view().term(), entry);
        position = new LogPosition(entry.getTerm(), entry.getIndex());
        String own = proposed.remove(entry.getIndex());
        if (own != null && entry.getProposal().getData().toStringUtf8().equals(own)) {
          simulation.history().acknowledged(own, position);
        }
      }
    }
    if (position.index() - disk.state().index() > KEPT) {
      disk.state(position);
      disk.purge(position.index() - KEPT / 2);
    }
  }

  @Override
  public void changed() {
    if (leads()) {
      simulation.history().leads(raft().view(), id + " in life " + life);
      simulation.spoke(this);
    }
  }

  @Override
  public void failed(Throwable cause) {
    simulation.failed(cause);
  }

  @Override
  public void dataAwaited(long memberId) {
    dataAt = memberId;
  }

  @Override
  public void removed() {
    removed = true;
    later(0, this::stop);
  }

  @Override
  public void snapshotNeeded(long leaderId, LogEntry members) {
    if (!receiving) {
      receiving = true;
      later(simulation.random().nextInt(500_000), () -> receive(leaderId));
    }
  }

  /** As in a real member, the members are durable before the state is. */
  private void receive(long leaderId) {
    SimulatedMember from = simulation.member(leaderId);
    if (from == null || !from.runs() || from.position.index() <= position.index()) {
      receiving = false;
      return;
    }
    LogPosition at = from.position;
    LogEntry members = from.raft().membersAt(at.index()).toBuilder().setIndex(at.index()).build();
    disk.members(members);
    disk.sync(() -> {
      receiving = false;
      if (at.index() > position.index()) {
        position = at;
        disk.state(position);
        raft().installed(position, members);
      }
    });
  }

  @Override
  public void diskStalls() {}

  @Override
  public CompletableFuture<VoteReply> vote(long peerId, VoteRequest request) {
    return simulation.network().call(this, peerId, false, to -> to.raft().vote(id, request));
  }

  @Override
  public CompletableFuture<AppendReply> append(long peerId, AppendRequest request) {
    boolean large = request.getEntriesCount() > 0 && simulation.random().nextInt(4) == 0;
    return simulation.network().call(this, peerId, large, to -> to.raft().append(id, request));
  }

  @Override
  public CompletableFuture<SnapshotReply> offer(long peerId, SnapshotRequest request) {
    return simulation
        .network()
        .call(
            this,
            peerId,
            false,
            to -> CompletableFuture.completedFuture(to.raft().offer(id, request)));
  }

  @Override
  public CompletableFuture<ElectReply> elect(long peerId, ElectRequest request) {
    return simulation
        .network()
        .call(
            this,
            peerId,
            false,
            to ->
                CompletableFuture.completedFuture(
                    ElectReply.newBuilder()
                        .setReply(Reply.newBuilder().setSuccess(to.raft().elect(request)))
                        .build()));
  }
}
