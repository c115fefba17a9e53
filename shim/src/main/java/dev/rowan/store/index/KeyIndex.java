package dev.rowan.store.index;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.RowId;
import org.jspecify.annotations.Nullable;

/**
 * The key index: a sorted in-memory map from each key to its kept changes.
 *
 * <p>One thread writes. Any thread may call {@link #view}.
 *
 * <h2>A key</h2>
 *
 * Below, a row id is written as revision/sub, and ~ marks a deletion. Key a is put at 2 and 3,
 * deleted at 4, and put again at 5 after key b. It has these entries, one after the other:
 *
 * <pre>
 *  change      older rows        newest   create  version
 *  put a                         2/0      2       1
 *  put a       2/0               3/0      2       2
 *  delete a    2/0 3/0           4/0      0       0        (version 0: deleted)
 *  put b, a    2/0 3/0 ~4/0      5/1      5       1
 * </pre>
 *
 * They share the array of older rows, and each reads its own part. The last entry answers for every
 * revision: at 3 the visible row is 3/0, at 4 there is none, and from 5 on it is 5/1. A compaction
 * at 3 makes 2/0 garbage. At 4, 2/0 and 3/0 are garbage, while the deletion stays for watches that
 * start at 4. At 5, all older rows are garbage; once they are deleted, {@link #forget} leaves only
 * 5/1. A deleted key disappears with a compaction after its deletion.
 *
 * <h2>The tree</h2>
 *
 * The entries are in a B+tree. Each node knows four things about its subtree: the number of live
 * keys, for counts and ranks in O(log n); the bytes of its rows, for the size of any range; its
 * newest revision, to find changes since a revision; and the lowest compact revision at which it
 * has garbage. The first change of a batch copies the nodes on its path, and later changes of the
 * batch write to the copies. {@link #publish} gives the new root to readers, and nobody changes its
 * nodes afterwards. {@link #discard} goes back to the published root.
 *
 * <p>The number of keys at an older revision is the present number, minus the keys created since,
 * plus those deleted since. In the example, a and b are live at 5 and both were created after 4, so
 * no key was live at 4. The index keeps the last 65,536 creations and deletions since it was
 * loaded. It scans the changed leaves instead if that is less work, or if the revision is too old.
 *
 * <h2>Measured</h2>
 *
 * 1,000,000 random keys of 36 bytes, compact object headers, serial collector, one thread of a
 * shared 2.8 GHz Xeon, best of five rounds of {@code KeyIndexBenchmark}: 114 bytes a key with the
 * key's own 48, and 32 for a second kept change; inserting all 1.2 s; a put in batches of 64 3.4 µs
 * to a new and 3.8 µs to a present key, published singly 4.8 µs; a get 1.6 µs; a scan 0.03 µs a
 * row; a count of 100,000 keys 0.2 µs; garbage where there is none 3 ns.
 */
public final class KeyIndex {
  private final KeyTree tree = new KeyTree();
  private KeyCountHistory countHistory = KeyCountHistory.after(0);
  private long newestRevision;
  private volatile KeyIndexView published;
  private @Nullable KeyIndexView working;

  /** Creates an empty index at revision 0, compact revision -1 and position 0. */
  public KeyIndex() {
    published = new KeyIndexView(tree.root(), countHistory, 0, -1, 0);
    tree.beginBatch(tree.root());
  }

  /** Creates an index that is published at a head, from entries in key order. */
  KeyIndex(KeyEntry[] sorted, Head head) {
    tree.build(sorted);
    countHistory = KeyCountHistory.after(head.revision());
    newestRevision = head.revision();
    published =
        new KeyIndexView(
            tree.root(), countHistory, newestRevision, head.compactRevision(), head.position());
    tree.beginBatch(tree.root());
  }

  /** The published state. Safe for any thread. */
  public KeyIndexView view() {
    return published;
  }

