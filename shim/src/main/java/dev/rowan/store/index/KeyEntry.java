package dev.rowan.store.index;

import dev.rowan.dialects.RowId;
import java.util.Arrays;

/**
 * A key with all its kept changes, as of the newest one. Immutable, and safe for any thread.
 *
 * <p>The entries of one key share an array of older rows. When a new entry supersedes the newest,
 * the latter's row is written into the slots behind its own history. No entry reads beyond its own
 * {@code count}, and the slots at an entry's count only ever hold that entry's row. So published
 * entries stay intact when a batch is rolled back and the key is changed again.
 */
public final class KeyEntry {
  /** Approximate bytes of a row in the database, without its key and value. */
  public static final int ROW_BYTES = 64;

  private static final long[] NO_HISTORY = {};

  private final byte[] key;

  /**
   * Two slots for each older row, in ascending order: its id, or {@code ~id} for a deletion, and
   * the bytes of all rows up to it.
   */
  private final long[] history;

  private final int count;

  /** Bytes of the newest row. */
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

  /** The bytes that a row counts for. */
  public static int rowBytes(int keyBytes, int valueBytes) {
    return ROW_BYTES + keyBytes + valueBytes;
  }

  /** The entry of a single row. Version 0 is a deletion. */
  static KeyEntry of(
      byte[] key, long id, long createRevision, long version, long leaseId, int valueBytes) {
    int bytes = rowBytes(key.length, valueBytes);
    return version == 0
        ? new KeyEntry(key, NO_HISTORY, 0, bytes, id, 0, 0, 0)
        : new KeyEntry(key, NO_HISTORY, 0, bytes, id, createRevision, version, leaseId);
  }

  /** Creates the entry after later changes. Only the writer calls it, on the newest entry. */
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

  private static int grown(int length) {
    return length + (length >> 1) + 1;
  }

  /** The key. Don't modify it. */
  public byte[] key() {
    return key;
  }

  /** Row id of the newest change. */
  public long id() {
    return id;
  }

  /** Revision of the newest change. */
  public long modRevision() {
    return RowId.revision(id);
  }

  /** Revision of the put that created the key; 0 if the newest change is a deletion. */
  public long createRevision() {
    return createRevision;
  }

  /** Number of puts since the key was created; 0 if the newest change is a deletion. */
  public long version() {
    return version;
  }

  /** Lease of the newest change, 0 if none. */
  public long leaseId() {
    return leaseId;
  }

  /** Whether the newest change is a deletion. */
  public boolean deleted() {
    return version == 0;
  }

  /** Number of kept changes, at least 1. */
  public int changesKept() {
    return count + 1;
  }

  /** Bytes of the newest row; 0 if that is a deletion. */
  public int liveBytes() {
    return deleted() ? 0 : bytes;
  }

  /** Bytes of all kept rows. */
  public long keptBytes() {
    return oldestBytes(count) + bytes;
  }

  private long oldestBytes(int changes) {
    return changes == 0 ? 0 : history[2 * changes - 1];
  }

  /** Number of kept changes after one revision, up to and including another. */
  public int changesBetween(long afterRevision, long throughRevision) {
    return lastThrough(throughRevision) - lastThrough(afterRevision);
  }

  /** Row id of the put that is visible at a revision; 0 if the key doesn't exist there. */
  public long idAt(long revision) {
    int at = lastThrough(revision);
    return at < 0 ? 0 : Math.max(signed(at), 0);
  }

  /** Whether a row is among the kept changes. */
  public boolean keeps(long rowId) {
    int at = lastThrough(RowId.revision(rowId));
    while (at >= 0 && unsigned(signed(at)) > rowId) {
      at--;
    }
    return at >= 0 && unsigned(signed(at)) == rowId;
  }

  /** The change at an index, from the oldest: its row id, or {@code ~id} for a deletion. */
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

  /** Index of the newest change up to a revision; -1 if there is none. */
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

  /** Visits the kept changes of these revisions, the oldest first. */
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
   * The put that was visible one revision before a change; 0 if there was none, or if the change's
   * own revision deleted the key before.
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
   * Number of changes, from the oldest, that a compaction makes unreadable. These are all changes
   * before the newest one up to the compact revision, and that one too if it is a deletion at an
   * older revision.
   */
  int garbageCount(long compactRevision) {
    int at = lastThrough(compactRevision);
    boolean spent = at >= 0 && signed(at) < 0 && revisionOf(at) < compactRevision;
    return spent ? at + 1 : Math.max(at, 0);
  }

  /** Copies the row ids of the oldest changes. */
  void copyIds(int changes, long[] target, int offset) {
    for (int i = 0; i < changes; i++) {
      target[offset + i] = unsigned(signed(i));
    }
  }

  /**
   * Copies the ends of the oldest changes: the revision of the next change, and of a deletion its
   * own. A put among them is always followed by another change.
   */
  void copyEnds(int changes, long[] target, int offset) {
    for (int i = 0; i < changes; i++) {
      target[offset + i] = revisionOf(signed(i) < 0 ? i : i + 1);
    }
  }

  /** The smallest compact revision at which this key has garbage. */
  long garbageFrom() {
    long superseded = count == 0 ? Long.MAX_VALUE : revisionOf(1);
    return signed(0) < 0 ? Math.min(revisionOf(0) + 1, superseded) : superseded;
  }

  /** Creates an entry without the oldest changes. The newest change always stays. */
  KeyEntry withoutOldest(int changes) {
    long[] kept =
        changes == count ? NO_HISTORY : Arrays.copyOfRange(history, 2 * changes, 2 * count);
    for (int slot = 1; slot < kept.length; slot += 2) {
      kept[slot] -= oldestBytes(changes);
    }
    return new KeyEntry(key, kept, count - changes, bytes, id, createRevision, version, leaseId);
  }
}
