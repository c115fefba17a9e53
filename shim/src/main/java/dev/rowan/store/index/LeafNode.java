package dev.rowan.store.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A leaf node, which contains up to {@link Node#FANOUT} keys in sorted order.
 *
 * <p>A binary search over the keys themselves would incur two cache misses per step. The leaf
 * therefore keeps an array of abbreviated keys: the first two bytes after the common prefix. It
 * reads a full key only if those bytes match. This halves the time of a get, at a cost of 2 bytes
 * per key.
 */
final class LeafNode extends Node {
  private static final byte[] NO_KEY = {};

  final KeyEntry[] entries;

  /**
   * For each key, the two bytes that follow the common prefix, padded with zeros if the key is too
   * short.
   */
  private final char[] heads;

  /** An arbitrary key that starts with the common prefix. */
  private byte[] sample = NO_KEY;

  /**
   * The length of a prefix that all keys share. After removals, it may not be the longest such
   * prefix.
   */
  private int prefix;

  LeafNode(long batch) {
    this(batch, new KeyEntry[FANOUT], new char[FANOUT]);
  }

  private LeafNode(long batch, KeyEntry[] entries, char[] heads) {
    super(batch);
    this.entries = entries;
    this.heads = heads;
  }

  /** Creates a leaf from as many entries at the front of a run as fit. */
  static LeafNode takeFrom(SortedRun sorted, long batch) {
    LeafNode leaf = new LeafNode(batch);
    while (leaf.size < FANOUT && sorted.size() > 0) {
      leaf.entries[leaf.size++] = sorted.take();
    }
    leaf.recomputePrefix();
    leaf.summarize();
    leaf.sumBytes();
    return leaf;
  }

  @Override
  LeafNode ownedBy(long wanted) {
    if (batch == wanted) {
      return this;
    }
    LeafNode copy = new LeafNode(wanted, entries.clone(), heads.clone());
    copy.copySummaries(this);
    copy.sample = sample;
    copy.prefix = prefix;
    return copy;
  }

  /**
   * Returns the index of a key. If the key is absent, returns {@code ~index} of its insertion
   * point.
   */
  int search(byte[] key) {
    int shared = Math.min(prefix, key.length);
    int prefixOrder = Arrays.compareUnsigned(key, 0, shared, sample, 0, prefix);
    if (prefixOrder != 0) {
      return prefixOrder < 0 ? ~0 : ~size;
    }
    char head = head(key);
    int low = 0;
    int high = size - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = heads[middle] - head;
      if (order == 0) {
        order = Arrays.compareUnsigned(entries[middle].key(), key);
      }
      if (order == 0) {
        return middle;
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return ~low;
  }

  private char head(byte[] key) {
    int first = prefix < key.length ? key[prefix] & 0xff : 0;
    int second = prefix + 1 < key.length ? key[prefix + 1] & 0xff : 0;
    return (char) (first << 8 | second);
  }

  /** Shortens the common prefix if a new first or last key doesn't share it. */
  private void shortenPrefixFor(byte[] key) {
    int shared = Arrays.mismatch(key, 0, key.length, sample, 0, prefix);
    if (size == 0) {
      sample = key;
      prefix = key.length;
    } else if (shared >= 0 && shared < prefix) {
      prefix = shared;
      recomputeHeads();
    }
  }

  /**
   * Recomputes the common prefix. Because the keys are sorted, the first and last keys determine
   * it.
   */
  private void recomputePrefix() {
    if (size > 0) {
      sample = entries[0].key();
      byte[] last = entries[size - 1].key();
      int shared = Arrays.mismatch(sample, last);
      prefix = shared < 0 ? sample.length : shared;
      recomputeHeads();
    }
  }

  private void recomputeHeads() {
    for (int i = 0; i < size; i++) {
      heads[i] = head(entries[i].key());
    }
  }

  /**
   * Returns the index of the first entry at or after the given key. A null key means that there is
   * no lower bound.
   */
  int from(byte @Nullable [] key) {
    return key == null ? 0 : lowerBound(key);
  }

  /**
   * Returns the index just past the last entry before the given key. A null key means that there is
   * no upper bound.
   */
  int to(byte @Nullable [] key) {
    return key == null ? size : lowerBound(key);
  }

  private int lowerBound(byte[] key) {
    int at = search(key);
    return at < 0 ? ~at : at;
  }

  /** Returns the number of live keys that sort before the given key. */
  int liveBelow(byte[] key) {
    int end = lowerBound(key);
    if (live == size) {
      return end;
    }
    int below = 0;
    for (int i = 0; i < end; i++) {
      below += alive(entries[i]);
    }
    return below;
  }

  private static int alive(KeyEntry entry) {
    return entry.deleted() ? 0 : 1;
  }

  void insert(int at, KeyEntry entry) {
    if (at == 0 || at == size) {
      shortenPrefixFor(entry.key());
    }
    System.arraycopy(entries, at, entries, at + 1, size - at);
    System.arraycopy(heads, at, heads, at + 1, size - at);
    entries[at] = entry;
    heads[at] = head(entry.key());
    size++;
    live += alive(entry);
    widenRevisionBounds(entry.modRevision(), entry.garbageFrom());
  }

  /** Replaces a key's entry with a newer entry. */
  void replace(int at, KeyEntry entry) {
    live += alive(entry) - alive(entries[at]);
    entries[at] = entry;
    widenRevisionBounds(entry.modRevision(), entry.garbageFrom());
  }

  void remove(int at) {
    live -= alive(entries[at]);
    size--;
    System.arraycopy(entries, at + 1, entries, at, size - at);
    System.arraycopy(heads, at + 1, heads, at, size - at);
    Arrays.fill(entries, size, size + 1, null);
  }

  /** Moves the entries at and after the given index into a new leaf, and returns that leaf. */
  LeafNode split(int at) {
    LeafNode right = new LeafNode(batch);
    right.size = size - at;
    System.arraycopy(entries, at, right.entries, 0, right.size);
    Arrays.fill(entries, at, size, null);
    size = at;
    recomputePrefix();
    right.recomputePrefix();
    summarize();
    right.summarize();
    return right;
  }

  @Override
  byte[] firstKey() {
    return entries[0].key();
  }

  @Override
  void append(Node next) {
    LeafNode leaf = (LeafNode) next;
    System.arraycopy(leaf.entries, 0, entries, size, leaf.size);
    size += leaf.size;
    live += leaf.live;
    addBytes(leaf);
    recomputePrefix();
    widenRevisionBounds(leaf.newestRevision, leaf.garbageFrom);
  }

  @Override
  void summarize() {
    live = 0;
    newestRevision = 0;
    for (int i = 0; i < size; i++) {
      live += alive(entries[i]);
      newestRevision = Math.max(newestRevision, entries[i].modRevision());
    }
    recomputeGarbageFrom();
  }

  @Override
  void sumBytes() {
    clearBytes();
    for (int i = 0; i < size; i++) {
      KeyEntry entry = entries[i];
      addBytes(entry.liveBytes(), entry.keptBytes(), entry.liveHeapBytes(), entry.heapBytes());
    }
  }

  @Override
  void recomputeGarbageFrom() {
    garbageFrom = Long.MAX_VALUE;
    for (int i = 0; i < size; i++) {
      garbageFrom = Math.min(garbageFrom, entries[i].garbageFrom());
    }
  }
}
