package dev.rowan.store.index;

import java.util.Arrays;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Entries in key order, one for each key, which can be merged with another run without reading most
 * of the keys. Reading the keys would dominate a large merge, because each one is a cache miss. Not
 * thread-safe.
 *
 * <p>This technique is known as offset-value coding. Each entry has a code that describes its first
 * difference from the preceding key: the offset of that pair of bytes, and their value. During a
 * merge, the codes at the front of both runs are relative to the last key that was output. The key
 * that shares more with it is the smaller one, and at equal offsets the value decides. Only equal
 * codes require a comparison of the keys.
 *
 * <pre>
 *  last output  older            newer
 *  aaaa         aabb (2, "bb")   acdd (0, "ac")   the larger offset wins
 *  aabb         acee (0, "ac")   acdd (0, "ac")   equal codes, so the keys are compared
 *  acdd         acee (2, "ee")                    that comparison has updated the code
 * </pre>
 */
final class SortedRun {
  /** The bits for each of the two bytes in a code, which also represent the end of the key. */
  private static final int BYTE_BITS = 9;

  /** The number of pairs of bytes that a code can address. Later differences all have code 0. */
  private static final int PAIRS_MAX = (1 << (Integer.SIZE - 1 - 2 * BYTE_BITS)) - 1;

  /**
   * The maximum number of entries in a block. A run releases each block once it has been read, so
   * merging runs or building a tree from one needs hardly any additional heap.
   */
  private static final int BLOCK_ENTRIES = 1024;

  /** The number of rows that are sorted directly, because merging tiny runs creates garbage. */
  private static final int FEW_ROWS = 24;

  private Block first;
  private Block last;

  /** The index of the run's first entry in its first block. */
  private int front;

  private int size;

  private static final class Block {
    final KeyEntry[] entries;
    final int[] codes;
    int end;
    @Nullable Block next;

    Block(int capacity) {
      entries = new KeyEntry[capacity];
      codes = new int[capacity];
    }
  }

  private SortedRun(int expectedSize) {
    first = new Block(Math.min(expectedSize, BLOCK_ENTRIES));
    last = first;
  }

  /** Sorts rows that are in log order, and joins the rows of each key. Reorders the given list. */
  static SortedRun of(List<KeyEntry> rows) {
    return of(rows, 0, rows.size());
  }

  private static SortedRun of(List<KeyEntry> rows, int from, int to) {
    if (to - from <= FEW_ROWS) {
      return ofFew(rows.subList(from, to));
    }
    int middle = (from + to) >>> 1;
    return of(rows, from, middle).merge(of(rows, middle, to), KeyEntry::followedBy);
  }

  private static SortedRun ofFew(List<KeyEntry> rows) {
    // The sort is stable, so the rows of each key stay in log order.
    rows.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
    SortedRun run = new SortedRun(rows.size());
    KeyEntry[] entries = run.first.entries;
    for (KeyEntry row : rows) {
      int previous = run.size - 1;
      int difference = previous < 0 ? 0 : Arrays.mismatch(entries[previous].key(), row.key());
      if (difference < 0) {
        entries[previous] = entries[previous].followedBy(row);
      } else {
        run.add(code(row.key(), difference), row);
      }
    }
    return run;
  }

  int size() {
    return size;
  }

  /** Removes and returns the entry with the smallest key. The run must not be empty. */
  @SuppressWarnings("NullAway") // The cleared elements are never read.
  KeyEntry take() {
    KeyEntry entry = first.entries[front];
    // Without this, a merge would hold two copies of the revisions of the keys that it has joined.
    first.entries[front++] = null;
    size--;
    Block next = first.next;
    if (front == first.end && next != null) {
      // A dead block in the old generation would keep its successors alive in young collections.
      first.next = null;
      first = next;
      front = 0;
    }
    return entry;
  }

  /** Replaces each entry of a new run with another one for the same key. */
  void replaceAll(UnaryOperator<KeyEntry> replacement) {
    for (Block block = first; block != null; block = block.next) {
      for (int i = 0; i < block.end; i++) {
        block.entries[i] = replacement.apply(block.entries[i]);
      }
    }
  }

  /**
   * Merges this run with a run of later rows. Neither can be used afterwards.
   *
   * @param join combines the older and the newer entry of a key
   */
  SortedRun merge(SortedRun newer, BinaryOperator<KeyEntry> join) {
    SortedRun merged = new SortedRun(size + newer.size);
    while (size > 0 && newer.size > 0) {
      int order = frontCode() - newer.frontCode();
      if (order == 0) {
        order = compareFrontKeys(newer);
      }
      if (order == 0) {
        merged.add(frontCode(), join.apply(take(), newer.take()));
      } else {
        SortedRun smaller = order < 0 ? this : newer;
        merged.add(smaller.frontCode(), smaller.take());
      }
    }
    SortedRun rest = size > 0 ? this : newer;
    while (rest.size > 0) {
      merged.add(rest.frontCode(), rest.take());
    }
    return merged;
  }

  private int frontCode() {
    return first.codes[front];
  }

  /** Compares the first keys, and makes the larger one's code relative to the smaller one. */
  private int compareFrontKeys(SortedRun other) {
    byte[] myKey = first.entries[front].key();
    byte[] otherKey = other.first.entries[other.front].key();
    int difference = Arrays.mismatch(myKey, otherKey);
    if (difference < 0) {
      return 0;
    }
    int order = byteAt(myKey, difference) - byteAt(otherKey, difference);
    if (order < 0) {
      other.first.codes[other.front] = code(otherKey, difference);
    } else {
      first.codes[front] = code(myKey, difference);
    }
    return order;
  }

  /** Returns the code of a key whose first difference from the preceding key is at this offset. */
  private static int code(byte[] key, int difference) {
    int pair = difference / 2;
    if (pair >= PAIRS_MAX) {
      return 0;
    }
    int value = byteAt(key, 2 * pair) << BYTE_BITS | byteAt(key, 2 * pair + 1);
    return (PAIRS_MAX - pair) << (2 * BYTE_BITS) | value;
  }

  /** Returns a byte's rank, in which the end of the key precedes all bytes. */
  private static int byteAt(byte[] key, int offset) {
    return offset < key.length ? Byte.toUnsignedInt(key[offset]) + 1 : 0;
  }

  private void add(int code, KeyEntry entry) {
    if (last.end == BLOCK_ENTRIES) {
      last.next = new Block(BLOCK_ENTRIES);
      last = last.next;
    }
    last.entries[last.end] = entry;
    last.codes[last.end++] = code;
    size++;
  }
}
