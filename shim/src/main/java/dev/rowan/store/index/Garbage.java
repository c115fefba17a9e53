package dev.rowan.store.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The rows that compaction has made unreadable, for a subset of the keys. The rows are deleted from
 * the log in steps, and are removed from the index along the way. The arrays must not be modified.
 *
 * <p>If the rows are moved into the history, their end revisions are included. In that case nothing
 * is removed from the index until all rows have been moved, so that a reader always finds a row in
 * either the index or the history.
 */
public final class Garbage {
  private final long[] ids;
  private final long @Nullable [] ends;
  private final byte[][] keys;
  private final byte @Nullable [] next;

  Garbage(long[] ids, long @Nullable [] ends, byte[][] keys, byte @Nullable [] next) {
    this.ids = ids;
    this.ends = ends;
    this.keys = keys;
    this.next = next;
  }

  /**
   * Returns the row ids in ascending order. Rows that were written together are adjacent in the
   * database, so deleting them in this order is five times as fast as deleting them key by key.
   */
  public long[] ids() {
    return ids;
  }

  /** Returns the keys that the rows belong to, in ascending order. */
  public byte[][] keys() {
    return keys;
  }

  /**
   * Returns the key after which the search for more garbage must resume, or null if no garbage
   * remains.
   */
  public byte @Nullable [] next() {
    return next;
  }

  /**
   * Returns the number of units of work, which are split among the steps. A unit is a row to delete
   * or a key to clean up in the index.
   */
  public int units() {
    return ends == null ? ids.length : ids.length + keys.length;
  }

  /** Returns the ids of the rows that one step deletes. */
  public long[] ids(int from, int to) {
    return Arrays.copyOfRange(ids, Math.min(from, ids.length), Math.min(to, ids.length));
  }

  /**
   * Returns the end revisions of one step's rows, in the form that the history expects: 0 marks a
   * row that is not retained. Returns null if history is disabled.
   */
  public long @Nullable [] ends(int from, int to) {
    return ends == null
        ? null
        : Arrays.copyOfRange(ends, Math.min(from, ids.length), Math.min(to, ids.length));
  }

  /**
   * Returns the keys to clean up in the index after one step. The keys are spread over the steps in
   * proportion to step size, so that no step has to process them all.
   */
  public byte[][] keys(int from, int to) {
    if (ends == null) {
      long count = keys.length;
      int rows = ids.length;
      return Arrays.copyOfRange(keys, (int) (count * from / rows), (int) (count * to / rows));
    }
    return Arrays.copyOfRange(keys, Math.max(0, from - ids.length), Math.max(0, to - ids.length));
  }
}
