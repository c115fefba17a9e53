package dev.rowan.store.index;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Collects the garbage of one key after the other, until there is enough. */
final class GarbageCollector {
  private final long compactRevision;
  private final int idsMax;
  private final @Nullable Predicate<byte[]> kept;
  private final List<byte[]> keys = new ArrayList<>();
  private long[] ids = new long[64];

  /** The end of each row. Stays empty without a history. */
  private long[] ends = {};

  private int size;

  /**
   * Begins to collect.
   *
   * @param kept whether a history keeps a key's rows; null without a history
   */
  GarbageCollector(long compactRevision, int idsMax, @Nullable Predicate<byte[]> kept) {
    this.compactRevision = compactRevision;
    this.idsMax = idsMax;
    this.kept = kept;
  }

  /** Collects the garbage of a subtree. Returns false if it stopped because there is enough. */
  boolean add(Node node, byte @Nullable [] from) {
    if (node.garbageFrom > compactRevision) {
      return true;
    }
    return switch (node) {
      case Leaf leaf -> addLeaf(leaf, leaf.from(from));
      case Inner inner -> addInner(inner, inner.from(from), from);
    };
  }

  private boolean addInner(Inner inner, int first, byte @Nullable [] from) {
    boolean wanted = true;
    for (int i = first; wanted && i < inner.size; i++) {
      wanted = add(inner.children[i], i == first ? from : null);
    }
    return wanted;
  }

  private boolean addLeaf(Leaf leaf, int first) {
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
    if (kept != null) {
      ends = ends.length < ids.length ? Arrays.copyOf(ends, ids.length) : ends;
      if (kept.test(entry.key())) {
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
    long[] ordered = kept == null ? null : endsOf(ascending);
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
