package dev.rowan.store.maintenance;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogUpkeep;
import dev.rowan.store.compaction.Pruner;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the store's size show a pruning without delay. Safe for any thread. */
public final class SizeRefresh {
  private static final Logger log = LoggerFactory.getLogger(SizeRefresh.class);

  private final LogUpkeep revisionLog;
  private final StoreSize size;
  private final Executor thread;

  /** Prunings that the size doesn't show yet. */
  private final AtomicInteger pending = new AtomicInteger();

  /** Those of them that have ended since the last refresh began. */
  private final AtomicInteger ended = new AtomicInteger();

  /**
   * @param thread may block for as long as a VACUUM takes
   */
  public SizeRefresh(LogUpkeep revisionLog, StoreSize size, Executor thread) {
    this.revisionLog = revisionLog;
    this.size = size;
    this.thread = thread;
  }

  /** Prunes all compacted rows, runs an action, and then measures the store. Never waits. */
  public void prune(Pruner pruner, Runnable whenPruned) {
    pending.incrementAndGet();
    pruner.whenPruned(() -> {
      whenPruned.run();
      if (ended.getAndIncrement() == 0) {
        try {
          thread.execute(this::refresh);
        } catch (RejectedExecutionException e) {
          pending.addAndGet(-ended.getAndSet(0));
        }
      }
    });
  }

  /** Whether the size still includes rows that are being pruned, or have been. */
  public boolean isPending() {
    return pending.get() > 0;
  }

  private void refresh() {
    int prunings = ended.getAndSet(0);
    try {
      vacuum();
      size.measure();
    } finally {
      pending.addAndGet(-prunings);
    }
  }

  private void vacuum() {
    if (revisionLog.sizing() == LogUpkeep.Sizing.COMPRESSED) {
      try {
        var _ = revisionLog.defragment();
      } catch (LogException e) {
        log.atDebug().setCause(e).log("the database frees the pruned rows later");
      }
    }
  }
}
