package dev.rowan.features.quorum;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.harness.PeerProxy;
import dev.rowan.harness.Ports;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMember;
import dev.rowan.server.LocalServer;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.StoreInternals;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated host that runs a {@link LocalServer}. The other members reach it through a proxy. */
final class SimulatedMember implements AutoCloseable {

  private static final RaftConfig.Timing TIMING =
      new RaftConfig.Timing(Duration.ofMillis(30), Duration.ofMillis(200), Duration.ofMillis(800));

  /** Very small limits, so that a member needs a snapshot after missing only ten writes. */
  private static final RaftConfig.Limits LIMITS =
      new RaftConfig.Limits(1 << 16, 100, 1 << 20, 4, 1, 1 << 10);

  final String name;
  final PeerProxy proxy;
  final Path directory;
  private final List<String> flags;
  private final InetSocketAddress listen = Ports.freeAddress();

  /**
   * The member id, as far as the scenario knows it. A member gets a new id when it is added to the
   * cluster.
   */
  volatile long id;

  private @Nullable Thread process;
  private CompletableFuture<Void> stop = new CompletableFuture<>();
  private volatile @Nullable LocalServer serving;
  private volatile @Nullable Throwable failure;
  private volatile boolean joined;

  /**
   * Creates a member without starting it.
   *
   * @param flags the flags that all members share
   */
  SimulatedMember(String name, Path parent, List<String> flags) throws IOException {
    this.name = name;
    this.flags = flags;
    directory = parent.resolve(name);
    proxy = new PeerProxy(listen);
  }

  String url() {
    return MemberGroup.peerUrl(proxy.address());
  }

  /** Starts the member in the background, unless it is already running. */
  void start(QuorumConfig.Start how, List<SimulatedMember> cluster) {
    if (isRunning()) {
      return;
    }
    List<String> all = new ArrayList<>(flags);
    all.addAll(
        List.of(
            "--name=" + name,
            "--data-dir=" + directory,
            "--heartbeat-interval=" + TIMING.heartbeat().toMillis(),
            "--election-timeout=" + TIMING.election().toMillis(),
            "--listen-peer-urls=" + MemberGroup.peerUrl(listen),
            cluster.stream()
                .map(each -> each.name + "=" + each.url())
                .collect(Collectors.joining(",", "--initial-cluster=", "")),
            switch (how) {
              case NEW, AUTO -> "--initial-cluster-state=new";
              case JOIN -> "--initial-cluster-state=existing";
              case FORCE_NEW -> "--force-new-cluster";
            }));
    CompletableFuture<Void> stopRequested = new CompletableFuture<>();
    stop = stopRequested;
    failure = null;
    process = Thread.ofPlatform().name(name).start(() -> run(all, stopRequested));
  }

  private void run(List<String> all, CompletableFuture<Void> stopRequested) {
    try {
      deleteLock();
      ServerConfig config = ((Invocation.Serve) CommandLine.parse(all, Map.of(), false)).config();
      QuorumConfig quorum =
          LocalServer.withTimingAndLimits(Objects.requireNonNull(config.quorum()), TIMING, LIMITS);
      try (var member =
          LocalServer.member(config, quorum, stopRequested, why -> fail(stopRequested, why))) {
        id = member.store().identity().memberId();
        joined = true;
        serving = member;
        stopRequested.join();
        serving = null;
      }
    } catch (Exception e) {
      fail(stopRequested, e);
    }
  }

  /**
   * Deletes the lock file, because Ratis doesn't release the lock if it hangs during shutdown. A
   * real process would release the lock on exit.
   */
  private void deleteLock() throws IOException {
    Path log = directory.resolve("raft/log");
    if (Files.isDirectory(log)) {
      try (Stream<Path> groups = Files.list(log)) {
        for (Path group : groups.filter(Files::isDirectory).toList()) {
          Files.deleteIfExists(group.resolve("in_use.lock"));
        }
      }
    }
  }

  private void fail(CompletableFuture<Void> stopRequested, Throwable why) {
    if (!stopRequested.isDone()) {
      failure = why;
      stopRequested.complete(null);
    }
  }

  /** Stops the member without transferring leadership. */
  void crash() {
    stop.complete(null);
    if (process != null) {
      Uninterruptibles.joinUninterruptibly(process);
    }
  }

  boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** Returns whether the member has ever served requests. */
  boolean joined() {
    return joined;
  }

  /**
   * Returns the running server, or null if the member hasn't found a leader since it was started.
   */
  @Nullable LocalServer serving() {
    return serving;
  }

  @Nullable QuorumLog log() {
    LocalServer now = serving;
    return now == null ? null : (QuorumLog) StoreInternals.log(now.store());
  }

  boolean leads() {
    QuorumLog log = log();
    return log != null && log.member().status().leader();
  }

  /** Returns the failure that stopped the member, or null if it didn't stop on its own. */
  @Nullable Throwable failure() {
    return failure;
  }

  /** Describes the member's state, for reporting a violated guarantee. */
  String state() {
    LocalServer now = serving;
    if (now == null) {
      return "%s %x%s".formatted(name, id, isRunning() ? " starts" : " is down: " + failure);
    }
    RaftMember member = ((QuorumLog) StoreInternals.log(now.store())).member();
    return "%s %x %s %s %s"
        .formatted(name, id, member.status(), member.peers(), now.backupErrors());
  }

  @Override
  public void close() throws IOException {
    crash();
    proxy.close();
  }

  @Override
  public String toString() {
    return name;
  }
}
