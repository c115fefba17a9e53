package dev.rowan.server;

import dev.rowan.api.http.StartPages;
import dev.rowan.api.http.StartPages.Stage;
import dev.rowan.backup.transfer.NewerSource;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Cluster;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.FollowRows;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The start of a server, as its {@link Mode} sees it.
 *
 * @param pages show what the start waits for
 * @param stopAsked completed when the process is to stop
 */
record Opening(
    ServerConfig config, Host host, StartPages pages, CompletableFuture<Void> stopAsked) {
  /**
   * Reads an open log, and closes it if that fails. A request to stop aborts the read.
   *
   * @param folders hold parts of the store besides its database
   * @return a store that is not started yet
   * @throws StartException if the store is an old copy of an etcd's or a kine's data
   */
  Store read(RevisionLog opened, Cluster cluster, List<Path> folders)
      throws LogException, StartException {
    pages.reached(Stage.LOADING);
    var loading = new CompletableFuture<Void>();
    var _ =
        CompletableFuture.anyOf(stopAsked, loading)
            .thenRun(() -> {
              if (!loading.isDone()) {
                opened.interrupt();
              }
            });
    Store store;
    try {
      store = Store.load(opened, config.store(), host, cluster);
    } finally {
      loading.complete(null);
    }
    try {
      if (config.follow() == null) {
        checkOwner(store, opened);
      }
      if (!config.isOn(Flag.IGNORE_NEWER_SOURCE)) {
        if (!config.isOn(Flag.BEGIN_EMPTY)) {
          NewerSource.checkNotRestored(store.origin(), config.endpoint(), folders);
        }
        NewerSource.check(
            store.origin(), store.head(), config.endpoint(), config.kine().endpoint(), folders);
      }
      return store;
    } catch (LogException | StartException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  private void checkOwner(Store store, RevisionLog opened) throws LogException, StartException {
    if (!FollowRows.owns(store.replica().ownership())) {
      throw new StartException(
          config.endpoint()
              + " follows another store, or is frozen. Start Rowan with --follow. Only rowan switch"
              + " makes it the owner");
    }
    // A first copy or a switch may have ended halfway.
    opened.markFollower(false);
  }
}
