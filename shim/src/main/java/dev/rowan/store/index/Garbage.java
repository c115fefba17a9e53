package dev.rowan.store.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Rows that compaction made unreadable: all those of some keys. They are deleted in steps, and the
 * index forgets them meanwhile. Nobody modifies the arrays.
 *
 * <p>If the rows move into a history, they come with their ends. Then the index forgets nothing
 * before all rows have moved, so that a reader finds each row in one of the two.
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
   * Row ids, ascending. Rows that were written together lie together in the database, so deleting
   * them in this order takes a fifth of the time of deleting them key by key.
   */
  public long[] ids() {
    return ids;
  }

  /** The keys that the rows belong to, ascending. */
  public byte[][] keys() {
    return keys;
  }

  /** The last key if there is more garbage after it, else null. */
  public byte @Nullable [] next() {
    return next;
  }

  /** Units of work. A step takes some of them: rows to delete, and keys to forget. */
  public int units() {
    return ends == null ? ids.length : ids.length + keys.length;
  }

  /** The row ids of a step. */
  public long[] ids(int from, int to) {
    return Arrays.copyOfRange(ids, Math.min(from, ids.length), Math.min(to, ids.length));
  }

  /**
   * The ends of a step's rows, as a history takes them; 0 for rows that it doesn't keep. Null if
   * there is no history.
   */
  public long @Nullable [] ends(int from, int to) {
    return ends == null
        ? null
        : Arrays.copyOfRange(ends, Math.min(from, ids.length), Math.min(to, ids.length));
  }

  /** The keys to be forgotten after a step: as many as rows, so that no step has to forget all. */
  public byte[][] keys(int from, int to) {
    if (ends == null) {
      long count = keys.length;
      int rows = ids.length;
      return Arrays.copyOfRange(keys, (int) (count * from / rows), (int) (count * to / rows));
    }
    return Arrays.copyOfRange(keys, Math.max(0, from - ids.length), Math.max(0, to - ids.length));
  }
}
