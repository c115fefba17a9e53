package dev.rowan.store.maintenance;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogUpkeep;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.host.Threads;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the store's size show a pruning without delay. Safe for any thread. */
public final class SizeRefresh {
  private static final Logger log = LoggerFactory.getLogger(SizeRefresh.class);

  private final LogUpkeep revisionLog;
  private final StoreSize size;
  private final PacedJob job;

  /** Whether rows were pruned after the last refresh began. */
  private volatile boolean outdated;

  public SizeRefresh(LogUpkeep revisionLog, StoreSize size, Threads threads) {
    this.revisionLog = revisionLog;
    this.size = size;
    this.job = new PacedJob(this::refresh, threads.defragmenting, threads.timer);
  }

  /** Starts a refresh. Never waits. */
  public void start() {
    outdated = true;
    job.start();
  }

  private @Nullable Duration refresh() {
    outdated = false;
    if (revisionLog.sizing() == LogUpkeep.Sizing.COMPRESSED) {
      try {
        var _ = revisionLog.defragment();
      } catch (LogException e) {
        log.atDebug().setCause(e).log("the database frees the pruned rows later");
      }
    }
    size.measure();
    return outdated ? Duration.ZERO : null;
  }
}
