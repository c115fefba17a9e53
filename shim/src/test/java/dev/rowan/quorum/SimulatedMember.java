package dev.rowan.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.harness.Ports;
import dev.rowan.harness.TcpProxy;
import dev.rowan.quorum.members.MemberIds;
import dev.rowan.quorum.members.QuorumMembers;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMember;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A whole member in this JVM, without the client port. The others reach it through a proxy. */
final class SimulatedMember {

  private static final RaftConfig.Timing TIMING =
      new RaftConfig.Timing(Duration.ofMillis(30), Duration.ofMillis(200), Duration.ofMillis(800));

  /** A member that misses ten writes needs a snapshot. */
  private static final RaftConfig.Limits LIMITS =
      new RaftConfig.Limits(1 << 16, 100, 1 << 20, 4, 1, 1 << 10);

  final String name;
  final TcpProxy proxy;

  /** The id of a first member. A member that joins gets another. */
  final long firstId;

  final Path folder;
  private final boolean strict;
  private final InetSocketAddress listen = Ports.freeAddress();

  private @Nullable Thread process;
  private CompletableFuture<Void> stop = new CompletableFuture<>();
  private volatile @Nullable Serving serving;
  private volatile @Nullable Throwable failure;
  private volatile boolean joined;

  /** A member that has found a leader since its start. */
  record Serving(QuorumLog log, QuorumMembers members) {}

  /**
   * @param strict --strict-reconfig-check
   */
  SimulatedMember(String name, Path parent, String token, boolean strict) throws IOException {
    this.strict = strict;
    this.name = name;
    folder = parent.resolve(name);
    proxy = new TcpProxy(listen);
    firstId = MemberIds.first(List.of(url()), token);
  }

  String url() {
    return MemberGroup.place(proxy.address());
  }

  QuorumConfig.Member listed() {
    return new QuorumConfig.Member(firstId, name, List.of(PeerUrl.parse(url())));
  }

  /** Starts the member unless it runs, and returns at once. */
  void start(QuorumConfig.Start how, List<QuorumConfig.Member> cluster) {
    if (runs()) {
      return;
    }
    QuorumConfig config =
        new QuorumConfig(
            name,
            cluster,
            how,
            List.of(PeerUrl.parse(MemberGroup.place(listen))),
            folder.resolve(QuorumConfig.FOLDER),
            TIMING,
            LIMITS,
            strict,
            2,
            null);
    CompletableFuture<Void> asked = new CompletableFuture<>();
    stop = asked;
    failure = null;
    process = Thread.ofPlatform().name(name).start(() -> run(config, asked));
  }

  private void run(QuorumConfig config, CompletableFuture<Void> asked) {
    try {
      serve(Quorum.open(config, folder.resolve("rowan.db"), asked), asked);
    } catch (StartException | LogException | RuntimeException e) {
      if (!asked.isDone()) {
        failure = e;
      }
    }
  }

  private void serve(Quorum quorum, CompletableFuture<Void> asked) {
    var timer = new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());
    try {
      quorum.whenEnded(
          () -> end(asked, new IllegalStateException("it was removed")), e -> end(asked, e));
      QuorumMembers members =
          quorum.members(() -> List.of("http://" + name + ":2379"), TIMING.proposal(), timer);
      members.start((period, task) -> {
        var _ = timer.scheduleWithFixedDelay(task, 0, period.toMillis(), TimeUnit.MILLISECONDS);
      });
      joined = true;
      serving = new Serving(quorum.log(), members);
      asked.join();
    } finally {
      serving = null;
      timer.shutdownNow();
      quorum.log().close();
    }
  }

  private void end(CompletableFuture<Void> asked, Throwable why) {
    if (!asked.isDone()) {
      failure = why;
      asked.complete(null);
    }
  }

  /** Ends the member without a hand-over. */
  void crash() throws InterruptedException {
    stop.complete(null);
    if (process != null) {
      process.join();
    }
  }

  boolean runs() {
    return process != null && process.isAlive();
  }

  /** Whether the member has ever served. */
  boolean joined() {
    return joined;
  }

  @Nullable Serving serving() {
    return serving;
  }

  boolean leads() {
    Serving now = serving;
    return now != null && now.log.member().status().leader();
  }

  /** Why the member ended by itself; null if it didn't. */
  @Nullable Throwable failure() {
    return failure;
  }

  /** The member's state, for the report of a broken promise. */
  String state() {
    Serving now = serving;
    if (now == null) {
      return name + (runs() ? " starts" : " is down: " + failure);
    }
    RaftMember member = now.log.member();
    return name + " " + member.status() + " " + member.peers();
  }

  @Override
  public String toString() {
    return name;
  }
}
