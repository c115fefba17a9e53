package dev.rowan.store.index;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.store.model.StoreView;
import java.util.Arrays;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the key index at one revision. A view is immutable once it is published, so any
 * thread can read it without locking.
 *
 * <p>Ranges include {@code from} and exclude {@code to}, in unsigned byte order. A null {@code to}
 * means that the range has no upper bound. A range that ends before it starts is empty.
 */
public final class KeyIndexView implements StoreView {
  private final Node root;
  private final KeyCountHistory countHistory;
  private final long revision;
  private final long compactRevision;
  private final long position;

  KeyIndexView(
      Node root, KeyCountHistory countHistory, long revision, long compactRevision, long position) {
    this.root = root;
    this.countHistory = countHistory;
    this.revision = revision;
    this.compactRevision = compactRevision;
    this.position = position;
  }

  /** Receives entries in key order. */
  public interface Visitor {
    /** Visits one entry, and returns whether the iteration should continue. */
    boolean visit(KeyEntry entry);
  }

  /** Receives the keys that exist at a revision, in key order. */
  public interface RowVisitor {
    /**
     * Receives a key and the id of its visible row. Returns whether the iteration should continue.
     */
    boolean visit(KeyEntry entry, long id);
  }

  /** Receives changes in key order. The changes of each key arrive oldest first. */
  public interface ChangeVisitor {
    /**
     * Receives one change.
     *
     * @param previousId the row id of the put that was visible at the previous revision (W-8); 0 if
     *     there was no such put, if it is not retained, or if this change creates the key
     */
    void visit(KeyEntry entry, long id, boolean deletion, long previousId);
  }

  Node root() {
    return root;
  }

  KeyCountHistory countHistory() {
    return countHistory;
  }

  @Override
  public long revision() {
    return revision;
  }

  @Override
  public long compactRevision() {
    return compactRevision;
  }

