package dev.rowan.telemetry.metrics;

import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Info;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The metrics of one instance, held in a separate registry. Names that start with {@code etcd_} are
 * the ones that etcd's dashboards and alerts query (H-7, H-8). docs/metrics.md lists the etcd
 * metrics that are omitted.
 *
 * <p>The methods that record events take tens of nanoseconds and acquire no lock. Thread-safe.
 */
public final class Metrics {
  /**
   * Histogram buckets for durations. They double from 100 µs (a fast commit) to 13 s (longer than
   * any timeout).
   */
  static final double[] SECONDS = doubling(1e-4, 18);

  /** Histogram buckets for etcd's disk latency metrics. They double from 1 ms to 8 s. */
  private static final double[] DISK_SECONDS = doubling(1e-3, 14);

  private static final double[] STEP_MILLIS = doubling(1, 13);
  private static final double[] TTL_SECONDS = doubling(1, 24);
  private static final double[] COUNTS = doubling(1, 14);

  /** etcd's default for --warning-unary-request-duration. */
  private static final Duration SLOW_CALL = Duration.ofMillis(300);

  /** etcd's default for --warning-apply-duration. */
  private static final Duration SLOW_COMMIT = Duration.ofMillis(100);

  /**
   * The tasks whose failure counters are initialized to 0, so that they are exported before the
   * first failure.
   */
  private static final List<String> BACKGROUND_TASKS = List.of("timer", "watch-hub");

  private static final double NANOS_PER_SECOND = 1e9;
  private static final double NANOS_PER_MILLI = 1e6;
  private static final long MILLIS_PER_SECOND = 1000;

  private final Registrar register = new Registrar(new PrometheusRegistry());
  private final SlowWork slow;
  private final RpcMetrics rpc;

  /** Reports whether a leader is known. It returns false until the store is loaded. */
  private volatile BooleanSupplier leaderKnown = () -> false;

  // Commits.
  private final DistributionDataPoint commitSeconds =
      register.histogram("rowan_commit_duration_seconds", "Time to commit a batch.", SECONDS);
  private final DistributionDataPoint commitRequests =
      register.histogram("rowan_commit_requests", "Requests in a batch.", COUNTS);
  private final DistributionDataPoint commitRows =
      register.histogram("rowan_commit_rows", "Rows in a batch.", COUNTS);
  private final DistributionDataPoint logSeconds =
      register.histogram(
          "etcd_disk_wal_fsync_duration_seconds",
          "Time to commit a batch. In a quorum, time to fsync this member's log.",
          DISK_SECONDS);
  private final DistributionDataPoint fileSeconds =
      register.histogram(
          "etcd_disk_backend_commit_duration_seconds",
          "Time to commit a batch. In a quorum, time to commit it to this member's file.",
          DISK_SECONDS);
  private final LongAdder commitConflicts =
      register.counter(
          "Batches that were retried because another instance had written first.",
          "rowan_commit_conflicts_total");
  private final LongAdder commitFailures =
      register.counter(
          "Batches that the database did not accept.",
          "rowan_commit_failures_total",
          "etcd_server_proposals_failed_total");
  private final LongAdder slowCommits =
      register.counter(
          "Commits that took longer than --warning-apply-duration.",
          "etcd_server_slow_apply_total");

  // Keys and watches.
  private final LongAdder puts = register.counter("Keys written by puts.", "etcd_mvcc_put_total");
  private final LongAdder deletes = register.counter("Keys deleted.", "etcd_mvcc_delete_total");
  private final LongAdder putBytes = new LongAdder();
  private final LongAdder txns =
      register.counter("Transactions with more than one operation.", "etcd_mvcc_txn_total");
  private final LongAdder events =
      register.counter(
          "Events sent to watch streams.",
          "rowan_watch_events_sent_total",
          "etcd_debugging_mvcc_events_total");

