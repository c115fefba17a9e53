package dev.rowan.store.commit;

import com.google.common.base.Stopwatch;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.index.Garbage;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Deletes rows from the log, or moves them into the history. Runs on the sequencer's thread,
 * between batches.
 */
final class RowRemoval {
  private final LogMaintenance revisionLog;
  private final StoreState state;
  private final Metrics metrics;

  /** The history that receives pruned rows, or null if they are deleted. */
  private volatile @Nullable History history;

  private volatile Predicate<byte[]> keptKeys = _ -> false;

  RowRemoval(LogMaintenance revisionLog, StoreState state, Metrics metrics) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.metrics = metrics;
  }

  /**
   * Sets the history that receives pruned rows, and the filter that selects which keys to retain.
   */
  void retainInHistory(History kept, Predicate<byte[]> keys) {
    history = kept;
    keptKeys = keys;
  }

  boolean keeps(byte[] key) {
    return keptKeys.test(key);
  }

  /**
   * Removes rows from the front of the given array, and returns how many were removed. Some rows
   * may remain.
   */
  int remove(long[] ids, long @Nullable [] ends) throws LogException {
    History kept = history;
    if (kept == null || ends == null) {
      revisionLog.prune(ids);
      return ids.length;
    }
    return ids.length > 0 ? kept.move(ids, ends) : 0;
  }

  /** Removes some of the rows that compaction has made unreadable from the log. */
  Sequencer.Pruned prune(Garbage garbage, int from, int end, long compactRevision)
      throws LogException {
    Stopwatch stopwatch = Stopwatch.createStarted();
    long[] ids = garbage.ids(from, end);
    int removed = remove(ids, garbage.ends(from, end));
    int to = removed < ids.length ? from + removed : end;
    state.forget(garbage.keys(from, to), compactRevision);
    long tookNanos = stopwatch.elapsed().toNanos();
    metrics.pruned(tookNanos, removed);
    return new Sequencer.Pruned(to, Duration.ofNanos(tookNanos));
  }
}