  @Override
  public boolean awaitsPruning() {
    return root.garbageFrom <= compactRevision;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public long rowAt(ByteString key, long atRevision) {
    KeyEntry entry = get(key.toByteArray());
    return entry == null ? -1 : entry.idAt(atRevision);
  }

  @Override
  public void forEachKey(ObjLongConsumer<ByteString> visitor) {
    forEachLive(
        new byte[0],
        null,
        (entry, id) -> {
          visitor.accept(UnsafeByteOperations.unsafeWrap(entry.key()), id);
          return true;
        });
  }

  @Override
  public LongStream liveRows() {
    LongStream.Builder ids = LongStream.builder();
    forEachLive(
        new byte[0],
        null,
        (_, id) -> {
          ids.add(id);
          return true;
        });
    return ids.build();
  }

  /**
   * Returns a key's entry, whose latest change may be a deletion. Returns null if the index retains
   * no change for the key.
   */
  public @Nullable KeyEntry get(byte[] key) {
    Node node = root;
    while (node instanceof InnerNode inner) {
      node = inner.children[inner.slot(key)];
    }
    LeafNode leaf = (LeafNode) node;
    int at = leaf.search(key);
    return at < 0 ? null : leaf.entries[at];
  }

  /** Visits the entries in a range, including the entries of deleted keys. */
  public void forEach(byte[] from, byte @Nullable [] to, Visitor visitor) {
    visit(root, from, to, 0, visitor);
  }

  /** Visits the keys in a range that are live at the latest revision. */
  public void forEachLive(byte[] from, byte @Nullable [] to, RowVisitor visitor) {
    visit(root, from, to, 1, e -> e.deleted() || visitor.visit(e, e.id()));
  }

  /**
   * Visits the keys in a range that are live at the given revision, which must not have been
   * compacted.
   */
  public void forEachAt(byte[] from, byte @Nullable [] to, long atRevision, RowVisitor visitor) {
    if (atRevision >= revision) {
      forEachLive(from, to, visitor);
      return;
    }
    Visitor visible =
        entry -> {
          long id = entry.idAt(atRevision);
          return id == 0 || visitor.visit(entry, id);
        };
    visit(root, from, to, 0, visible);
  }

  /**
   * Visits the entries in a range, skipping subtrees that have fewer than {@code liveMin} live
   * keys. Returns false if the visitor stopped the iteration.
   */
  private static boolean visit(
      Node node, byte @Nullable [] from, byte @Nullable [] to, int liveMin, Visitor visitor) {
    if (node.live < liveMin) {
      return true;
    }
    switch (node) {
      case LeafNode leaf -> {
        int end = leaf.to(to);
        for (int i = leaf.from(from); i < end; i++) {
          if (!visitor.visit(leaf.entries[i])) {
            return false;
          }
        }
      }
      case InnerNode inner -> {
        int first = inner.from(from);
        int last = inner.to(to);
        for (int i = first; i <= last; i++) {
          byte[] childFrom = i == first ? from : null;
          byte[] childTo = i == last ? to : null;
          if (!visit(inner.children[i], childFrom, childTo, liveMin, visitor)) {
            return false;
          }
        }
      }
    }
    return true;
  }

  /** Counts the keys in a range that are live at the latest revision, in O(log n) time. */
  public long count(byte[] from, byte @Nullable [] to) {
    long end = to == null ? root.live : liveBelow(to);
    return Math.max(0, end - liveBelow(from));
  }

  private long liveBelow(byte[] key) {
    long below = 0;
    Node node = root;
    while (node instanceof InnerNode inner) {
      int slot = inner.slot(key);
      below += inner.liveBefore(slot);
      node = inner.children[slot];
    }
    return below + ((LeafNode) node).liveBelow(key);
  }

  /**
   * The size of a set of rows, in bytes. The size of a row is that of its key and value plus {@link
   * KeyEntry#ROW_BYTES}.
   *
   * @param live the total size of each live key's current row
   * @param kept the size of all rows that have not been pruned
   * @param liveHeap the part of {@code heap} that no compaction frees
   * @param heap the estimated heap usage of these rows' keys in the index
   */
  public record Bytes(long live, long kept, long liveHeap, long heap) {}

  /** Returns the size of the whole store. */
  public Bytes bytes() {
    return new Bytes(root.liveBytes, root.keptBytes, root.liveHeapBytes, root.heapBytes);
  }

  /**
   * Returns the estimated heap usage without the tombstones that {@link #bytes()} charges in
   * advance.
   */
  public long heapBytesInUse() {
    return root.heapBytes - (long) KeyEntry.OLDER_ROW_HEAP_BYTES * root.live;
  }

  /** Returns the total size of the rows in a non-empty range, in O(log n) time. */
  public Bytes bytes(byte[] from, byte @Nullable [] to) {
    Bytes start = bytesBelow(from);
    Bytes end = to == null ? bytes() : bytesBelow(to);
    return new Bytes(
        end.live - start.live,
        end.kept - start.kept,
        end.liveHeap - start.liveHeap,
        end.heap - start.heap);
  }

  private Bytes bytesBelow(byte[] key) {
    long live = 0;
    long kept = 0;
    long liveHeap = 0;
    long heap = 0;
    Node node = root;
    while (node instanceof InnerNode inner) {
      int slot = inner.slot(key);
      for (int i = 0; i < slot; i++) {
        live += inner.children[i].liveBytes;
        kept += inner.children[i].keptBytes;
        liveHeap += inner.children[i].liveHeapBytes;
        heap += inner.children[i].heapBytes;
      }
      node = inner.children[slot];
    }
    LeafNode leaf = (LeafNode) node;
    for (int i = leaf.to(key) - 1; i >= 0; i--) {
      live += leaf.entries[i].liveBytes();
      kept += leaf.entries[i].keptBytes();
      liveHeap += leaf.entries[i].liveHeapBytes();
      heap += leaf.entries[i].heapBytes();
    }
    return new Bytes(live, kept, liveHeap, heap);
  }

  /**
   * Returns the entry that would contain the given byte offset if all retained rows were laid out
   * in key order.
   *
   * @param offset the byte offset, which must be less than the total size of the retained rows
   */
  public KeyEntry entryAtByte(Measure measure, long offset) {
    long left = offset;
    Node node = root;
    while (node instanceof InnerNode inner) {
      int slot = 0;
      while (left >= measure.kept(inner.children[slot])) {
        left -= measure.kept(inner.children[slot++]);
      }
      node = inner.children[slot];
    }
    KeyEntry[] entries = ((LeafNode) node).entries;
    int at = 0;
    while (left >= measure.kept(entries[at])) {
      left -= measure.kept(entries[at++]);
    }
    return entries[at];
  }

  /**
   * Counts the keys in a range that are live at the given revision, which must not have been
   * compacted. It uses the cheaper of two methods: scanning the leaves that have changed since that
   * revision, or going through the creations and deletions since then.
   */
  public long count(byte[] from, byte @Nullable [] to, long atRevision) {
    if (atRevision >= revision) {
      return count(from, to);
    }
    int changes = countHistory.since(atRevision);
    CountAt scan = new CountAt(atRevision, changes < 0 ? Long.MAX_VALUE : changes);
    if (changes != 0 && scan.add(root, from, to)) {
      return scan.count();
    }
    return count(from, to) - countHistory.netCreations(from, to, changes);
  }

  /**
   * Visits every retained change in a range with {@code fromRevision <= revision <=
   * throughRevision}. The cost is proportional to the number of leaves in the range that have
   * changed since {@code fromRevision}.
   */
  public void changes(
      byte[] from,
      byte @Nullable [] to,
      long fromRevision,
      long throughRevision,
      ChangeVisitor visitor) {
    changes(root, from, to, fromRevision, throughRevision, visitor);
  }

  private static void changes(
      Node node,
      byte @Nullable [] from,
      byte @Nullable [] to,
      long fromRevision,
      long throughRevision,
      ChangeVisitor visitor) {
    if (node.newestRevision < fromRevision) {
      return;
    }
    switch (node) {
      case LeafNode leaf -> {
        int end = leaf.to(to);
        for (int i = leaf.from(from); i < end; i++) {
          leaf.entries[i].changes(fromRevision, throughRevision, visitor);
        }
      }
      case InnerNode inner -> {
        int first = inner.from(from);
        int last = inner.to(to);
        for (int i = first; i <= last; i++) {
          byte[] childFrom = i == first ? from : null;
          byte[] childTo = i == last ? to : null;
          changes(inner.children[i], childFrom, childTo, fromRevision, throughRevision, visitor);
        }
      }
    }
  }

  /**
   * Collects the rows that a compaction makes unreadable, in key order. The cost depends on the
   * amount of garbage, not on the size of the index.
   *
   * @param after the key after which to start, or null to start with the first key
   * @param idsMax the number of rows after which to stop; the rows of the last key are always
   *     collected in full
   */
  public Garbage garbage(long atCompactRevision, byte @Nullable [] after, int idsMax) {
    return garbage(atCompactRevision, after, idsMax, null);
  }

  /**
   * Like the other overload, but also collects the end revision of each row.
   *
   * @param kept tests whether the history retains a key's rows; null if history is disabled
   */
  public Garbage garbage(
      long atCompactRevision,
      byte @Nullable [] after,
      int idsMax,
      @Nullable Predicate<byte[]> kept) {
    GarbageCollector collector = new GarbageCollector(atCompactRevision, idsMax, kept);
    boolean done =
        collector.add(root, after == null ? null : Arrays.copyOf(after, after.length + 1));
    return collector.garbage(done);
  }

  /**
   * Counts the live keys in a range at an older revision, and gives up if that is too expensive.
   */
  private static final class CountAt {
    private final long revision;
    private long budget;
    private long count;

    /** Creates a counter that gives up after visiting about {@code budget} entries and nodes. */
    CountAt(long revision, long budget) {
      this.revision = revision;
      this.budget = budget;
    }

    long count() {
      return count;
    }

    /**
     * Adds a subtree's keys to the count. Returns false if the budget ran out, in which case the
     * count is invalid.
     */
    boolean add(Node node, byte @Nullable [] from, byte @Nullable [] to) {
      if (from == null && to == null && node.newestRevision <= revision) {
        count += node.live;
        return true;
      }
      return switch (node) {
        case LeafNode leaf -> addLeaf(leaf, leaf.from(from), leaf.to(to));
        case InnerNode inner -> addInner(inner, from, to);
      };
    }

    private boolean addInner(InnerNode inner, byte @Nullable [] from, byte @Nullable [] to) {
      int first = inner.from(from);
      int last = inner.to(to);
      budget -= Math.max(0, last - first);
      boolean withinBudget = budget >= 0;
      for (int i = first; withinBudget && i <= last; i++) {
        withinBudget = add(inner.children[i], i == first ? from : null, i == last ? to : null);
      }
      return withinBudget;
    }

    private boolean addLeaf(LeafNode leaf, int first, int end) {
      budget -= Math.max(0, end - first);
      for (int i = first; i < end; i++) {
        count += leaf.entries[i].idAt(revision) == 0 ? 0 : 1;
      }
      return budget >= 0;
    }
  }
}