  /**
   * The state with the unpublished changes, at the revision of the newest one. Only the writer may
   * use it, until the next change.
   */
  public KeyIndexView working() {
    KeyIndexView view = working;
    if (view == null) {
      KeyIndexView base = published;
      view =
          new KeyIndexView(
              tree.root(), countHistory, newestRevision, base.compactRevision(), base.position());
      working = view;
    }
    return view;
  }

  /** Finds a key's entry, unpublished changes included; null if no change of the key is kept. */
  public @Nullable KeyEntry get(byte[] key) {
    return tree.find(key);
  }

  /** Records a put. The index keeps the array. The ids of a key must ascend. */
  public KeyEntry put(byte[] key, long id, long leaseId, int valueBytes) {
    KeyEntry before = tree.find(key);
    return before == null || before.deleted()
        ? change(before, key, id, RowId.revision(id), 1, leaseId, valueBytes)
        : change(
            before, key, id, before.createRevision(), before.version() + 1, leaseId, valueBytes);
  }

  /** Records the deletion of a live key. */
  public KeyEntry delete(byte[] key, long id) {
    KeyEntry before = tree.find(key);
    if (before == null || before.deleted()) {
      throw new IllegalArgumentException("row " + id + " deletes a key that is not live");
    }
    return change(before, key, id, 0, 0, 0, 0);
  }

  /**
   * Records a row of the log. Older rows of the key may be missing because they were pruned.
   * Version 0 is a deletion. The index keeps the array.
   */
  public void load(
      byte[] key, long id, long createRevision, long version, long leaseId, int valueBytes) {
    change(tree.find(key), key, id, createRevision, version, leaseId, valueBytes);
  }

  private KeyEntry change(
      @Nullable KeyEntry before,
      byte[] key,
      long id,
      long createRevision,
      long version,
      long leaseId,
      int valueBytes) {
    KeyEntry after = KeyEntry.of(key, id, createRevision, version, leaseId, valueBytes);
    if (before == null) {
      tree.insert(after);
    } else {
      after = before.followedBy(after);
      tree.replace(after);
    }
    boolean wasLive = before != null && !before.deleted();
    if (wasLive == after.deleted()) {
      countHistory = countHistory.plus(id, after.key(), !wasLive);
    }
    newestRevision = Math.max(newestRevision, RowId.revision(id));
    working = null;
    return after;
  }

  /**
   * Drops the garbage of a key at a compact revision, and the key itself if nothing else is left.
   * The caller deletes the rows from the log, before or after.
   */
  public void forget(byte[] key, long compactRevision) {
    KeyEntry entry = tree.find(key);
    int garbage = entry == null ? 0 : entry.garbageCount(compactRevision);
    if (entry == null || garbage == 0) {
      return;
    }
    if (garbage == entry.changesKept()) {
      tree.remove();
    } else {
      tree.shorten(entry.withoutOldest(garbage));
    }
    working = null;
  }

  /**
   * Publishes all changes since the last publication.
   *
   * @param revision at least that of the newest change
   * @param position of the log at this state
   */
  public void publish(long revision, long compactRevision, long position) {
    if (revision < newestRevision) {
      throw new IllegalArgumentException(
          "published at " + revision + " with changes of " + newestRevision);
    }
    newestRevision = revision;
    working = null;
    published = new KeyIndexView(tree.root(), countHistory, revision, compactRevision, position);
    tree.beginBatch(tree.root());
  }

  /** Undoes all changes since the last publication. */
  public void discard() {
    KeyIndexView view = published;
    countHistory = view.countHistory();
    newestRevision = view.revision();
    working = null;
    tree.beginBatch(view.root());
  }

  /** Replaces the state by the one that another index has published. Don't use that index again. */
  public void replaceBy(KeyIndex other) {
    KeyIndexView view = other.published;
    countHistory = view.countHistory();
    newestRevision = view.revision();
    working = null;
    published = view;
    tree.beginBatchFrom(other.tree);
  }
}
