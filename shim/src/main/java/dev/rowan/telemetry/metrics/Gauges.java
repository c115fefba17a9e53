package dev.rowan.telemetry.metrics;

import dev.rowan.proto.rowanpb.Resource;
import dev.rowan.store.cluster.Leadership;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * Metrics whose values other classes know. Each {@code bind} method is called once, and the values
 * are read at each scrape. Safe for any thread.
 */
public final class Gauges {
  private final Registrar register;

  /** False until the store is loaded. */
  private volatile BooleanSupplier leaderKnown = () -> false;

  Gauges(Registrar register) {
    this.register = register;
    register.gauge(
        "1 if a leader is known, else 0.",
        () -> leaderKnown.getAsBoolean() ? 1 : 0,
        "etcd_server_has_leader");
  }

  /** Binds what waits for the sequencer. */
  public void bindQueue(DoubleSupplier requests, DoubleSupplier bytes) {
    register.gauge("Requests that wait for the sequencer.", requests, "rowan_queue_requests");
    register.gauge("Bytes of requests that wait for the sequencer.", bytes, "rowan_queue_bytes");
  }

  public void bindPending(DoubleSupplier pending) {
    register.gauge(
        "Requests that wait for the sequencer. On a follower, also those that wait for the leader.",
        pending,
        "etcd_server_proposals_pending");
  }

  public void bindIndex(DoubleSupplier keys) {
    register.gauge("Live keys.", keys, "rowan_index_keys", "etcd_debugging_mvcc_keys_total");
  }

  /** Binds the cache of values. Hits and misses only grow. */
  public void bindValueCache(DoubleSupplier hits, DoubleSupplier misses, DoubleSupplier bytes) {
    register.counter("Values found in memory.", hits, "rowan_value_cache_hits_total");
    register.counter("Values read from the database.", misses, "rowan_value_cache_misses_total");
    register.gauge("Bytes of values in memory.", bytes, "rowan_value_cache_bytes");
  }

  /**
   * Binds the watchers.
   *
   * @param lagRevisions of the watcher that is farthest behind
   */
  public void bindWatchers(DoubleSupplier all, DoubleSupplier slow, DoubleSupplier lagRevisions) {
    register.gauge("Watchers.", all, "rowan_watchers", "etcd_debugging_mvcc_watcher_total");
    register.gauge(
        "Watchers that are behind and read history.",
        slow,
        "rowan_watchers_slow",
        "etcd_debugging_mvcc_slow_watcher_total");
    register.gauge(
        "Revisions that the slowest watcher is behind.", lagRevisions, "rowan_watch_lag_revisions");
  }

  /** Binds what is between commits and watchers. */
  public void bindWatchQueue(DoubleSupplier streams, DoubleSupplier pendingEvents) {
    register.gauge("Watch streams.", streams, "etcd_debugging_mvcc_watch_stream_total");
    register.gauge(
        "Committed events that are not yet with the watchers.",
        pendingEvents,
        "etcd_debugging_mvcc_pending_events_total");
  }

  public void bindLeases(DoubleSupplier active) {
    register.gauge("Active leases.", active, "rowan_leases");
  }

  /** Binds the resources, whose prefixes become labels. There are at most a hundred or so. */
  public void bindResources(Supplier<List<Resource>> resources) {
    register.registry().register(new ResourceMetrics(resources));
  }

  /** Binds the revisions and the size of the store. */
  public void bindStore(
      DoubleSupplier revision,
      DoubleSupplier compactRevision,
      DoubleSupplier bytes,
      DoubleSupplier used) {
    register.gauge(
        "Newest revision.", revision, "rowan_revision", "etcd_debugging_mvcc_current_revision");
    register.gauge(
        "Revision of the last compaction.",
        compactRevision,
        "rowan_compact_revision",
        "etcd_debugging_mvcc_compact_revision");
    register.gauge(
        "Size of the database in bytes.",
        bytes,
        "rowan_db_size_bytes",
        "etcd_mvcc_db_total_size_in_bytes");
    register.gauge(
        "Size of the database in bytes, without space that is free for reuse.",
        used,
        "rowan_db_size_in_use_bytes",
        "etcd_mvcc_db_total_size_in_use_in_bytes");
  }

  /** Exports 0 for what only a quorum has. */
  public void bindNoPeers() {
    register.counter(
        "Always 0 without a quorum.", () -> 0, "etcd_server_heartbeat_send_failures_total");
    register.gauge(
        "Always 0 without a quorum.", () -> 0, "etcd_server_snapshot_apply_in_progress_total");
  }

  /** Binds who leads, and which changes are committed and applied. */
  public void bindLeadership(Leadership leadership) {
    leaderKnown = () -> leadership.place().leaderKnown();
    register.gauge(
        "1 if this member is the leader, else 0.",
        () -> leadership.leads() ? 1 : 0,
        "etcd_server_is_leader");
    register.gauge(
        "1 if this member is a learner, else 0.",
        () -> leadership.place().learner() ? 1 : 0,
        "etcd_server_is_learner");
    register.counter(
        "Changes of the leader.",
        () -> leadership.seen().leaderChanges(),
        "etcd_server_leader_changes_seen_total");
    register.gauge(
        "Learners promoted while this member was the leader.",
        () -> leadership.seen().promotions(),
        "etcd_server_learner_promote_successes");
    register.gauge(
        "Newest committed batch in the log.",
        () -> leadership.place().index(),
        "etcd_server_proposals_committed_total");
    register.gauge(
        "Newest batch in the log that this member has applied.",
        () -> leadership.place().appliedIndex(),
        "etcd_server_proposals_applied_total");
  }

  /**
   * Binds the identity of this member.
   *
   * @param version the version of etcd that it behaves as
   */
  public void bindMember(long memberId, String version) {
    String minor = version.substring(0, version.lastIndexOf('.'));
    register.info("etcd_server_id", "Member ID.", "server_id", Long.toHexString(memberId));
    register.info("etcd_server_version", "Version of etcd's API.", "server_version", version);
    register.info(
        "etcd_cluster_version",
        "Version of etcd's API, without the patch.",
        "cluster_version",
        minor);
  }
}
