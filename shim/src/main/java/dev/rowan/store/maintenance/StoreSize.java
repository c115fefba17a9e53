package dev.rowan.store.maintenance;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.store.apply.Change;
import dev.rowan.store.host.Clock;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the last measured size of the store, so that requests don't have to query the database for
 * it. Thread-safe.
 *
 * <p>The size is measured once per second while there are writes, and every {@link #IDLE_PERIOD}
 * otherwise. The size of each commit is added immediately, whereas freed space only shows up in the
 * next measurement. While the database is unavailable, the last known size is used.
 */
public final class StoreSize {
  /** The maximum delay before the size reflects pruning and the writes of other instances. */
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(5);

  /**
   * The highest normal ratio of a SQLite page's size to its content. SQLite merges pages that are
   * less than one third full. The fair quota policy ignores unused space up to this ratio, because
   * it can't be attributed to any key and compaction doesn't free it.
   */
  public static final int PAGE_OVERHEAD_FACTOR_MAX = 3;

  private static final Logger log = LoggerFactory.getLogger(StoreSize.class);

  private final LogMaintenance revisionLog;
  private final Clock clock;
  private final AtomicLong bytesSinceMeasurement = new AtomicLong();
  private final @Nullable LongSupplier rowBytes;
  private volatile LogSize measured;
  private volatile long measuredNanos;

  /**
   * Takes the initial measurement.
   *
   * @param rowBytes supplies the total size of the rows in the index, which the fair quota policy
   *     uses instead of the size that the database reports; null to use only the database's figure
   */
  public StoreSize(LogMaintenance revisionLog, @Nullable LongSupplier rowBytes, Clock clock)
      throws LogException {
    this.clock = clock;
    measuredNanos = clock.nanoTime();
    this.revisionLog = revisionLog;
    this.rowBytes = rowBytes;
    this.measured = revisionLog.size();
  }

  /** Returns the most recently measured size. */
  public LogSize measured() {
    LogSize last = measured;
    long inUse = corrected(last.bytesInUse());
    return new LogSize(Math.max(last.bytes(), inUse), inUse);
  }

  /** Returns the bytes in use at the last measurement, plus the bytes committed since then. */
  public long bytesInUse() {
    return corrected(measured.bytesInUse() + bytesSinceMeasurement.get());
  }

  private long corrected(long bytesInUse) {
    if (rowBytes == null) {
      return bytesInUse;
    }
    return switch (revisionLog.sizing()) {
      case EXACT -> Math.max(rowBytes.getAsLong(), bytesInUse / PAGE_OVERHEAD_FACTOR_MAX);
      case ESTIMATED -> Math.max(1, rowBytes.getAsLong());
      case COMPRESSED -> Math.clamp(rowBytes.getAsLong(), 1, bytesInUse);
    };
  }

  /** Adds the size of a commit to the running total. */
  public void committed(List<Change> changes) {
    long bytes = 0;
    for (Change change : changes) {
      bytes += change.bytes();
    }
    bytesSinceMeasurement.addAndGet(bytes);
  }

  /** Queries the database for the size. */
  public synchronized void measure() {
    long counted = bytesSinceMeasurement.get();
    try {
      measured = revisionLog.size();
      measuredNanos = clock.nanoTime();
      bytesSinceMeasurement.addAndGet(-counted);
    } catch (LogException e) {
      log.atDebug()
          .setCause(e)
          .log("could not measure the size of the database; using the last known size");
    }
  }

  /**
   * Returns whether it is time to call {@link #measure}, either because something has been
   * committed or because the last measurement is stale.
   */
  public boolean isDue() {
    return bytesSinceMeasurement.get() != 0
        || clock.nanoTime() - measuredNanos >= IDLE_PERIOD.toNanos();
  }

  /** Registers the size metrics. Must be called only once. */
  public void register(Registrar register) {
    register.gauge(
        "Size of the database in bytes.",
        () -> measured().bytes(),
        "rowan_db_size_bytes",
        "etcd_mvcc_db_total_size_in_bytes");
    register.gauge(
        "Size of the database in bytes, without space that is free for reuse.",
        () -> measured().bytesInUse(),
        "rowan_db_size_in_use_bytes",
        "etcd_mvcc_db_total_size_in_use_in_bytes");
  }
}
