package dev.rowan.server;

import com.google.gson.JsonObject;
import dev.rowan.api.access.AuthInterceptor;
import dev.rowan.api.access.Passwords;
import dev.rowan.api.http.Health;
import dev.rowan.api.http.Pages;
import dev.rowan.api.rpc.AuthService;
import dev.rowan.api.rpc.HistoryService;
import dev.rowan.api.rpc.KvService;
import dev.rowan.api.rpc.LeaseService;
import dev.rowan.api.rpc.MaintenanceService;
import dev.rowan.api.rpc.WatchService;
import dev.rowan.base.etcd.Version;
import dev.rowan.features.backup.continuous.BackupConfig;
import dev.rowan.features.backup.continuous.BackupStatus;
import dev.rowan.features.backup.snapshot.Snapshots;
import dev.rowan.features.history.RunningHistory;
import dev.rowan.net.tls.TlsConfig;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.status.Certificates;
import dev.rowan.server.status.DiagnosticsService;
import dev.rowan.store.Store;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.Leadership;
import dev.rowan.store.model.ResourceName;
import dev.rowan.store.request.Credentials;
import dev.rowan.telemetry.metrics.HealthMetrics;
import dev.rowan.telemetry.metrics.Metrics;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The gRPC services and HTTP pages of a store. Immutable. */
final class Services {
  private final Store store;
  private final ServerConfig config;
  private final RunningHistory history;
  private final Mode mode;

  private final Passwords passwords;
  private final AuthInterceptor interceptor;
  private final @Nullable BackupStatus backups;

  Services(
      Store store,
      RunningHistory history,
      Mode mode,
      ServerConfig config,
      Host host,
      @Nullable BackupStatus backups) {
    this.backups = backups;
    this.store = store;
    this.history = history;
    this.config = config;
    this.mode = mode;
    this.passwords = new Passwords(config.auth().bcryptCost());

    this.interceptor =
        new AuthInterceptor(
            store, mode.survivorGate(store, host), config.isOn(Flag.CLIENT_CERT_AUTH));
  }

  /** Wraps a service in the interceptors that check each call and its caller. */
  ServerServiceDefinition guarded(ServerServiceDefinition service) {
    return mode.guard(interceptor.guard(service));
  }

  /**
   * Warms up the password hashing code if authentication is enabled. Otherwise the first login
   * would take many times longer than later ones.
   */
  void warmUpLogins() {
    if (authEnabled()) {
      passwords.warmUp();
    }
  }

  boolean authEnabled() {
    return store.authenticator().enabled();
  }

  /** Creates all services except Lock and Election. Each service checks its callers. */
  List<ServerServiceDefinition> all() {
    int messageBytesMax = config.limits().messageBytesMax();
    var snapshots = new Snapshots(store, config.endpoint().spoolDirectory());
    return Stream.of(
            new KvService(store).bindService(),
            WatchService.of(call -> store.watch(Credentials.current(), messageBytesMax, call)),
            new LeaseService(store).bindService(),
            new AuthService(store, config.auth().jwt(), passwords).bindService(),
            mode.clusterService(store).bindService(),
            new MaintenanceService(store, snapshots).bindService(),
            mode.takeoverService().bindService(),
            new HistoryService(
                    store, history, config.timing().requestTimeout(), backups, mode::followState)
                .bindService())
        .map(this::guarded)
        .toList();
  }

  /**
   * Creates the service that {@code rowan status} calls.
   *
   * @param backupMissing whether the store used to have a continuous backup, but this server runs
   *     without one
   */
  ServerServiceDefinition diagnostics(
      Certificates certificates, boolean backupMissing, Clock clock, Executor threads) {
    return guarded(
        new DiagnosticsService(
                store,
                history.expiry(),
                config,
                () ->
                    mode.memberStatuses(store)
                        .thenApply(
                            members -> surroundings(members).setBackupMissing(backupMissing)),
                certificates,
                clock,
                threads)
            .bindService());
  }

  private ServerStatus.Builder surroundings(List<MemberStatus> members) {
    ServerStatus.Builder status =
        ServerStatus.newBuilder().setMode(mode.kind()).addAllMembers(members);
    BackupConfig backup = config.backup();
    if (backups != null && backup != null) {
      status
          .setBackup(backups.state())
          .setBackupIntervalMs(backup.interval().toMillis())
          .setBackupRetentionMs(backup.retention().toMillis());
    }
    FollowState follow = mode.followState();
    return follow == null ? status : status.setFollow(follow);
  }

  /**
   * Creates the HTTP pages. Must be called only once.
   *
   * @param checks counts the results of health checks
   * @param threads the executor on which metrics are collected
   */
  Pages pages(Metrics metrics, HealthMetrics checks, Executor threads) {
    store.resourceMetrics(this::publicPart).forEach(metrics.registry()::register);
    Health health =
        new Health(store::whenHealthy, store::view, store::alarms, store.leadership(), checks);
    var versions = new Pages.Versions(Version.ETCD, Version.ETCD_CLUSTER, Version.ETCD_STORAGE);
    return new Pages(health, metrics.registry(), threads, () -> versions, this::raftStatus);
  }

  /**
   * Returns the part of a key prefix that /metrics, which requires no login, may expose. The result
   * is empty if the prefix must stay hidden.
   */
  private String publicPart(String prefix) {
    TlsConfig tls = config.tls();
    if (!authEnabled() && (tls == null || !tls.clients().required())) {
      return prefix;
    }
    List<String> listed = config.http().metricsPrefixes();
    if (listed == null) {
      return ResourceName.ofKubernetes(prefix);
    }
    return listed.stream().anyMatch(each -> each.equals("*") || prefix.startsWith(each))
        ? prefix
        : "";
  }

  /** Returns the fields of etcd's Raft status that are meaningful in Rowan. */
  private JsonObject raftStatus() {
    Leadership.LeaderStatus place = store.leadership().progress();
    JsonObject status = new JsonObject();
    status.addProperty("id", Long.toHexString(store.identity().memberId()));
    status.addProperty("term", store.identity().term());
    status.addProperty("commit", place.index());
    status.addProperty("lead", Long.toHexString(place.leaderId()));
    status.addProperty(
        "raftState", store.leadership().isLeader() ? "StateLeader" : "StateFollower");
    status.addProperty("applied", place.appliedIndex());
    return status;
  }
}
