package dev.rowan.features.quorum;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the most recent batches, which saves this member's sequencer from reading them from
 * the file. Not thread-safe.
 */
final class RecentBatches {
  /**
   * The maximum total size of the cached rows. The most recent batch is retained even if it is
   * larger.
   */
  private static final long BYTES_MAX = 2L << 20;

  /** The heap of a row besides its key and value. */
  private static final int ROW_BYTES = 128;

  private static final int COUNT_MAX = 1_000;

  /** A batch with more rows isn't cached, because the sequencer reads it from the file anyway. */
  private static final int BATCH_ROWS_MAX = 10_000;

  private final Deque<Batch> batches = new ArrayDeque<>();
  private long bytes;

  void add(Batch batch) {
    if (batch.rows().size() > BATCH_ROWS_MAX) {
      clear();
      return;
    }
    batches.addLast(batch);
    bytes += bytes(batch);
    while (batches.size() > 1 && (bytes > BYTES_MAX || batches.size() > COUNT_MAX)) {
      bytes -= bytes(batches.removeFirst());
    }
  }

  private static long bytes(Batch batch) {
    long bytes = 0;
    for (LogRow row : batch.rows()) {
      bytes += ROW_BYTES + row.key().size() + row.value().size();
    }
    for (MetaRow row : batch.meta()) {
      bytes += row.blob() == null ? 0 : row.blob().size();
    }
    return bytes;
  }

  /**
   * Evicts the batches that start at or before a pruned revision. Reads of those batches then go to
   * the file, which reports that the rows were pruned.
   */
  void pruned(long revision) {
    while (!batches.isEmpty() && firstRevision(batches.getFirst()) <= revision) {
      bytes -= bytes(batches.removeFirst());
    }
  }

  private static long firstRevision(Batch batch) {
    return batch.rows().isEmpty() ? batch.revision() : batch.rows().getFirst().revision();
  }

  void clear() {
    batches.clear();
    bytes = 0;
  }

  /**
   * Returns the changes since the caller's last known head.
   *
   * @param now the head after the most recent batch
   * @return null if the cache doesn't reach back that far, or if there are more than {@code
   *     rowsMax} rows
   */
  @Nullable Changes since(Head known, Head now, int rowsMax) {
    Deque<Batch> following = after(known);
    List<LogRow> rows = new ArrayList<>();
    Map<MetaId, MetaRow> meta = new HashMap<>();
    for (Batch batch : following) {
      rows.addAll(batch.rows());
      batch.meta().forEach(row -> meta.put(new MetaId(row.bucket(), row.id()), row));
    }
    if (following.isEmpty() || rows.size() > rowsMax) {
      return null;
    }
    return new Changes(now, rows, List.copyOf(meta.values()), false);
  }

  /**
   * Returns the batches after the caller's last known head, or an empty deque if they aren't all
   * cached. Usually there is only one such batch.
   */
  private Deque<Batch> after(Head known) {
    Deque<Batch> following = new ArrayDeque<>();
    for (Batch batch : batches.reversed()) {
      following.addFirst(batch);
      if (known.precedes(batch)) {
        return following;
      }
    }
    return new ArrayDeque<>();
  }

  private record MetaId(String bucket, ByteString id) {}
}
