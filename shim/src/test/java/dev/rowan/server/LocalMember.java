package dev.rowan.server;

import dev.rowan.api.http.StartPages;
import dev.rowan.backup.continuous.BackupConfig;
import dev.rowan.backup.continuous.BackupErrors;
import dev.rowan.backup.continuous.Backups;
import dev.rowan.quorum.QuorumConfig;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.MemoryBudget;
import dev.rowan.telemetry.metrics.HealthMetrics;
import io.grpc.Channel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A whole member of a quorum in this process: its start, store, services and backup, without a
 * port.
 */
public final class LocalMember implements AutoCloseable {
  private final LocalStore local;
  private final @Nullable Backups backups;

  /**
   * Starts a member, and returns once it has found a leader.
   *
   * @param quorum replaces the settings that the flags have given
   * @param ended receives the reason for which the process would exit
   */
  public LocalMember(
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
    Host host = Host.of(MemoryBudget.ofHeap(), ended);
    var registry = host.metrics().registry();
    var pages = new StartPages(new HealthMetrics(registry), registry, Runnable::run);
    Store store = mode.open(new Opening(config, host, pages, stopAsked));
    local = LocalStore.serve(store, mode, config, host);
    BackupConfig backup = config.backup();
    backups =
        backup == null
            ? null
            : Backups.start(store, config.endpoint(), mode.isForced(), backup, host);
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

  /** Stops like a crash: the leadership isn't transferred, and the backup gets no last upload. */
  @Override
  public void close() {
    local.close();
    if (backups != null) {
      backups.close();
    }
  }
}
