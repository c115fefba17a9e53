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
 * The metrics of one instance, in a registry of its own. Names that begin with {@code etcd_} are
 * those that etcd's dashboards and alerts query (H-7, H-8). docs/metrics.md lists the names of etcd
 * that are left out.
 *
 * <p>The methods count what happens. They take tens of nanoseconds and no lock. Safe for any
 * thread.
 */
public final class Metrics {
  /** Bounds of durations: doubling from 100 µs, a fast commit, to 13 s, past any timeout. */
  static final double[] SECONDS = doubling(1e-4, 18);

  /** Bounds of etcd's durations of disks: doubling from 1 ms to 8 s. */
  private static final double[] DISK_SECONDS = doubling(1e-3, 14);

  private static final double[] STEP_MILLIS = doubling(1, 13);
  private static final double[] TTL_SECONDS = doubling(1, 24);
  private static final double[] COUNTS = doubling(1, 14);

  /** etcd's default of --warning-unary-request-duration. */
  private static final Duration SLOW_CALL = Duration.ofMillis(300);

  /** etcd's default of --warning-apply-duration. */
  private static final Duration SLOW_COMMIT = Duration.ofMillis(100);

  /** Tasks whose failures are exported as 0 before the first one. */
  private static final List<String> BACKGROUND_TASKS = List.of("timer", "watch-hub");

  private static final double NANOS_PER_SECOND = 1e9;
  private static final double NANOS_PER_MILLI = 1e6;
  private static final long MILLIS_PER_SECOND = 1000;

  private final Registrar register = new Registrar(new PrometheusRegistry());
  private final SlowWork slow;
  private final RpcMetrics rpc;

  /** False until the store is loaded. */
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
          "Batches applied again because another instance had written.",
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
  private final LongAdder puts = register.counter("Keys put.", "etcd_mvcc_put_total");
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
      register.histogram(
          "etcd_debugging_lease_ttl_total", "Times to live of granted leases.", TTL_SECONDS);

  // Compaction.
  private final DistributionDataPoint pruneSeconds =
      register.histogram(
          "rowan_compaction_step_duration_seconds",
          "Time of one step that deletes compacted rows.",
          SECONDS);
  private final DistributionDataPoint pruneMillis =
      register.histogram(
          "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
          "Time of one step that deletes compacted rows. Writes wait for it.",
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
          "Time of a defragmentation.",
          doubling(0.1, 13));
  private volatile boolean defragmenting;

  private final Counter backgroundFailures;
  private volatile boolean logAndFileSeparate;

  /** Metrics with etcd's defaults of what is slow. */
  public Metrics(String version) {
    this(version, SLOW_CALL, SLOW_COMMIT);
  }

  /**
   * Metrics of one instance.
   *
   * @param slowCall a call that takes longer is logged
   * @param slowCommit a commit that takes longer is logged and counted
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
        "Bytes of keys and values put.",
        putBytes::sum,
        "etcd_debugging_mvcc_total_put_size_in_bytes",
        "etcd_disk_wal_write_bytes_total");
    register.gauge(
        "Time when compacted rows were last deleted, in seconds since 1970. 0 means never.",
        () -> prunedAtSeconds,
        "etcd_debugging_mvcc_db_compaction_last");
    register.gauge(
        "1 while the database is defragmented, else 0.",
        () -> defragmenting ? 1 : 0,
        "etcd_disk_defrag_inflight");
  }

  public PrometheusRegistry registry() {
    return register.registry();
  }

  public RpcMetrics rpc() {
    return rpc;
  }

  /** Lets a part register the values that only it knows. */
  public Registrar register() {
    return register;
  }

  /** Sets the source of {@code etcd_server_has_leader}, which is exported from the start. */
  public void leaderKnown(BooleanSupplier known) {
    leaderKnown = known;
  }

  /** Registers a value that is read at each scrape. */
  public void gauge(String name, String help, LongSupplier value) {
    register.gauge(help, value::getAsLong, name);
  }

  /** A batch is durable. */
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
   * For members of a quorum, which write a log and a file. {@link #logSynced} and {@link
   * #fileWritten} then report the times of each, and {@link #committed} does not.
   */
  public void reportLogAndFileSeparately() {
    logAndFileSeparate = true;
  }

  public void logSynced(long nanos) {
    logSeconds.observe(nanos / NANOS_PER_SECOND);
  }

  /** A batch was committed to the file, perhaps without an fsync. */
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

  /** A batch changed keys, on this instance or another. */
  public void published(int keysPut, int keysDeleted, long bytesPut) {
    puts.add(keysPut);
    deletes.add(keysDeleted);
    putBytes.add(bytesPut);
  }

  /** A transaction had more than one operation. */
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

  /** One step of a compaction deleted rows. */
  public void pruned(long nanos, int rows) {
    pruneSeconds.observe(nanos / NANOS_PER_SECOND);
    pruneMillis.observe(nanos / NANOS_PER_MILLI);
    rowsPruned.add(rows);
    prunedAtSeconds = System.currentTimeMillis() / MILLIS_PER_SECOND;
  }

  /** A defragmentation begins or ends. */
  public void defragmenting(boolean now) {
    defragmenting = now;
  }

  /** A defragmentation succeeded. */
  public void defragmented(long nanos) {
    defragSeconds.observe(nanos / NANOS_PER_SECOND);
  }

  /** A background task failed. Slower than the other methods. */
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
