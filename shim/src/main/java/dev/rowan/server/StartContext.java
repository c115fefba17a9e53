package dev.rowan.server;

import dev.rowan.api.http.StartPages;
import dev.rowan.api.http.StartPages.Stage;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.start.LastServedWriter;
import dev.rowan.server.start.Startup;
import dev.rowan.store.Cluster;
import dev.rowan.store.LostWrites;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import dev.rowan.support.CloseStack;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The context that a {@link Mode} needs during server startup.
 *
 * @param pages the HTTP pages that show what startup is waiting for
 * @param stopRequested completed when the process is asked to stop
 */
record StartContext(
    ServerConfig config, Host host, StartPages pages, CompletableFuture<Void> stopRequested) {
  /**
   * Opens and starts the store. Also starts the {@link LastServedWriter} and the mode's background
   * work.
   */
  Store start(Mode mode, CloseStack parts) throws StartException {
    Store store = parts.add(mode.open(this));
    LostWrites lostWrites = store.lostWrites();
    if (lostWrites != null) {
      parts.add(
          new LastServedWriter(
              store, lostWrites, config.endpoint(), Startup.recordFile(config), host.clock()));
    }
    store.start();
    mode.start(parts);
    return store;
  }

  /**
   * @param member the quorum configuration, or null if the server isn't a member of a quorum
   */
  Startup startup(@Nullable QuorumConfig member) {
    return new Startup(config, member, host.memory(), pages, stopRequested);
  }

  /**
   * Loads the store from an open log, and closes the log if loading fails. A shutdown request
   * aborts the load.
   *
   * @return a store that has not been started yet
   */
  Store loadStore(RevisionLog opened, Cluster cluster) throws LogException {
    pages.reached(Stage.LOADING);
    var loading = new CompletableFuture<Void>();
    var _ =
        CompletableFuture.anyOf(stopRequested, loading)
            .thenRun(() -> {
              if (!loading.isDone()) {
                opened.interrupt();
              }
            });
    try {
      return Store.load(opened, config.store(), host, cluster);
    } finally {
      loading.complete(null);
    }
  }
}