  // Leases.
  private final LongAdder leasesGranted =
      register.counter(
          "Leases granted.", "rowan_leases_granted_total", "etcd_debugging_lease_granted_total");
  private final LongAdder leasesRenewed =
      register.counter("Lease renewals.", "etcd_debugging_lease_renewed_total");
  private final LongAdder leasesRevoked =
      register.counter("Leases revoked by clients.", "rowan_leases_revoked_total");
  private final LongAdder leasesExpired =
      register.counter(
          "Leases expired.",
          "rowan_leases_expired_total",
          "etcd_debugging_server_lease_expired_total");
  private final DistributionDataPoint leaseTtls =
      register.histogram("etcd_debugging_lease_ttl_total", "TTLs of granted leases.", TTL_SECONDS);

  // Compaction.
  private final DistributionDataPoint pruneSeconds =
      register.histogram(
          "rowan_compaction_step_duration_seconds",
          "Duration of one step that deletes compacted rows.",
          SECONDS);
  private final DistributionDataPoint pruneMillis =
      register.histogram(
          "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
          "Duration of one step that deletes compacted rows. Writes wait for it.",
          STEP_MILLIS);
  private final LongAdder rowsPruned =
      register.counter(
          "Compacted rows deleted.",
          "rowan_compaction_rows_pruned_total",
          "etcd_debugging_mvcc_db_compaction_keys_total");
  private volatile long prunedAtSeconds;
  private final DistributionDataPoint defragSeconds =
      register.histogram(
          "etcd_disk_backend_defrag_duration_seconds",
          "Duration of a defragmentation.",
          doubling(0.1, 13));
  private volatile boolean defragmenting;

  private final Counter backgroundFailures;
  private volatile boolean logAndFileSeparate;

  /** Creates metrics with etcd's default thresholds for slow calls and commits. */
  public Metrics(String version) {
    this(version, SLOW_CALL, SLOW_COMMIT);
  }

  /**
   * Creates the metrics of one instance.
   *
   * @param slowCall the duration above which a call is logged
   * @param slowCommit the duration above which a commit is logged and counted
   */
  public Metrics(String version, Duration slowCall, Duration slowCommit) {
    slow = new SlowWork(slowCall, slowCommit, System::nanoTime);
    rpc = new RpcMetrics(register, slow);
    backgroundFailures =
        Counter.builder()
            .name("rowan_background_failures_total")
            .help("Failures of background tasks.")
            .labelNames("task")
            .withoutExemplars()
            .register(registry());
    BACKGROUND_TASKS.forEach(backgroundFailures::initLabelValues);
    Info info =
        Info.builder()
            .name("rowan_build_info")
            .help("Rowan's version.")
            .labelNames("version")
            .register(registry());
    info.setLabelValues(version);
    registerDerived();
    ProcessMetrics.register(register);
  }

  private void registerDerived() {
    register.gauge(
        "1 if a leader is known, else 0.",
        () -> leaderKnown.getAsBoolean() ? 1 : 0,
        "etcd_server_has_leader");
    register.counter(
        "Successful range calls.",
        () -> rpc.succeeded("etcdserverpb.KV/Range") + rpc.succeeded("etcdserverpb.KV/RangeStream"),
        "etcd_mvcc_range_total");
    register.counter(
        "Leases revoked or expired.",
        () -> leasesRevoked.sum() + leasesExpired.sum(),
        "etcd_debugging_lease_revoked_total");
    register.gauge(
        "Bytes of keys and values written by puts.",
        putBytes::sum,
        "etcd_debugging_mvcc_total_put_size_in_bytes",
        "etcd_disk_wal_write_bytes_total");
    register.gauge(
        "Time when compacted rows were last deleted, in seconds since 1970. 0 means never.",
        () -> prunedAtSeconds,
        "etcd_debugging_mvcc_db_compaction_last");
    register.gauge(
        "1 while the database is being defragmented, else 0.",
        () -> defragmenting ? 1 : 0,
        "etcd_disk_defrag_inflight");
  }

