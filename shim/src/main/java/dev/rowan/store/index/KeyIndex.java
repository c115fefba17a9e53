package dev.rowan.store.index;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.RowId;
import org.jspecify.annotations.Nullable;

/**
 * The key index: a sorted in-memory map from each key to its retained changes.
 *
 * <p>There is a single writer thread. Any thread may call {@link #view}.
 *
 * <h2>Key entries</h2>
 *
 * In this example, a row id is written as revision/sub, and ~ marks a deletion. Key a is put at
 * revisions 2 and 3, deleted at 4, and put again at 5, after key b. These are its successive
 * entries:
 *
 * <pre>
 *  change      older rows        newest   create  version
 *  put a                         2/0      2       1
 *  put a       2/0               3/0      2       2
 *  delete a    2/0 3/0           4/0      0       0        (version 0: deleted)
 *  put b, a    2/0 3/0 ~4/0      5/1      5       1
 * </pre>
 *
 * The entries share the array of older rows, and each reads only its own part. The last entry can
 * serve a read at any revision: at 3 the visible row is 3/0, at 4 there is none, and from 5 onwards
 * it is 5/1. A compaction at 3 turns 2/0 into garbage. After a compaction at 4, 2/0 and 3/0 are
 * garbage, but the deletion is retained for watches that start at 4. After a compaction at 5, all
 * older rows are garbage; once they have been deleted, {@link #forget} leaves only 5/1. A deleted
 * key disappears from the index after a compaction at a revision later than its deletion.
 *
 * <h2>The tree</h2>
 *
 * The entries are stored in a B+tree. Each node keeps four summaries of its subtree: the number of
 * live keys, to compute counts and ranks in O(log n); the total size of its rows, to compute the
 * size of any range; its latest revision, to find the changes since a revision; and the lowest
 * compact revision at which it has garbage. The first change in a batch copies the nodes on its
 * path, and later changes in the batch modify the copies. {@link #publish} makes the new root
 * visible to readers, after which its nodes are never modified. {@link #discard} reverts to the
 * published root.
 *
 * <p>The number of keys at an older revision is the current number, minus the keys created since
 * then, plus the keys deleted since then. In the example, a and b are live at 5 and both were
 * created after 4, so no key was live at 4. For this purpose the index records the last 65,536
 * creations and deletions since it was loaded. It scans the changed leaves instead if that is
 * cheaper, or if the revision is too old.
 *
 * <h2>Measurements</h2>
 *
 * These figures are the best of five rounds of {@code KeyIndexBenchmark}, with 1,000,000 random
 * keys of 36 bytes, compact object headers and the serial collector, on one thread of a shared 2.8
 * GHz Xeon. A key uses 114 bytes, including 48 for the key itself, and a second retained change
 * adds 32. Inserting all keys takes 1.2 s. In batches of 64, a put takes 3.4 µs for a new key and
 * 3.8 µs for an existing key; a put that is published on its own takes 4.8 µs. A get takes 1.6 µs,
 * a scan 0.03 µs per row, counting 100,000 keys 0.2 µs, and a search for garbage that finds none 3
 * ns.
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

  /** Creates an index from a run, which it empties, and publishes it at the given log head. */
  KeyIndex(SortedRun sorted, Head head) {
    tree.build(sorted);
    countHistory = KeyCountHistory.after(head.revision());
    newestRevision = head.revision();
    published =
        new KeyIndexView(
            tree.root(), countHistory, newestRevision, head.compactRevision(), head.position());
    tree.beginBatch(tree.root());
  }

  /** Returns the published state. May be called from any thread. */
  public KeyIndexView view() {
    return published;
  }

  /**
   * Returns a view that includes the unpublished changes, at the revision of the latest change.
   * Only the writer may use the view, and only until the next change.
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

  /**
   * Returns a key's entry, including unpublished changes, or null if the index retains no change
   * for the key.
   */
  public @Nullable KeyEntry get(byte[] key) {
    return tree.find(key);
  }

  /** Records a put. The key array is not copied. The row ids for each key must be ascending. */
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
   * Records a row that was read from the log. Older rows of the key may be missing because they
   * were pruned. Version 0 marks a deletion. The key array is not copied.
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
   * Removes the changes of a key that are garbage at the given compact revision, and removes the
   * key itself if no changes remain. The caller deletes the rows from the log, either before or
   * after this call.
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
   * Makes all unpublished changes visible to readers.
   *
   * @param revision the revision to publish, which must not be lower than that of the latest change
   * @param position the log position that corresponds to this state
   */
  public void publish(long revision, long compactRevision, long position) {
    if (revision < newestRevision) {
      throw new IllegalArgumentException(
          "cannot publish at revision "
              + revision
              + " because there are changes at revision "
              + newestRevision);
    }
    newestRevision = revision;
    working = null;
    published = new KeyIndexView(tree.root(), countHistory, revision, compactRevision, position);
    tree.beginBatch(tree.root());
  }

  /** Rolls back all unpublished changes. */
  public void discard() {
    KeyIndexView view = published;
    countHistory = view.countHistory();
    newestRevision = view.revision();
    working = null;
    tree.beginBatch(view.root());
  }

  /**
   * Replaces this index's state with the published state of another index. The other index must not
   * be used afterwards.
   */
  public void replaceBy(KeyIndex other) {
    KeyIndexView view = other.published;
    countHistory = view.countHistory();
    newestRevision = view.revision();
    working = null;
    published = view;
    tree.beginBatchFrom(other.tree);
  }
}
