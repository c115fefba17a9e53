package dev.rowan.store.compaction;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Collects the rows that are in the log but missing from the index, along with their end revisions.
 * Such rows appear when a failover undoes pruning. Not thread-safe.
 */
final class UnindexedRows implements CommitLog.LoadVisitor {
  private final KeyIndexView view;
  private final Predicate<byte[]> kept;

  /**
   * The collected puts whose end revision isn't known yet. Maps each key to an index into {@link
   * #ids}.
   */
  private final Map<ByteString, Integer> open = new HashMap<>();

  private long[] ids = new long[64];
  private long[] ends = new long[64];
  private int size;

  /**
   * @param kept tests whether the history retains a key's rows
   */
  UnindexedRows(KeyIndexView view, Predicate<byte[]> kept) {
    this.view = view;
    this.kept = kept;
  }

  @Override
  public void meta(MetaRow row) {}

  @Override
  public void row(
      long id, byte[] key, long createRevision, long version, long leaseId, int valueBytes) {
    Integer before = open.isEmpty() ? null : open.remove(ByteString.copyFrom(key));
    if (before != null) {
      ends[before] = RowId.revision(id);
    }
    if (RowId.revision(id) > view.compactRevision()) {
      return;
    }
    KeyEntry entry = view.get(key);
    if (entry == null || !entry.retainsRow(id)) {
      add(id, key, version == 0);
    }
  }

  private void add(long id, byte[] key, boolean deletion) {
    if (size == ids.length) {
      ids = Arrays.copyOf(ids, 2 * size);
      ends = Arrays.copyOf(ends, 2 * size);
    }
    ids[size] = id;
    if (kept.test(key) && deletion) {
      ends[size] = RowId.revision(id);
    } else if (kept.test(key)) {
      open.put(ByteString.copyFrom(key), size);
    }
    size++;
  }

  int size() {
    return size;
  }

  /** Returns row IDs in ascending order, so that a key's tombstone is removed after its puts. */
  long[] ids(int from, int to) {
    return Arrays.copyOfRange(ids, from, to);
  }

  /** Returns the rows' end revisions, in the form that {@link History#move} expects. */
  long[] ends(int from, int to) {
    return Arrays.copyOfRange(ends, from, to);
  }
}
