package dev.rowan.store.index;

import dev.rowan.dialects.RowId;
import java.util.Arrays;

/**
 * A key and all of its retained changes, up to its latest change. Immutable and thread-safe.
 *
 * <p>All entries for the same key share one array of older rows. When an entry is superseded, its
 * latest row is written to the array at index {@code count}. The entry itself only reads below that
 * index, and any repeated write stores the same row. Published entries therefore stay intact when a
 * batch is rolled back and the key is changed again.
 */
public final class KeyEntry {
  /** The approximate size of a row in the database, in bytes, excluding its key and value. */
  public static final int ROW_BYTES = 64;

  /** The measured heap usage of an entry and its slot in the tree, excluding the key's bytes. */
  private static final int ENTRY_HEAP_BYTES = 80;

  /** The measured heap usage of each older row. */
  public static final int OLDER_ROW_HEAP_BYTES = 24;

  /** The heap for a key's element in its lease's set, which shares the key's bytes. */
  private static final int LEASED_HEAP_BYTES = 56;

  /**
   * Older rows beyond this number are charged three times. Their array is copied when it grows or
   * is pruned, and the heap must have room for both copies of a long one.
   */
  private static final int SHORT_HISTORY_ROWS = 10_000;

  private static final long[] NO_HISTORY = {};

  private final byte[] key;

  /**
   * The older rows in ascending order, with two slots for each row: its id ({@code ~id} for a
   * deletion), and the cumulative size in bytes of all rows up to and including it.
   */
  private final long[] history;

  private final int count;

  /** The size of the latest row, in bytes. */
  private final int bytes;

  private final long id;
  private final long createRevision;
  private final long version;
  private final long leaseId;

  private KeyEntry(
      byte[] key,
      long[] history,
      int count,
      int bytes,
      long id,
      long createRevision,
      long version,
      long leaseId) {
    this.key = key;
    this.history = history;
    this.count = count;
    this.bytes = bytes;
    this.id = id;
    this.createRevision = createRevision;
    this.version = version;
    this.leaseId = leaseId;
  }

  /** Returns the estimated size of a row in the database, in bytes. */
  public static int rowBytes(int keyBytes, int valueBytes) {
    return ROW_BYTES + keyBytes + valueBytes;
  }

  /** Creates an entry for a single row. Version 0 marks a deletion. */
  static KeyEntry of(
      byte[] key, long id, long createRevision, long version, long leaseId, int valueBytes) {
    int bytes = rowBytes(key.length, valueBytes);
    return version == 0
        ? new KeyEntry(key, NO_HISTORY, 0, bytes, id, 0, 0, 0)
        : new KeyEntry(key, NO_HISTORY, 0, bytes, id, createRevision, version, leaseId);
  }

  /**
   * Returns a new entry that appends the changes in {@code later} to this entry's changes. Only the
   * writer may call this method, and only on a key's latest entry.
   */
  KeyEntry followedBy(KeyEntry later) {
    long nextId = unsigned(later.signed(0));
    if (nextId <= id) {
      throw new IllegalArgumentException("row " + nextId + " does not follow row " + id);
    }
    int older = count + 1 + later.count;
    long[] rows =
        2 * older <= history.length
            ? history
            : Arrays.copyOf(history, 2 * Math.max(older, grown(count)));
    long kept = keptBytes();
    rows[2 * count] = signed(count);
    rows[2 * count + 1] = kept;
    for (int i = 0; i < later.count; i++) {
      rows[2 * (count + 1 + i)] = later.history[2 * i];
      rows[2 * (count + 1 + i) + 1] = later.history[2 * i + 1] + kept;
    }
    return new KeyEntry(
        key,
        rows,
        older,
        later.bytes,
        later.id,
        later.createRevision,
        later.version,
        later.leaseId);
  }

  /**
   * Returns an entry with the same contents as this one that reuses the memory of another entry for
   * the same key. Row ids alone don't prove that the two are equal, because a database that has
   * lost writes can assign them again.
   */
  KeyEntry reusing(KeyEntry other) {
    boolean equal =
        id == other.id
            && bytes == other.bytes
            && createRevision == other.createRevision
            && version == other.version
            && leaseId == other.leaseId
            && Arrays.equals(history, 0, 2 * count, other.history, 0, 2 * other.count);
    return equal
        ? other
        : new KeyEntry(other.key, history, count, bytes, id, createRevision, version, leaseId);
  }

  private static int grown(int length) {
    return length + (length >> 1) + 1;
  }

  /** Returns the key, which the caller must not modify. */
  public byte[] key() {
    return key;
  }

  /** Returns the row id of the latest change. */
  public long id() {
    return id;
  }

  /** Returns the revision of the latest change. */
  public long modRevision() {
    return RowId.revision(id);
  }

  /**
   * Returns the revision of the put that created the key, or 0 if the latest change is a deletion.
   */
  public long createRevision() {
    return createRevision;
  }

  /**
   * Returns the number of puts since the key was created, or 0 if the latest change is a deletion.
   */
  public long version() {
    return version;
  }

  /** Returns the lease id of the latest change, or 0 if it has no lease. */
  public long leaseId() {
    return leaseId;
  }

  /** Returns whether the latest change is a deletion. */
  public boolean deleted() {
    return version == 0;
  }

  /** Returns the number of retained changes, which is at least 1. */
  public int changesKept() {
    return count + 1;
  }

  /** Returns the size of the latest row in bytes, or 0 if that row is a deletion. */
  public int liveBytes() {
    return deleted() ? 0 : bytes;
  }

  /** Returns the total size of all retained rows, in bytes. */
  public long keptBytes() {
    return oldestBytes(count) + bytes;
  }

