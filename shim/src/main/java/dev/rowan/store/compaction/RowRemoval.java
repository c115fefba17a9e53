package dev.rowan.store.compaction;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Stopwatch;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.Garbage;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.log.LogWriter;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Deletes rows from the log, or moves them into the history, between two batches. Thread-safe. */
public final class RowRemoval implements AutoCloseable {
  private final RevisionLog revisionLog;
  private final StoreState state;
  private final Sequencer sequencer;
  private final LogWriter writer;
  private final Metrics metrics;
  private final PruningRepair repair;

  /** The history that receives pruned rows, or null if they are deleted. */
  private volatile @Nullable History history;

  private volatile @Nullable KeptKeys keptKeys;

  /**
   * The result of {@link #prune}.
   *
   * @param to the index just past the last unit of garbage that was removed. If the rows are large,
   *     this may be less than requested
   */
  public record Pruned(int to, Duration took) {
    /** Nothing was removed, because the index has been replaced or a repair must run first. */
    static final Pruned OUTDATED = new Pruned(-1, Duration.ZERO);
  }

  public RowRemoval(
      RevisionLog revisionLog, StoreState state, Sequencer sequencer, LogWriter writer, Host host) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.sequencer = sequencer;
    this.writer = writer;
    this.metrics = host.metrics();
    repair =
        new PruningRepair(revisionLog, state, this, writer::serverChanges, this::repairStep, host);
  }

  /**
   * Retains the pruned rows of some keys in the history. Must be called before the sequencer
   * starts.
   */
  public void retainInHistory(History kept, KeptKeys keys) {
    history = kept;
    keptKeys = keys;
    sequencer.enableTimestamps();
  }

  public PruningRepair repair() {
    return repair;
  }

  Clock clock() {
    return sequencer.clock();
  }

  /**
   * Returns a counter that changes whenever the index is reloaded or the database server changes.
   * Pruning must then start over, because its earlier steps may have been lost.
   */
  public int reloads() {
    return state.reloads() + writer.serverChanges();
  }

  /** Prefetches the rows that {@link #prune} is about to remove. Blocks. */
  void readAhead(long[] ids) throws LogException {
    revisionLog.readAhead(ids);
  }

  /**
   * Removes part of the {@link Garbage}, the rows that compaction has made unreadable. Once the
   * last part is removed, the index drops the corresponding entries.
   *
   * @param from the index of the first unit of garbage to remove
   * @param to the index just past the last unit to remove
   * @param reloads the value of {@link #reloads} before the garbage was found. If writes have been
   *     lost since then, the garbage rows may be live again
   */
  public CompletableFuture<Pruned> prune(
      Garbage garbage, int from, int to, long compactRevision, int reloads) {
    return sequencer.runBetweenBatches(() -> {
      try {
        // If the database was restored from a backup, the garbage rows may be live again.
        writer.checkNotRewound();
        return reloads != reloads() || repair.startIfDue()
            ? Pruned.OUTDATED
            : pruneNow(garbage, from, to, compactRevision);
      } catch (LogException e) {
        writer.health().failed(LogHealth.Call.PRUNING, e);
        throw e;
      }
    });
  }

  private int repairStep(Sequencer.Task<Integer> step) throws InterruptedException {
    return sequencer.runAndAwait(() -> {
      writer.checkNotRewound();
      return step.run();
    });
  }

  boolean keeps(byte[] key) {
    KeptKeys keys = keptKeys;
    return keys != null && keys.test(key);
  }

  /**
   * Removes rows from the front of the given array, and returns how many were removed. Some rows
   * may remain. Runs on the sequencer's thread.
   */
  int remove(long[] ids, long @Nullable [] ends) throws LogException {
    History kept = history;
    if (kept == null || ends == null) {
      revisionLog.prune(ids);
      return ids.length;
    }
    if (LongStream.of(ends).anyMatch(end -> end == 0)) {
      kept.exclude(requireNonNull(keptKeys).dropped());
    }
    return ids.length > 0 ? kept.move(ids, ends) : 0;
  }

  private Pruned pruneNow(Garbage garbage, int from, int end, long compactRevision)
      throws LogException {
    Stopwatch stopwatch = Stopwatch.createStarted();
    long[] ids = garbage.ids(from, end);
    int removed = remove(ids, garbage.ends(from, end));
    int to = removed < ids.length ? from + removed : end;
    state.forget(garbage.keys(from, to), compactRevision);
    long tookNanos = stopwatch.elapsed().toNanos();
    metrics.pruned(tookNanos, removed);
    return new Pruned(to, Duration.ofNanos(tookNanos));
  }

  @Override
  public void close() {
    repair.close();
  }
}
