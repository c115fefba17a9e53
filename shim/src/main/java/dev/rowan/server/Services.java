package dev.rowan.server;

import com.google.gson.JsonObject;
import dev.rowan.api.access.AuthInterceptor;
import dev.rowan.api.access.Authenticator;
import dev.rowan.api.access.SurvivorGate;
import dev.rowan.api.http.Health;
import dev.rowan.api.http.Pages;
import dev.rowan.api.rpc.AuthService;
import dev.rowan.api.rpc.ClusterService;
import dev.rowan.api.rpc.HistoryService;
import dev.rowan.api.rpc.KvService;
import dev.rowan.api.rpc.LeaseService;
import dev.rowan.api.rpc.MaintenanceService;
import dev.rowan.api.rpc.Readers;
import dev.rowan.api.rpc.RequestChecks;
import dev.rowan.api.rpc.WatchService;
import dev.rowan.backup.continuous.BackupStatus;
import dev.rowan.backup.snapshot.Snapshots;
import dev.rowan.base.etcd.Version;
import dev.rowan.net.grpc.Limits;
import dev.rowan.quorum.QuorumCluster;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Cluster;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.auth.Passwords;
import dev.rowan.store.cluster.Leadership;
import dev.rowan.store.host.Host;
import dev.rowan.telemetry.metrics.HealthMetrics;
import dev.rowan.telemetry.metrics.Metrics;
import dev.rowan.telemetry.metrics.ResourceMetrics;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The gRPC services and HTTP pages of a store. Immutable. */
final class Services {
  private final Store store;
  private final ServerConfig config;
  private final Cluster cluster;
  private final Authenticator authenticator;
  private final Passwords passwords;
  private final AuthInterceptor interceptor;
  private final @Nullable BackupStatus backups;

  Services(
      Store store,
      Cluster cluster,
      ServerConfig config,
      Host host,
      @Nullable BackupStatus backups) {
    this.backups = backups;
    this.store = store;
    this.config = config;
    this.cluster = cluster;
    this.authenticator = new Authenticator(store.auth(), config.auth().jwt(), store.sequencer());
    this.passwords = new Passwords(config.auth().bcryptCost());
    SurvivorGate survivor =
        cluster instanceof QuorumCluster quorum
            ? new SurvivorGate(
                store::whenCurrent,
                quorum.members()::leaderless,
                config.timing().electionTimeout(),
                store.threads().timer,
                host.loop())
            : null;
    this.interceptor =
        new AuthInterceptor(
            authenticator,
            store.index(),
            store.gate(),
            survivor,
            config.isOn(Flag.CLIENT_CERT_AUTH));
  }

  /** Adds the checks of callers to a service. */
  ServerServiceDefinition guarded(ServerServiceDefinition service) {
    ServerServiceDefinition guarded = interceptor.guard(service);
    return cluster instanceof QuorumCluster quorum ? quorum.members().guard(guarded) : guarded;
  }

  /**
   * Runs the password code once if there are users. Otherwise the first login takes many times as
   * long.
   */
  void prepareLogins() {
    if (authEnabled()) {
      passwords.warmUp();
    }
  }

  boolean authEnabled() {
    return authenticator.state().enabled();
  }

  /** Makes the services, except Lock and Election. Each one checks its callers. */
  List<ServerServiceDefinition> all() {
    Limits limits = config.limits();
    var checks = new RequestChecks(limits.txnOpsMax(), limits.requestBytesMax());
    var readers = Readers.of(store, store.threads().readers);
    var snapshots = new Snapshots(store, config.endpoint().spoolFolder());
    return Stream.of(
            new KvService(store, authenticator, checks, readers).bindService(),
            new WatchService(
                    store.identity(),
                    authenticator,
                    store.gate(),
                    store.hub(),
                    limits.messageBytesMax())
                .definition(),
            new LeaseService(store, authenticator, config.timing().leaseTtlMin().toSeconds())
                .bindService(),
            new AuthService(store, authenticator, config.auth().jwt(), passwords, checks)
                .bindService(),
            clusterService(readers).bindService(),
            new MaintenanceService(store, authenticator, snapshots).bindService(),
            new HistoryService(store, authenticator, backups).bindService())
        .map(this::guarded)
        .toList();
  }

  private BindableService clusterService(Readers readers) {
    return switch (cluster) {
      case QuorumCluster quorum ->
          quorum.members().clusterService(store.identity(), store::whenCurrent);
      case InstanceCluster instances ->
          new ClusterService(
              store.identity(), instances.instances(), readers, config.addresses().peers());
      default -> throw new IllegalArgumentException("no Cluster service for " + cluster);
    };
  }

  /**
   * Makes the HTTP pages. Called once.
   *
   * @param checks counts the results of health checks
   * @param threads collect the metrics
   */
  Pages pages(Metrics metrics, HealthMetrics checks, Executor threads) {
    metrics
        .registry()
        .register(new ResourceMetrics(() -> store.resources().forMetrics(this::isPublic)));
    Health health =
        new Health(
            store::whenCurrent,
            store.index(),
            () -> store.state().alarms().committed().all(),
            store.leadership(),
            checks);
    var versions = new Pages.Versions(Version.ETCD, Version.ETCD_CLUSTER, Version.ETCD_STORAGE);
    return new Pages(health, metrics.registry(), threads, () -> versions, this::raftStatus);
  }

  /** Whether /metrics, which needs no login, may name a key prefix. */
  private boolean isPublic(String prefix) {
    return !authEnabled()
        || config.http().metricsPrefixes().stream()
            .anyMatch(each -> each.equals("*") || prefix.startsWith(each));
  }

  /** The parts of etcd's Raft status that have a meaning in Rowan. */
  private JsonObject raftStatus() {
    Leadership.Place place = store.leadership().place();
    JsonObject status = new JsonObject();
    status.addProperty("id", Long.toHexString(store.identity().memberId()));
    status.addProperty("term", place.term());
    status.addProperty("commit", place.index());
    status.addProperty("lead", Long.toHexString(place.leaderId()));
    status.addProperty("raftState", store.leadership().leads() ? "StateLeader" : "StateFollower");
    status.addProperty("applied", place.appliedIndex());
    return status;
  }
}
