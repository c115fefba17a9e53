package dev.rowan.store.index;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Collects garbage rows key by key until it reaches a limit on the number of rows. */
final class GarbageCollector {
  private final long compactRevision;
  private final int idsMax;
  private final @Nullable Predicate<byte[]> retainedInHistory;
  private final List<byte[]> keys = new ArrayList<>();
  private long[] ids = new long[64];

  /** The end revision of each row. Remains empty if history is disabled. */
  private long[] ends = {};

  private int size;

  /**
   * Creates a collector.
   *
   * @param retainedInHistory tests whether the history retains a key's rows; null if history is
   *     disabled
   */
  GarbageCollector(
      long compactRevision, int idsMax, @Nullable Predicate<byte[]> retainedInHistory) {
    this.compactRevision = compactRevision;
    this.idsMax = idsMax;
    this.retainedInHistory = retainedInHistory;
  }

  /**
   * Collects the garbage in a subtree. Returns false if it stopped early because the limit was
   * reached.
   */
  boolean add(Node node, byte @Nullable [] from) {
    if (node.garbageFrom > compactRevision) {
      return true;
    }
    return switch (node) {
      case LeafNode leaf -> addLeaf(leaf, leaf.from(from));
      case InnerNode inner -> addInner(inner, inner.from(from), from);
    };
  }

  private boolean addInner(InnerNode inner, int first, byte @Nullable [] from) {
    boolean belowLimit = true;
    for (int i = first; belowLimit && i < inner.size; i++) {
      belowLimit = add(inner.children[i], i == first ? from : null);
    }
    return belowLimit;
  }

  private boolean addLeaf(LeafNode leaf, int first) {
    for (int i = first; i < leaf.size; i++) {
      KeyEntry entry = leaf.entries[i];
      int changes = entry.garbageCount(compactRevision);
      if (changes > 0 && size >= idsMax) {
        return false;
      }
      collect(entry, changes);
    }
    return true;
  }

  private void collect(KeyEntry entry, int changes) {
    if (changes == 0) {
      return;
    }
    if (ids.length < size + changes) {
      ids = Arrays.copyOf(ids, Math.max(size + changes, 2 * size));
    }
    entry.copyIds(changes, ids, size);
    if (retainedInHistory != null) {
      ends = ends.length < ids.length ? Arrays.copyOf(ends, ids.length) : ends;
      if (retainedInHistory.test(entry.key())) {
        entry.copyEnds(changes, ends, size);
      }
    }
    size += changes;
    keys.add(entry.key());
  }

  Garbage garbage(boolean done) {
    byte @Nullable [] next = done ? null : keys.getLast();
    long[] ascending = Arrays.copyOf(ids, size);
    Arrays.sort(ascending);
    long[] ordered = retainedInHistory == null ? null : endsOf(ascending);
    return new Garbage(ascending, ordered, keys.toArray(new byte[0][]), next);
  }

  private long[] endsOf(long[] ascending) {
    long[] ordered = new long[size];
    for (int i = 0; i < size; i++) {
      ordered[Arrays.binarySearch(ascending, ids[i])] = ends[i];
    }
    return ordered;
  }
}