  /**
   * Returns the estimated heap usage of this key, in bytes. A live key is charged for its tombstone
   * in advance, so that a deletion never raises the estimate.
   */
  long heapBytes() {
    return heapBytes(key.length, leaseId != 0, deleted() ? count : count + 1);
  }

  /** Returns the estimated heap usage of a key that has the given number of older rows. */
  public static long heapBytes(int keyBytes, boolean leased, long olderRows) {
    return ENTRY_HEAP_BYTES
        + keyBytes
        + (leased ? LEASED_HEAP_BYTES : 0)
        + olderRows * OLDER_ROW_HEAP_BYTES
        + Math.max(0, olderRows - SHORT_HISTORY_ROWS) * 2 * OLDER_ROW_HEAP_BYTES;
  }

  /** Returns the part of {@link #heapBytes()} that no compaction frees. */
  long liveHeapBytes() {
    return deleted() ? 0 : heapBytes(key.length, leaseId != 0, 1);
  }

  /** Returns the size of one of the retained rows, in bytes. */
  public int bytesOf(long rowId) {
    if (rowId == id) {
      return bytes;
    }
    int at = indexOf(rowId);
    return (int) (oldestBytes(at + 1) - oldestBytes(at));
  }

  private long oldestBytes(int changes) {
    return changes == 0 ? 0 : history[2 * changes - 1];
  }

  /**
   * Returns the number of retained changes between two revisions. The first bound is exclusive and
   * the second is inclusive.
   */
  public int changesBetween(long afterRevision, long throughRevision) {
    return lastThrough(throughRevision) - lastThrough(afterRevision);
  }

  /**
   * Returns the row id of the put that is visible at a revision, or 0 if the key doesn't exist at
   * that revision.
   */
  public long idAt(long revision) {
    int at = lastThrough(revision);
    return at < 0 ? 0 : Math.max(signed(at), 0);
  }

  /** Returns whether the given row is one of the retained changes. */
  public boolean retainsRow(long rowId) {
    return indexOf(rowId) >= 0;
  }

  private int indexOf(long rowId) {
    int at = lastThrough(RowId.revision(rowId));
    while (at >= 0 && unsigned(signed(at)) > rowId) {
      at--;
    }
    return at >= 0 && unsigned(signed(at)) == rowId ? at : -1;
  }

  /**
   * Returns the row id of the change at an index, or {@code ~id} if the change is a deletion. Index
   * 0 is the oldest change.
   */
  private long signed(int index) {
    if (index < count) {
      return history[2 * index];
    }
    return version == 0 ? ~id : id;
  }

  private long revisionOf(int index) {
    return RowId.revision(unsigned(signed(index)));
  }

  private static long unsigned(long signedId) {
    return signedId < 0 ? ~signedId : signedId;
  }

  /** Returns the index of the latest change at or before a revision, or -1 if there is none. */
  private int lastThrough(long revision) {
    if (modRevision() <= revision) {
      return count;
    }
    int low = 0;
    int high = count;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (revisionOf(middle) <= revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }

  /** Visits the retained changes in the given range of revisions, oldest first. */
  void changes(long fromRevision, long throughRevision, KeyIndexView.ChangeVisitor visitor) {
    for (int i = lastThrough(fromRevision - 1) + 1; i <= count; i++) {
      long change = signed(i);
      long changeId = unsigned(change);
      if (RowId.revision(changeId) > throughRevision) {
        return;
      }
      visitor.visit(this, changeId, change < 0, previousOf(i));
    }
  }

  /**
   * Returns the row id of the value that the key had one revision before the given change. Returns
   * 0 if the key had no value, or if it was deleted and recreated within the same revision.
   */
  private long previousOf(int index) {
    int previous = index - 1;
    if (previous >= 0 && signed(previous) < 0) {
      return 0;
    }
    while (previous >= 0 && revisionOf(previous) == revisionOf(index)) {
      previous--;
    }
    return previous < 0 ? 0 : Math.max(signed(previous), 0);
  }

  /**
   * Returns how many of the oldest changes a compaction makes unreadable. Of the changes up to the
   * compact revision, only the last stays readable. If that change is a deletion before the compact
   * revision, it is unreadable too.
   */
  int garbageCount(long compactRevision) {
    int at = lastThrough(compactRevision);
    boolean obsoleteDeletion = at >= 0 && signed(at) < 0 && revisionOf(at) < compactRevision;
    return obsoleteDeletion ? at + 1 : Math.max(at, 0);
  }

  /** Copies the row ids of the oldest changes. */
  void copyIds(int changes, long[] target, int offset) {
    for (int i = 0; i < changes; i++) {
      target[offset + i] = unsigned(signed(i));
    }
  }

  /**
   * Copies the end revisions of the oldest changes. A put ends at the revision of the next change,
   * which must exist. A deletion ends at its own revision.
   */
  void copyEnds(int changes, long[] target, int offset) {
    for (int i = 0; i < changes; i++) {
      target[offset + i] = revisionOf(signed(i) < 0 ? i : i + 1);
    }
  }

  /** Returns the lowest compact revision at which this key has garbage. */
  long garbageFrom() {
    long superseded = count == 0 ? Long.MAX_VALUE : revisionOf(1);
    return signed(0) < 0 ? Math.min(revisionOf(0) + 1, superseded) : superseded;
  }

  /**
   * Returns a copy of this entry without its oldest changes. The latest change is always retained.
   */
  KeyEntry withoutOldest(int changes) {
    long[] kept =
        changes == count ? NO_HISTORY : Arrays.copyOfRange(history, 2 * changes, 2 * count);
    for (int slot = 1; slot < kept.length; slot += 2) {
      kept[slot] -= oldestBytes(changes);
    }
    return new KeyEntry(key, kept, count - changes, bytes, id, createRevision, version, leaseId);
  }
}
