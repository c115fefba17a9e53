package dev.rowan.server;

import dev.rowan.base.memory.MemoryPool;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.features.backup.continuous.BackupConfig;
import dev.rowan.features.backup.continuous.BackupErrors;
import dev.rowan.features.backup.continuous.Backups;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.raft.RaftConfig;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import io.grpc.Channel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A complete in-process server without a network port. It includes the startup logic, the store,
 * the services and the backup.
 */
public final class LocalServer implements AutoCloseable {
  private final LocalStore local;
  private final @Nullable Backups backups;

  private LocalServer(Mode mode, ServerConfig config, Host host, CompletableFuture<Void> stopAsked)
      throws Exception {
    local = LocalStore.open(mode, config, host, stopAsked);
    BackupConfig backup = config.backup();
    backups =
        backup == null
            ? null
            : Backups.start(local.store(), config.endpoint(), mode.isForced(), backup, host);
  }

  /** Starts a single server. */
  public static LocalServer single(List<String> flags, Host host) throws Exception {
    ServerConfig config = ((Invocation.Serve) CommandLine.parse(flags, Map.of(), false)).config();
    return new LocalServer(
        new DatabaseMode(config, List::of), config, host, new CompletableFuture<>());
  }

  /**
   * Starts a member of a quorum, and returns once the member has found a leader.
   *
   * @param quorum overrides the quorum settings from the flags
   * @param ended receives the error that would cause a real process to exit
   */
  public static LocalServer member(
      ServerConfig config,
      QuorumConfig quorum,
      CompletableFuture<Void> stopAsked,
      Consumer<Throwable> ended)
      throws Exception {
    var mode =
        new QuorumMode(
            config,
            quorum,
            () -> List.of("http://" + config.name() + ":2379"),
            () -> ended.accept(new IllegalStateException("it was removed")));
    return new LocalServer(mode, config, Host.of(MemoryPool.ofProcess(), ended), stopAsked);
  }

  /** Returns a copy of the quorum settings with different timeouts and limits. */
  public static QuorumConfig withTimingAndLimits(
      QuorumConfig given, RaftConfig.Timing timing, RaftConfig.Limits limits) {
    return new QuorumConfig(
        given.name(),
        given.members(),
        given.start(),
        given.listen(),
        given.directory(),
        timing,
        limits,
        given.strictReconfig(),
        given.learnersMax(),
        given.tls());
  }

  public Store store() {
    return local.store();
  }

  public Channel channel() {
    return local.local().channel();
  }

  public List<String> backupErrors() {
    return backups == null ? List.of() : BackupErrors.of(backups.status());
  }

  /**
   * Stops the server without transferring leadership. The store closes first, so the backup's final
   * upload fails.
   */
  @Override
  public void close() {
    local.close();
    if (backups != null) {
      backups.close();
    }
  }
}
