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
 * The key index as of one revision. Immutable once published. Any thread reads it without locks.
 *
 * <p>Ranges include {@code from} and exclude {@code to}, in unsigned byte order. A null {@code to}
 * means no end. A range that ends before it starts is empty.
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
    /** Returns whether to continue. */
    boolean visit(KeyEntry entry);
  }

  /** Receives the keys that exist at a revision, in key order. */
  public interface RowVisitor {
    /** Receives a key and the id of its visible row. Returns whether to continue. */
    boolean visit(KeyEntry entry, long id);
  }

  /** Receives changes, ordered by key, then ascending. */
  public interface ChangeVisitor {
    /**
     * Receives one change.
     *
     * @param previousId the put that was visible one revision before (W-8); 0 if there was none, if
     *     it is not kept, or if this change creates the key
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

  /** Finds a key's entry, which may be deleted; null if no change of the key is kept. */
  public @Nullable KeyEntry get(byte[] key) {
    Node node = root;
    while (node instanceof Inner inner) {
      node = inner.children[inner.slot(key)];
    }
    Leaf leaf = (Leaf) node;
    int at = leaf.search(key);
    return at < 0 ? null : leaf.entries[at];
  }

  /** Visits the entries of a range, including deleted ones. */
  public void forEach(byte[] from, byte @Nullable [] to, Visitor visitor) {
    visit(root, from, to, 0, visitor);
  }

  /** Visits the keys of a range that are live at the newest revision. */
  public void forEachLive(byte[] from, byte @Nullable [] to, RowVisitor visitor) {
    visit(root, from, to, 1, e -> e.deleted() || visitor.visit(e, e.id()));
  }

  /** Visits the keys of a range that are live at a revision. It must not be compacted. */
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

  /** Visits a range except subtrees with fewer live keys. Returns false if the visitor stopped. */
  private static boolean visit(
      Node node, byte @Nullable [] from, byte @Nullable [] to, int liveMin, Visitor visitor) {
    if (node.live < liveMin) {
      return true;
    }
    switch (node) {
      case Leaf leaf -> {
        int end = leaf.to(to);
        for (int i = leaf.from(from); i < end; i++) {
          if (!visitor.visit(leaf.entries[i])) {
            return false;
          }
        }
      }
      case Inner inner -> {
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

  /** Counts the keys of a range that are live at the newest revision, in O(log n). */
  public long count(byte[] from, byte @Nullable [] to) {
    long end = to == null ? root.live : liveBelow(to);
    return Math.max(0, end - liveBelow(from));
  }

  private long liveBelow(byte[] key) {
    long below = 0;
    Node node = root;
    while (node instanceof Inner inner) {
      int slot = inner.slot(key);
      below += inner.liveBefore(slot);
      node = inner.children[slot];
    }
    return below + ((Leaf) node).liveBelow(key);
  }

  /**
   * The bytes of some rows. Each row counts its key, its value and {@link KeyEntry#ROW_BYTES}.
   *
   * @param live the newest rows of the live keys
   * @param kept all rows that are not pruned
   */
  public record Bytes(long live, long kept) {
    /** The rows that a compaction at the newest revision would free. */
    public long old() {
      return kept - live;
    }
  }

  /** The bytes of the whole store. */
  public Bytes bytes() {
    return new Bytes(root.liveBytes, root.keptBytes);
  }

  /** Sums the rows of a range that is not empty, in O(log n). */
  public Bytes bytes(byte[] from, byte @Nullable [] to) {
    Bytes start = bytesBelow(from);
    Bytes end = to == null ? bytes() : bytesBelow(to);
    return new Bytes(end.live - start.live, end.kept - start.kept);
  }

  private Bytes bytesBelow(byte[] key) {
    long live = 0;
    long kept = 0;
    Node node = root;
    while (node instanceof Inner inner) {
      int slot = inner.slot(key);
      for (int i = 0; i < slot; i++) {
        live += inner.children[i].liveBytes;
        kept += inner.children[i].keptBytes;
      }
      node = inner.children[slot];
    }
    Leaf leaf = (Leaf) node;
    for (int i = leaf.to(key) - 1; i >= 0; i--) {
      live += leaf.entries[i].liveBytes();
      kept += leaf.entries[i].keptBytes();
    }
    return new Bytes(live, kept);
  }

  /**
   * Finds the key that holds one of the store's bytes, if all kept rows are laid out in key order.
   *
   * @param offset less than the kept bytes of the whole store
   */
  public KeyEntry entryAtByte(long offset) {
    long left = offset;
    Node node = root;
    while (node instanceof Inner inner) {
      int slot = 0;
      while (left >= inner.children[slot].keptBytes) {
        left -= inner.children[slot++].keptBytes;
      }
      node = inner.children[slot];
    }
    KeyEntry[] entries = ((Leaf) node).entries;
    int at = 0;
    while (left >= entries[at].keptBytes()) {
      left -= entries[at++].keptBytes();
    }
    return entries[at];
  }

  /**
   * Counts the keys of a range that are live at a revision, which must not be compacted. The cost
   * is that of the range's leaves that have changed since, or of the creations and deletions since,
   * whichever is less.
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
    return count(from, to) - countHistory.balance(from, to, changes);
  }

  /**
   * Visits every kept change of a range with {@code fromRevision <= revision <= throughRevision}.
   * The cost is that of the range's leaves that have changed since.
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
      case Leaf leaf -> {
        int end = leaf.to(to);
        for (int i = leaf.from(from); i < end; i++) {
          leaf.entries[i].changes(fromRevision, throughRevision, visitor);
        }
      }
      case Inner inner -> {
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
   * garbage, not on the size of the index.
   *
   * @param after the key after which to start; null to start with the first key
   * @param idsMax stops after this many rows, but completes the last key
   */
  public Garbage garbage(long atCompactRevision, byte @Nullable [] after, int idsMax) {
    return garbage(atCompactRevision, after, idsMax, null);
  }

  /**
   * Collects rows as the other method does, with their ends.
   *
   * @param kept whether a history keeps a key's rows; null without a history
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

  /** Counts the live keys of a range at an older revision, unless that takes too long. */
  private static final class CountAt {
    private final long revision;
    private long budget;
    private long count;

    /** Creates a count that gives up after visiting about {@code budget} entries and nodes. */
    CountAt(long revision, long budget) {
      this.revision = revision;
      this.budget = budget;
    }

    long count() {
      return count;
    }

    /** Adds the keys of a subtree. Returns false if it gave up; the count is useless then. */
    boolean add(Node node, byte @Nullable [] from, byte @Nullable [] to) {
      if (from == null && to == null && node.newestRevision <= revision) {
        count += node.live;
        return true;
      }
      return switch (node) {
        case Leaf leaf -> addLeaf(leaf, leaf.from(from), leaf.to(to));
        case Inner inner -> addInner(inner, from, to);
      };
    }

    private boolean addInner(Inner inner, byte @Nullable [] from, byte @Nullable [] to) {
      int first = inner.from(from);
      int last = inner.to(to);
      budget -= Math.max(0, last - first);
      boolean within = budget >= 0;
      for (int i = first; within && i <= last; i++) {
        within = add(inner.children[i], i == first ? from : null, i == last ? to : null);
      }
      return within;
    }

    private boolean addLeaf(Leaf leaf, int first, int end) {
      budget -= Math.max(0, end - first);
      for (int i = first; i < end; i++) {
        count += leaf.entries[i].idAt(revision) == 0 ? 0 : 1;
      }
      return budget >= 0;
    }
  }
}
