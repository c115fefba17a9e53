package dev.rowan.server;

import dev.rowan.api.access.ForwardedCredentials;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.net.grpc.CallTracers;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Cluster;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import java.util.List;

/** A store and its services within the process, without a port. */
record LocalStore(Store store, LocalChannel local) implements AutoCloseable {
  /** Opens an instance over a log. */
  static LocalStore open(RevisionLog log, ServerConfig config) throws Exception {
    return open(log, config, new InstanceCluster(config.name(), "", List::of));
  }

  static LocalStore open(RevisionLog log, ServerConfig config, Cluster cluster) throws Exception {
    Host host = SmallStore.host();
    Store store = Store.load(log, config.store(), host, cluster);
    store.start();
    return new LocalStore(
        store,
        LocalChannel.open(
            new Services(store, cluster, config, host, null).all(),
            config.limits().messageBytesMax(),
            CallTracers.none(),
            new ForwardedCredentials()));
  }

  @Override
  public void close() {
    local.close();
    store.close();
  }
}
