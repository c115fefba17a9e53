package dev.rowan.server;

import dev.rowan.api.access.ForwardedCredentials;
import dev.rowan.api.http.StartPages;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.net.grpc.CallTracers;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Store;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.telemetry.metrics.HealthMetrics;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A store and its services within the process, without a port. */
record LocalStore(Store store, LocalChannel local) implements AutoCloseable {
  /** Opens an instance over a log. */
  static LocalStore open(RevisionLog log, ServerConfig config) throws Exception {
    var mode = new DatabaseMode(config, List::of);
    Host host = SmallStore.host();
    return serve(Store.load(log, config.store(), host, mode.cluster), mode, config, host);
  }

  static LocalStore open(Mode mode, ServerConfig config) throws Exception {
    Host host = SmallStore.host();
    var registry = host.metrics().registry();
    var pages = new StartPages(new HealthMetrics(registry), registry, Runnable::run);
    return serve(
        mode.open(new Opening(config, host, pages, new CompletableFuture<>())), mode, config, host);
  }

  static LocalStore serve(Store store, Mode mode, ServerConfig config, Host host) throws Exception {
    store.start();
    return new LocalStore(
        store,
        LocalChannel.open(
            new Services(store, mode, config, host, null).all(),
            config.limits().messageBytesMax(),
            CallTracers.none(),
            new ForwardedCredentials()));
  }

  /** Whether the check of {@code /readyz} passes. */
  boolean isReady() {
    var ready = new CompletableFuture<Boolean>();
    store.whenHealthy(LinearizableRead.of(() -> ready.complete(true), _ -> ready.complete(false)));
    return ready.join();
  }

  @Override
  public void close() {
    local.close();
    store.close();
  }
}
