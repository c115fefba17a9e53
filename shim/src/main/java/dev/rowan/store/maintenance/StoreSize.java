package dev.rowan.store.maintenance;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogUpkeep;
import dev.rowan.dialects.LogUpkeep.LogSize;
import dev.rowan.store.apply.Change;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last measured size of the store, so that no request has to query the database for it. Safe
 * for any thread.
 *
 * <p>The size is measured once a second during writes, and every {@link #IDLE_PERIOD} otherwise.
 * Commits add their bytes at once; space that was freed shows at the next measurement. While the
 * database is unavailable, the last size stays.
 */
public final class StoreSize {
  /** The longest delay until changes by pruning and by other instances show. */
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(5);

  /**
   * SQLite merges pages that are less than a third full. The fair policy doesn't count smaller
   * gaps, because they belong to no owner and no compaction frees them.
   */
  public static final int SPARSEST_PAGES = 3;

  private static final Logger log = LoggerFactory.getLogger(StoreSize.class);

  private final LogUpkeep revisionLog;
  private final AtomicLong bytesSince = new AtomicLong();
  private final @Nullable LongSupplier rowBytes;
  private volatile LogSize measured;
  private volatile long measuredNanos = System.nanoTime();

  /**
   * Measures the size for the first time.
   *
   * @param rowBytes the bytes of the rows in the index, which the fair quota policy counts instead
   *     of the database's figure; null for that figure alone
   */
  public StoreSize(LogUpkeep revisionLog, @Nullable LongSupplier rowBytes) throws LogException {
    this.revisionLog = revisionLog;
    this.rowBytes = rowBytes;
    this.measured = revisionLog.size();
  }

  /** As last measured. */
  public LogSize measured() {
    LogSize last = measured;
    long inUse = corrected(last.bytesInUse());
    return new LogSize(Math.max(last.bytes(), inUse), inUse);
  }

  /** The measured bytes in use plus the commits since. */
  public long bytesInUse() {
    return corrected(measured.bytesInUse() + bytesSince.get());
  }

  private long corrected(long bytesInUse) {
    if (rowBytes == null) {
      return bytesInUse;
    }
    return switch (revisionLog.sizing()) {
      case EXACT -> Math.max(rowBytes.getAsLong(), bytesInUse / SPARSEST_PAGES);
      case ESTIMATED -> Math.max(1, rowBytes.getAsLong());
      case COMPRESSED -> Math.clamp(rowBytes.getAsLong(), 1, bytesInUse);
    };
  }

  /** Adds the bytes of a commit. */
  public void committed(List<Change> changes) {
    long bytes = 0;
    for (Change change : changes) {
      bytes += change.bytes();
    }
    bytesSince.addAndGet(bytes);
  }

  /** Queries the database for the size. */
  public synchronized void measure() {
    long counted = bytesSince.get();
    try {
      measured = revisionLog.size();
      measuredNanos = System.nanoTime();
      bytesSince.addAndGet(-counted);
    } catch (LogException e) {
      log.atDebug().setCause(e).log("the size of the database stays the last known");
    }
  }

  /** Whether to {@link #measure}: something was committed, or the last measurement is old. */
  public boolean isDue() {
    return bytesSince.get() != 0 || System.nanoTime() - measuredNanos >= IDLE_PERIOD.toNanos();
  }

  /** Exports the size. Called once. */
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
