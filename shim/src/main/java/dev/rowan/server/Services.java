package dev.rowan.server;

import com.google.gson.JsonObject;
import dev.rowan.api.access.AuthInterceptor;
import dev.rowan.api.http.Health;
import dev.rowan.api.http.Pages;
import dev.rowan.api.rpc.AuthService;
import dev.rowan.api.rpc.ClusterService;
import dev.rowan.api.rpc.HistoryService;
import dev.rowan.api.rpc.KvReads;
import dev.rowan.api.rpc.KvService;
import dev.rowan.api.rpc.LeaseService;
import dev.rowan.api.rpc.MaintenanceService;
import dev.rowan.api.rpc.RequestChecks;
import dev.rowan.api.rpc.WatchService;
import dev.rowan.backup.snapshot.Snapshots;
import dev.rowan.base.etcd.Version;
import dev.rowan.net.grpc.Limits;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.auth.Passwords;
import dev.rowan.store.cluster.Leadership;
import dev.rowan.store.maintenance.Defragmenter;
import dev.rowan.store.maintenance.HashCalls;
import dev.rowan.store.maintenance.Quota;
import dev.rowan.telemetry.metrics.HealthMetrics;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.Executor;

/** Makes the services and HTTP pages of an instance. Immutable. */
final class Services {
  private final Instance instance;
  private final ServerConfig config;
  private final Passwords passwords;
  private final AuthInterceptor interceptor;

  Services(Instance instance, ServerConfig config) {
    this.instance = instance;
    this.config = config;
    this.passwords = new Passwords(config.number(Flag.BCRYPT_COST));
    this.interceptor =
        new AuthInterceptor(
            instance.authenticator,
            instance.state.index(),
            instance.gate,
            instance.survivor,
            config.isOn(Flag.CLIENT_CERT_AUTH));
  }

  /** Adds the checks of callers to a service. */
  ServerServiceDefinition guarded(ServerServiceDefinition service) {
    ServerServiceDefinition guarded = interceptor.guard(service);
    return instance.members == null ? guarded : instance.members.guard(guarded);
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

  /** Whether authentication is enabled. */
  boolean authEnabled() {
    return instance.authenticator.state().enabled();
  }

  /** Makes the services, except Lock and Election. Each one checks its callers. */
  List<ServerServiceDefinition> all() {
    return unguarded().stream().map(this::guarded).toList();
  }

  private List<ServerServiceDefinition> unguarded() {
    Limits limits = config.limits();
    RequestChecks checks = new RequestChecks(limits.txnOpsMax(), limits.requestBytesMax());
    Quota quota =
        new Quota(
            limits.quotaBytes(),
            instance.size,
            instance.state.alarms(),
            instance.sequencer,
            instance.identity.memberId());
    instance.metrics.gauge(
        "etcd_server_quota_backend_bytes", "Quota of the database; -1 for none.", quota::bytes);
    KvReads reads =
        new KvReads(
            instance.identity,
            instance.authenticator,
            instance.state.index(),
            instance.state.values(),
            instance.gate,
            instance.reads);
    KvService kv =
        new KvService(
            checks, instance.authenticator, quota, instance.sequencer, reads, instance.pruner);
    return List.of(
        kv.bindService(),
        new WatchService(
                instance.identity,
                instance.authenticator,
                instance.gate,
                instance.hub,
                limits.messageBytesMax())
            .definition(),
        new LeaseService(
                instance.authenticator,
                instance.sequencer,
                quota,
                config.timing().leaseTtlMin().toSeconds())
            .bindService(),
        new AuthService(
                instance.authenticator,
                config.auth().jwt(),
                passwords,
                checks,
                instance.sequencer,
                instance.gate,
                instance.threads.hashing)
            .bindService(),
        cluster().bindService(),
        maintenance(quota).bindService(),
        new HistoryService(
                instance.identity,
                instance.authenticator,
                instance.state.index(),
                instance.gate,
                instance.past.reads,
                instance.past.store,
                instance.past.resources)
            .bindService());
  }

  private BindableService cluster() {
    return instance.members == null
        ? new ClusterService(
            instance.identity, instance.instances, instance.reads, config.addresses().peers())
        : instance.members.clusterService(instance.identity, instance.gate::whenCurrent);
  }

  private MaintenanceService maintenance(Quota quota) {
    return new MaintenanceService(
        instance.authenticator,
        instance.sequencer,
        new MaintenanceService.StatusSources(
            instance.identity,
            instance.state.index(),
            instance.size,
            quota,
            instance.state.alarms(),
            instance.state.downgrade(),
            instance.leadership),
        new HashCalls(
            instance.identity,
            instance.state.index(),
            instance.revisionLog,
            instance.compactionHashes,
            instance.longTasks,
            instance.threads.timer,
            config.timing().requestTimeout()),
        new Defragmenter(
            instance.revisionLog,
            instance.sequencer,
            instance.size,
            instance.threads.defragmenting,
            instance.metrics),
        snapshots());
  }

  private Snapshots snapshots() {
    return new Snapshots(
        instance.revisionLog,
        instance.state.index(),
        instance.pruner,
        instance.identity,
        instance.size,
        config.endpoint().spoolFolder(),
        instance.threads.snapshots);
  }

  /**
   * Makes the HTTP pages.
   *
   * @param checks counts the results of health checks
   * @param threads collect the metrics
   */
  Pages pages(HealthMetrics checks, Executor threads) {
    Health health =
        new Health(
            instance.gate::whenCurrent,
            instance.state.index(),
            () -> instance.state.alarms().committed().all(),
            instance.leadership,
            checks);
    Pages.Versions versions =
        new Pages.Versions(Version.ETCD, Version.ETCD_CLUSTER, Version.ETCD_STORAGE);
    return new Pages(
        health, instance.metrics.registry(), threads, () -> versions, this::raftStatus);
  }

  /** The parts of etcd's Raft status that have a meaning in Rowan. */
  private JsonObject raftStatus() {
    Leadership.Place place = instance.leadership.place();
    JsonObject status = new JsonObject();
    status.addProperty("id", Long.toHexString(instance.identity.memberId()));
    status.addProperty("term", place.term());
    status.addProperty("commit", place.index());
    status.addProperty("lead", Long.toHexString(place.leaderId()));
    status.addProperty("raftState", instance.leadership.leads() ? "StateLeader" : "StateFollower");
    status.addProperty("applied", place.appliedIndex());
    return status;
  }
}
