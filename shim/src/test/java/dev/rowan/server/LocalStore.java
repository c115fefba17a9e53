package dev.rowan.server;

import dev.rowan.api.access.ForwardedCredentials;
import dev.rowan.api.http.StartPages;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.features.history.RunningHistory;
import dev.rowan.net.grpc.CallTracers;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Store;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.support.CloseStack;
import dev.rowan.telemetry.metrics.HealthMetrics;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** An in-process store and its services, without a network port. */
record LocalStore(Store store, LocalChannel local, CloseStack parts) implements AutoCloseable {
  /** Opens an instance on the given log. */
  static LocalStore open(RevisionLog log, ServerConfig config) throws Exception {
    var mode = new DatabaseMode(config, List::of);
    Host host = SmallStore.host();
    return serve(Store.load(log, config.store(), host, mode.cluster), mode, config, host);
  }

  static LocalStore open(Mode mode, ServerConfig config) throws Exception {
    return open(mode, config, SmallStore.host(), new CompletableFuture<>());
  }

  /** Starts a store the same way that a server does. */
  static LocalStore open(
      Mode mode, ServerConfig config, Host host, CompletableFuture<Void> stopAsked)
      throws Exception {
    var registry = host.metrics().registry();
    var pages = new StartPages(new HealthMetrics(registry), registry, Runnable::run);
    var parts = new CloseStack();
    Store store = new StartContext(config, host, pages, stopAsked).start(mode, parts);
    return new LocalStore(store, channel(store, mode, config, host), parts);
  }

  /** Starts a store that a test has loaded itself. */
  static LocalStore serve(Store store, Mode mode, ServerConfig config, Host host) throws Exception {
    var parts = new CloseStack();
    parts.add(store).start();
    return new LocalStore(store, channel(store, mode, config, host), parts);
  }

  private static LocalChannel channel(Store store, Mode mode, ServerConfig config, Host host)
      throws Exception {
    return LocalChannel.open(
        new Services(
                store,
                RunningHistory.start(store, config.store().history()),
                mode,
                config,
                host,
                null)
            .all(),
        config.limits().messageBytesMax(),
        CallTracers.none(),
        new ForwardedCredentials());
  }

  /** Returns whether the {@code /readyz} check passes. */
  boolean isReady() {
    var ready = new CompletableFuture<Boolean>();
    store.whenHealthy(LinearizableRead.of(() -> ready.complete(true), _ -> ready.complete(false)));
    return ready.join();
  }

  @Override
  public void close() {
    local.close();
    parts.close();
  }
}
