package dev.rowan.features.backup.continuous;

import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.proto.rowanpb.BackupState;
import dev.rowan.telemetry.metrics.Registrar;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the state of a continuous backup in the log, in metrics and to the console. Thread-safe.
 */
public final class BackupStatus {
  private static final Logger log = LoggerFactory.getLogger(BackupStatus.class);

  /** The minimum interval between log lines about a task that keeps failing. */
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private final Clocks clocks;
  private final BooleanSupplier leads;
  private final Map<BackupTask, Long> failures = new EnumMap<>(BackupTask.class);
  private final Map<BackupTask, Failure> failing = new EnumMap<>(BackupTask.class);

  /**
   * The archive contains every write that was committed before this time on the monotonic clock.
   */
  private long archivedAt;

  private Instant oldest = Instant.EPOCH;
  private Instant lastPassedDrill = Instant.EPOCH;
  private long uploadedBytes;

  private record Failure(String error, long logged) {}

  BackupStatus(Clocks clocks, BooleanSupplier leads) {
    this.clocks = clocks;
    this.leads = leads;
    this.archivedAt = clocks.millis();
  }

  void failed(BackupTask task, Exception e) {
    String error = ArchiveRestore.describe(e);
    if (countFailure(task, error)) {
      log.atError()
          .addKeyValue("task", task)
          .addKeyValue("error", error)
          .setCause(e instanceof RuntimeException ? e : null)
          .log("a task of the backup failed; it is tried again");
    }
  }

  /** Records a failure of the task, and returns whether the failure should be logged. */
  private synchronized boolean countFailure(BackupTask task, String error) {
    failures.merge(task, 1L, Long::sum);
    long now = clocks.millis();
    Failure before = failing.get(task);
    if (before == null || clocks.since(before.logged).compareTo(LOG_INTERVAL) >= 0) {
      failing.put(task, new Failure(error, now));
      return true;
    }
    failing.put(task, new Failure(error, before.logged));
    return false;
  }

  void succeeded(BackupTask task) {
    if (clearFailure(task)) {
      log.atInfo().addKeyValue("task", task).log("a backup task has recovered");
    }
  }

  private synchronized boolean clearFailure(BackupTask task) {
    return failing.remove(task) != null;
  }

  /**
   * Clears the backup lag and the failures of writer-only tasks. Called when another instance is
   * the archive's writer, because that instance reports them instead.
   */
  synchronized void resetAsNonWriter() {
    archivedAt = clocks.millis();
    failing.keySet().retainAll(Set.of(BackupTask.PERMISSIONS, BackupTask.WRITER, BackupTask.KEY));
  }

  /** Returns the error of the task's last attempt, or null if that attempt succeeded. */
  synchronized @Nullable String error(BackupTask task) {
    Failure failure = failing.get(task);
    return failure == null ? null : failure.error;
  }

  synchronized void setArchivedAt(long millis) {
    archivedAt = millis;
  }

  synchronized void lagAtLeast(Duration lag) {
    archivedAt = Math.min(archivedAt, clocks.millis() - lag.toMillis());
  }

  synchronized void setOldest(Instant time) {
    oldest = time;
  }

  synchronized void setLastPassedDrill(Instant time) {
    lastPassedDrill = time;
  }

  synchronized void addUploaded(long bytes) {
    uploadedBytes += bytes;
  }

  private synchronized long uploadedBytes() {
    return uploadedBytes;
  }

  private synchronized long failures(BackupTask task) {
    return failures.getOrDefault(task, 0L);
  }

  /**
   * Returns the state of the backup. Error messages are omitted because they contain the name of
   * the bucket.
   */
  public synchronized BackupState state() {
    BackupState.Builder state = BackupState.newBuilder();
    failing.keySet().forEach(task -> state.addFailing(task.toString()));
    if (leads.getAsBoolean()) {
      state
          .setWriter(true)
          .setLagMs(Math.max(0, clocks.millis() - archivedAt))
          .setOldestMs(oldest.toEpochMilli())
          .setGoodDrillMs(lastPassedDrill.toEpochMilli());
    }
    return state.build();
  }

  /** Registers the metrics. Must be called only once. */
  void register(Registrar register, BackupConfig config) {
    register.gauge(
        "1 if this instance writes the archive, else 0.",
        () -> leads.getAsBoolean() ? 1 : 0,
        "rowan_backup_writer");
    register.gauge(
        "Age of the oldest write that may be missing from the archive.",
        () -> state().getLagMs() / 1000.0,
        "rowan_backup_lag_seconds");
    register.gauge(
        "The oldest point in time that can be restored; 0 if there is none.",
        () -> state().getOldestMs() / 1000.0,
        "rowan_backup_oldest_restorable_timestamp_seconds");
    register.gauge(
        "Time of the last successful restore drill; 0 if there is none.",
        () -> state().getGoodDrillMs() / 1000.0,
        "rowan_backup_last_good_drill_timestamp_seconds");
    register.gauge(
        "--backup-interval.",
        () -> config.interval().toMillis() / 1000.0,
        "rowan_backup_interval_seconds");
    register.gauge(
        "--backup-retention.",
        () -> config.retention().toMillis() / 1000.0,
        "rowan_backup_retention_seconds");
    register.counter(
        "Bytes of uploaded snapshots and segments.",
        this::uploadedBytes,
        "rowan_backup_uploaded_bytes_total");
    registerTasks(register);
  }

  /**
   * Registers only the per-task metrics. Must be called only once, instead of {@link #register}.
   */
  void registerTasks(Registrar register) {
    List<BackupTask> tasks = List.of(BackupTask.values());
    GaugeWithCallback.builder()
        .name("rowan_backup_failing")
        .help("1 if the last attempt of a task failed, else 0.")
        .labelNames("task")
        .callback(gauge ->
            tasks.forEach(task -> gauge.call(error(task) == null ? 0 : 1, task.toString())))
        .register(register.registry());
    CounterWithCallback.builder()
        .name("rowan_backup_failures_total")
        .help("Number of failed attempts of a task.")
        .labelNames("task")
        .callback(counter ->
            tasks.forEach(task -> counter.call((double) failures(task), task.toString())))
        .register(register.registry());
  }
}
