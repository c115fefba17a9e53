package dev.rowan.store.commit;

import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.apply.Command;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.index.Garbage;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Removes rows from the log, and from the history if there is one. Runs on the sequencer's thread,
 * between batches.
 */
final class RowRemoval {
  private final RevisionLog revisionLog;
  private final StoreState state;
  private final LogReader reader;
  private final Metrics metrics;

  /** Null if pruned rows are deleted. */
  private volatile @Nullable History history;

  RowRemoval(RevisionLog revisionLog, StoreState state, LogReader reader, Metrics metrics) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.reader = reader;
    this.metrics = metrics;
  }

  /** Sets where pruned rows go. */
  void keepIn(History kept) {
    history = kept;
  }

  /** Removes a part of the garbage from the log. */
  Command.Pruned prune(Command.Prune prune) throws LogException {
    long started = System.nanoTime();
    if (revisionLog.shared()) {
      // Fails if the log went backwards. Rows that were garbage may live in a restored backup.
      reader.sync(false);
    }
    Garbage garbage = prune.garbage();
    long[] ids = garbage.ids(prune.from(), prune.to());
    long[] ends = garbage.ends(prune.from(), prune.to());
    History kept = history;
    int removed = ids.length;
    if (kept == null || ends == null) {
      revisionLog.prune(ids);
    } else if (ids.length > 0) {
      removed = kept.move(ids, ends);
    }
    int to = removed < ids.length ? prune.from() + removed : prune.to();
    state.forget(garbage.keys(prune.from(), to), prune.compactRevision());
    long tookNanos = System.nanoTime() - started;
    metrics.pruned(tookNanos, removed);
    return new Command.Pruned(to, Duration.ofNanos(tookNanos));
  }

  /** Deletes the oldest rows of the history, even if it gets no new ones. Returns their number. */
  int expire(Command.ExpireHistory expire) throws LogException {
    History kept = revisionLog.history();
    return kept == null ? 0 : kept.expire(expire.throughEnd(), expire.rowsMax());
  }
}