  public PrometheusRegistry registry() {
    return register.registry();
  }

  public RpcMetrics rpc() {
    return rpc;
  }

  /** Returns the registrar with which other components register their own metrics. */
  public Registrar register() {
    return register;
  }

  /**
   * Sets the supplier of {@code etcd_server_has_leader}. The metric is exported from startup, even
   * before this is called.
   */
  public void leaderKnown(BooleanSupplier known) {
    leaderKnown = known;
  }

  /** Registers a value that is read at each scrape. */
  public void gauge(String name, String help, LongSupplier value) {
    register.gauge(help, value::getAsLong, name);
  }

  /** Records that a batch has become durable. */
  public void committed(long nanos, int requests, int rows) {
    commitSeconds.observe(nanos / NANOS_PER_SECOND);
    commitRequests.observe(requests);
    commitRows.observe(rows);
    slow.committed(nanos, requests, rows);
    if (!logAndFileSeparate) {
      logSynced(nanos);
      written(nanos);
    }
  }

  /**
   * Switches to separate timings for the log and the database file, since a quorum member writes
   * both. The two durations are then reported by {@link #logSynced} and {@link #fileWritten}
   * instead of {@link #committed}.
   */
  public void reportLogAndFileSeparately() {
    logAndFileSeparate = true;
  }

  public void logSynced(long nanos) {
    logSeconds.observe(nanos / NANOS_PER_SECOND);
  }

  /** Records that a batch was committed to the database file, possibly without an fsync. */
  public void fileWritten(long nanos) {
    slow.written(nanos);
    written(nanos);
  }

  private void written(long nanos) {
    fileSeconds.observe(nanos / NANOS_PER_SECOND);
    if (slow.isSlowCommit(nanos)) {
      slowCommits.increment();
    }
  }

  public void commitConflicted() {
    commitConflicts.increment();
  }

  public void commitFailed() {
    commitFailures.increment();
  }

  /** Records the key changes of a batch, whether it was written by this instance or by another. */
  public void published(int keysPut, int keysDeleted, long bytesPut) {
    puts.add(keysPut);
    deletes.add(keysDeleted);
    putBytes.add(bytesPut);
  }

  /** Records a transaction with more than one operation. */
  public void multiOpTxn() {
    txns.increment();
  }

  public void eventsSent(int sent) {
    events.add(sent);
  }

  public void leaseGranted(long ttlSeconds) {
    leasesGranted.increment();
    leaseTtls.observe((double) ttlSeconds);
  }

  public void leaseRenewed() {
    leasesRenewed.increment();
  }

  public void leaseRevoked() {
    leasesRevoked.increment();
  }

  public void leasesExpired(int leases) {
    leasesExpired.add(leases);
  }

  /** Records a compaction step that deleted rows. */
  public void pruned(long nanos, int rows) {
    pruneSeconds.observe(nanos / NANOS_PER_SECOND);
    pruneMillis.observe(nanos / NANOS_PER_MILLI);
    rowsPruned.add(rows);
    prunedAtSeconds = System.currentTimeMillis() / MILLIS_PER_SECOND;
  }

  /** Records that a defragmentation has started or finished. */
  public void defragmenting(boolean now) {
    defragmenting = now;
  }

  /** Records a successful defragmentation. */
  public void defragmented(long nanos) {
    defragSeconds.observe(nanos / NANOS_PER_SECOND);
  }

  /** Records the failure of a background task. This is slower than the other recording methods. */
  public void backgroundFailed(String task) {
    backgroundFailures.labelValues(task).inc();
  }

  static double[] doubling(double first, int count) {
    double[] bounds = new double[count];
    double bound = first;
    for (int i = 0; i < count; i++) {
      bounds[i] = bound;
      bound *= 2;
    }
    return bounds;
  }
}
