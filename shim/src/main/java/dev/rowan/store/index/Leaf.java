package dev.rowan.store.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A leaf: up to {@link Node#FANOUT} keys in order.
 *
 * <p>A binary search that read the keys themselves would wait for memory twice a step. So the leaf
 * keeps the two bytes of each key behind the common prefix in one array, and reads a key only if
 * they are equal. This halves the time of a get, for 2 bytes a key.
 */
final class Leaf extends Node {
  private static final byte[] NO_KEY = {};

  final KeyEntry[] entries;

  /** The two bytes of each key behind the prefix; zero beyond the key's end. */
  private final char[] heads;

  /** Any key that begins with the prefix. */
  private byte[] sample = NO_KEY;

  /** Length of a prefix that all keys share. Removals may have made a longer one possible. */
  private int prefix;

  Leaf(long batch) {
    this(batch, new KeyEntry[FANOUT], new char[FANOUT]);
  }

  private Leaf(long batch, KeyEntry[] entries, char[] heads) {
    super(batch);
    this.entries = entries;
    this.heads = heads;
  }

  /** Makes a leaf of a range of entries in key order. */
  static Leaf of(long batch, KeyEntry[] sorted, int from, int to) {
    Leaf leaf = new Leaf(batch);
    leaf.size = to - from;
    System.arraycopy(sorted, from, leaf.entries, 0, leaf.size);
    leaf.readPrefix();
    leaf.summarize();
    leaf.sumBytes();
    return leaf;
  }

  @Override
  Leaf ownedBy(long wanted) {
    if (batch == wanted) {
      return this;
    }
    Leaf copy = new Leaf(wanted, entries.clone(), heads.clone());
    copy.copySummaries(this);
    copy.sample = sample;
    copy.prefix = prefix;
    return copy;
  }

  /** Finds the index of a key, or {@code ~index} of where to insert it. */
  int search(byte[] key) {
    int shared = Math.min(prefix, key.length);
    int beside = Arrays.compareUnsigned(key, 0, shared, sample, 0, prefix);
    if (beside != 0) {
      return beside < 0 ? ~0 : ~size;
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

  /** Shortens the prefix for a key that becomes the first or the last. */
  private void shareWith(byte[] key) {
    int shared = Arrays.mismatch(key, 0, key.length, sample, 0, prefix);
    if (size == 0) {
      sample = key;
      prefix = key.length;
    } else if (shared >= 0 && shared < prefix) {
      prefix = shared;
      readHeads();
    }
  }

  /** Computes the prefix again. The keys are sorted, so the first and the last determine it. */
  private void readPrefix() {
    if (size > 0) {
      sample = entries[0].key();
      byte[] last = entries[size - 1].key();
      int shared = Arrays.mismatch(sample, last);
      prefix = shared < 0 ? sample.length : shared;
      readHeads();
    }
  }

  private void readHeads() {
    for (int i = 0; i < size; i++) {
      heads[i] = head(entries[i].key());
    }
  }

  /**
   * Index of the first entry of a range that starts at this key; null starts at the first entry.
   */
  int from(byte @Nullable [] key) {
    return key == null ? 0 : notBelow(key);
  }

  /** Index behind the last entry of a range that ends before this key; null has no end. */
  int to(byte @Nullable [] key) {
    return key == null ? size : notBelow(key);
  }

  private int notBelow(byte[] key) {
    int at = search(key);
    return at < 0 ? ~at : at;
  }

  /** Number of live keys below this one. */
  int liveBelow(byte[] key) {
    int end = notBelow(key);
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
      shareWith(entry.key());
    }
    System.arraycopy(entries, at, entries, at + 1, size - at);
    System.arraycopy(heads, at, heads, at + 1, size - at);
    entries[at] = entry;
    heads[at] = head(entry.key());
    size++;
    live += alive(entry);
    widen(entry.modRevision(), entry.garbageFrom());
  }

  /** Replaces a key's entry by a newer one. */
  void replace(int at, KeyEntry entry) {
    live += alive(entry) - alive(entries[at]);
    entries[at] = entry;
    widen(entry.modRevision(), entry.garbageFrom());
  }

  void remove(int at) {
    live -= alive(entries[at]);
    size--;
    System.arraycopy(entries, at + 1, entries, at, size - at);
    System.arraycopy(heads, at + 1, heads, at, size - at);
    Arrays.fill(entries, size, size + 1, null);
  }

  /** Moves the entries from an index on into a new leaf. */
  Leaf split(int at) {
    Leaf right = new Leaf(batch);
    right.size = size - at;
    System.arraycopy(entries, at, right.entries, 0, right.size);
    Arrays.fill(entries, at, size, null);
    size = at;
    readPrefix();
    right.readPrefix();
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
    Leaf leaf = (Leaf) next;
    System.arraycopy(leaf.entries, 0, entries, size, leaf.size);
    size += leaf.size;
    live += leaf.live;
    addBytes(leaf.liveBytes, leaf.keptBytes);
    readPrefix();
    widen(leaf.newestRevision, leaf.garbageFrom);
  }

  @Override
  void summarize() {
    live = 0;
    newestRevision = 0;
    for (int i = 0; i < size; i++) {
      live += alive(entries[i]);
      newestRevision = Math.max(newestRevision, entries[i].modRevision());
    }
    boundGarbage();
  }

  @Override
  void sumBytes() {
    liveBytes = 0;
    keptBytes = 0;
    for (int i = 0; i < size; i++) {
      addBytes(entries[i].liveBytes(), entries[i].keptBytes());
    }
  }

  @Override
  void boundGarbage() {
    garbageFrom = Long.MAX_VALUE;
    for (int i = 0; i < size; i++) {
      garbageFrom = Math.min(garbageFrom, entries[i].garbageFrom());
    }
  }
}
