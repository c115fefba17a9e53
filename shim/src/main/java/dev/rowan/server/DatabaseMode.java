package dev.rowan.server;

import dev.rowan.api.rpc.ClusterService;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.start.Startup;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.host.Readers;
import dev.rowan.store.model.MirrorRows;
import io.grpc.BindableService;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The mode of a server whose store is in a local file or a shared database. */
final class DatabaseMode implements Mode {
  private final ServerConfig config;
  final InstanceCluster cluster;

  DatabaseMode(ServerConfig config, Supplier<List<String>> clientUrls) {
    this.config = config;
    ServerConfig.Addresses addresses = config.addresses();
    List<URI> urls = addresses.advertise().isEmpty() ? addresses.listen() : addresses.advertise();
    cluster = new InstanceCluster(config.name(), urls.toString(), clientUrls);
  }

  @Override
  public ServerStatus.Mode kind() {
    return config.endpoint() instanceof Endpoint.Sqlite
        ? ServerStatus.Mode.FILE
        : ServerStatus.Mode.DATABASE;
  }

  @Override
  public CompletableFuture<List<MemberStatus>> memberStatuses(Store store) {
    long leaderId = store.leadership().progress().leaderId();
    return CompletableFuture.completedFuture(
        cluster.liveInstances().stream()
            .map(instance ->
                MemberStatus.newBuilder()
                    .setId(Long.toHexString(instance.memberId()))
                    .setName(instance.name())
                    .addAllClientUrls(instance.clientUrls())
                    .setLeader(instance.memberId() == leaderId)
                    .build())
            .distinct()
            .toList());
  }

  @Override
  public BindableService clusterService(Store store) {
    Readers readers = store.scheduler().heartbeats(config.timing().requestTimeout());
    return new ClusterService(store, cluster, readers, config.addresses().peers());
  }

  @Override
  public Store open(StartContext opening) throws StartException {
    return open(opening, null);
  }

  /**
   * Opens the store.
   *
   * @param copier makes the initial copy of a mirror's source; null if the store isn't a mirror
   */
  Store open(StartContext opening, Startup.@Nullable Copier copier) throws StartException {
    return opening
        .startup(null)
        .run(location -> load(opening, location.open(config.isOn(Flag.UNSAFE_NO_FSYNC))), copier);
  }

  private Store load(StartContext opening, DatabaseLog log) throws LogException {
    Store store = opening.loadStore(log, cluster);
    try {
      if (config.follow() == null && MirrorRows.owns(store.ownership())) {
        // The log may still be marked as a mirror's log if an initial copy or a takeover was
        // interrupted.
        log.markMirror(false);
      }
      return store;
    } catch (LogException | RuntimeException e) {
      store.close();
      throw e;
    }
  }
}
