package dev.rowan.store.apply;

import dev.rowan.store.index.KeyEntry;
import java.util.Arrays;
import java.util.List;

/**
 * The rows that a response needs, with their sizes. The index knows these, so the response's memory
 * can be reserved before anything is read. Not thread-safe.
 */
public final class RowRefs {

  /** The heap for the objects of a row without a value, or for the event of a deletion. */
  private static final int BARE_ROW_BYTES = 96;

  private long[] ids = new long[4];
  private int[] sizes = new int[4];
  private int count;
  private long heapBytes;

  /** Returns the latest rows of the given keys. */
  static RowRefs latest(List<KeyEntry> entries) {
    var refs = new RowRefs();
    entries.forEach(entry -> refs.add(entry, entry.id()));
    return refs;
  }

  /** Returns the heap for one of a key's retained rows. */
  public static long heapBytes(KeyEntry entry, long id) {
    return ValueCache.heapBytes(entry.bytesOf(id));
  }

  /** Returns the memory for a key that is sent without a value. */
  public static long bareBytes(KeyEntry entry) {
    return (long) BARE_ROW_BYTES + entry.key().length;
  }

  public void add(KeyEntry entry, long id) {
    add(id, entry.bytesOf(id));
  }

  void addAll(RowRefs other) {
    for (int i = 0; i < other.count; i++) {
      add(other.ids[i], other.sizes[i]);
    }
  }

  private void add(long id, int size) {
    if (count == ids.length) {
      ids = Arrays.copyOf(ids, 2 * count);
      sizes = Arrays.copyOf(sizes, 2 * count);
    }
    ids[count] = id;
    sizes[count] = size;
    heapBytes += ValueCache.heapBytes(sizes[count++]);
  }

  /** Adds the memory of a part of the response that needs no row. */
  public void addBytes(long bytes) {
    heapBytes += bytes;
  }

  public int count() {
    return count;
  }

  public long[] ids() {
    return Arrays.copyOf(ids, count);
  }

  /** Returns the same rows in ascending order of their ids, without duplicates. */
  RowRefs inIdOrder() {
    var ordered = new RowRefs();
    long[] sorted = ids();
    Arrays.sort(sorted);
    for (long id : sorted) {
      if (ordered.count == 0 || sorted[ordered.count - 1] != id) {
        sorted[ordered.count++] = id;
      }
    }
    ordered.ids = sorted;
    ordered.sizes = new int[ordered.count];
    for (int i = 0; i < count; i++) {
      ordered.sizes[Arrays.binarySearch(sorted, 0, ordered.count, ids[i])] = sizes[i];
    }
    return ordered;
  }

  long id(int index) {
    return ids[index];
  }

  /** Returns the size of a row in the database. */
  int size(int index) {
    return sizes[index];
  }

  public long heapBytes() {
    return heapBytes;
  }
}
