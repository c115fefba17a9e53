package dev.rowan.store.maintenance;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.store.compaction.Pruner;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refreshes the store's reported size immediately after pruning. Thread-safe. */
public final class SizeRefresh {
  private static final Logger log = LoggerFactory.getLogger(SizeRefresh.class);

  private final LogMaintenance revisionLog;
  private final StoreSize size;
  private final Executor thread;

  /** The number of pruning runs that the reported size doesn't reflect yet. */
  private final AtomicInteger pending = new AtomicInteger();

  /** The number of pruning runs that have finished and are waiting for the next refresh. */
  private final AtomicInteger finished = new AtomicInteger();

  /**
   * Creates the refresher.
   *
   * @param thread an executor that may be blocked for the duration of a VACUUM
   */
  public SizeRefresh(LogMaintenance revisionLog, StoreSize size, Executor thread) {
    this.revisionLog = revisionLog;
    this.size = size;
    this.thread = thread;
  }

  /**
   * Prunes all compacted rows, runs the given action, and then measures the store's size. This
   * method doesn't block.
   */
  public void prune(Pruner pruner, Runnable whenPruned) {
    pending.incrementAndGet();
    pruner.whenPruned(() -> {
      whenPruned.run();
      if (finished.getAndIncrement() == 0) {
        try {
          thread.execute(this::refresh);
        } catch (RejectedExecutionException e) {
          pending.addAndGet(-finished.getAndSet(0));
        }
      }
    });
  }

  /**
   * Returns whether the reported size still includes rows that have been pruned or are being
   * pruned.
   */
  public boolean isPending() {
    return pending.get() > 0;
  }

  private void refresh() {
    int prunings = finished.getAndSet(0);
    try {
      vacuum();
      size.measure();
    } finally {
      pending.addAndGet(-prunings);
    }
  }

  private void vacuum() {
    if (revisionLog.sizing() == LogMaintenance.Sizing.COMPRESSED) {
      try {
        var _ = revisionLog.defragment();
      } catch (LogException e) {
        log.atDebug()
            .setCause(e)
            .log("could not vacuum; the database will free the pruned rows later");
      }
    }
  }
}
