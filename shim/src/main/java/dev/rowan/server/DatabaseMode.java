package dev.rowan.server;

import dev.rowan.api.rpc.ClusterService;
import dev.rowan.base.etcd.StartException;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.start.Startup;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.host.Readers;
import io.grpc.BindableService;
import java.net.URI;
import java.util.List;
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
  public BindableService clusterService(Store store) {
    Readers readers =
        store.threads().readsOn(store.threads().readers, config.timing().requestTimeout());
    return new ClusterService(store, cluster, readers, config.addresses().peers());
  }

  @Override
  public Store open(Opening opening) throws StartException {
    return open(opening, null);
  }

  /**
   * Opens the store.
   *
   * @param copier makes the initial copy of a mirror's source; null if the store isn't a mirror
   */
  Store open(Opening opening, Startup.@Nullable Copier copier) throws StartException {
    return opening
        .startup(null)
        .run(store -> opening.read(store.open(config.isOn(Flag.UNSAFE_NO_FSYNC)), cluster), copier);
  }
}
