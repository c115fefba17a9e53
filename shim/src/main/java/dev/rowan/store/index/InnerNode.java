package dev.rowan.store.index;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An inner node: its children in key order, the keys that separate them, and live key counts. */
final class InnerNode extends Node {
  final Node[] children;

  /**
   * {@code separators[i]} is greater than every key of child i, and less than or equal to every key
   * of child i + 1.
   */
  private final byte[][] separators;

  /**
   * The number of live keys in each child. The counts are stored here so that counting doesn't have
   * to load the children.
   */
  private final int[] liveCounts;

  InnerNode(long batch) {
    this(batch, new Node[FANOUT], new byte[FANOUT - 1][], new int[FANOUT]);
  }

  private InnerNode(long batch, Node[] children, byte[][] separators, int[] liveCounts) {
    super(batch);
    this.children = children;
    this.separators = separators;
    this.liveCounts = liveCounts;
  }

  static InnerNode of(long batch, List<Node> children) {
    InnerNode inner = new InnerNode(batch);
    children.forEach(child -> inner.insertInto(inner.size, child));
    inner.sumBytes();
    return inner;
  }

  @Override
  InnerNode ownedBy(long wanted) {
    if (batch == wanted) {
      return this;
    }
    InnerNode copy =
        new InnerNode(wanted, children.clone(), separators.clone(), liveCounts.clone());
    copy.copySummaries(this);
    return copy;
  }

  byte[] separator(int index) {
    return separators[index];
  }

  /** Returns the index of the child that a key belongs in. */
  int slot(byte[] key) {
    int low = 0;
    int high = size - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(separators[middle], key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns the index of the first child that may contain keys at or after the given key. */
  int from(byte @Nullable [] key) {
    return key == null ? 0 : slot(key);
  }

  /** Returns the index of the last child that may contain keys before the given key. */
  int to(byte @Nullable [] key) {
    return key == null ? size - 1 : slot(key);
  }

  /** Returns the number of live keys in the children that precede the given slot. */
  int liveBefore(int slot) {
    int before = 0;
    for (int i = 0; i < slot; i++) {
      before += liveCounts[i];
    }
    return before;
  }

  /** Updates the live key counts after a child has changed. */
  void recount(int slot) {
    live += children[slot].live - liveCounts[slot];
    liveCounts[slot] = children[slot].live;
  }

  /**
   * Inserts a child at the given index, which must be greater than 0.
   *
   * @return the new right sibling if this node was full and had to be split, or null otherwise
   */
  @Nullable InnerNode insert(int at, Node child) {
    if (size < FANOUT) {
      insertInto(at, child);
      return null;
    }
    if (at == FANOUT) {
      InnerNode right = new InnerNode(batch);
      right.insertInto(0, child);
      summarize();
      return right;
    }
    InnerNode right = split();
    if (at <= size) {
      insertInto(at, child);
    } else {
      right.insertInto(at - size, child);
    }
    return right;
  }

  private void insertInto(int at, Node child) {
    System.arraycopy(children, at, children, at + 1, size - at);
    System.arraycopy(liveCounts, at, liveCounts, at + 1, size - at);
    if (at > 0) {
      System.arraycopy(separators, at - 1, separators, at, size - at);
      separators[at - 1] = child.firstKey();
    }
    children[at] = child;
    liveCounts[at] = child.live;
    live += child.live;
    size++;
    widenRevisionBounds(child.newestRevision, child.garbageFrom);
  }

  private InnerNode split() {
    int at = size / 2;
    InnerNode right = new InnerNode(batch);
    right.copyFrom(this, at);
    Arrays.fill(children, at, size, null);
    Arrays.fill(separators, at - 1, size - 1, null);
    size = at;
    summarize();
    right.summarize();
    return right;
  }

  /**
   * Appends another node's children, starting at the given index. The caller must set the separator
   * between the existing and the appended children.
   */
  private void copyFrom(InnerNode other, int at) {
    int moved = other.size - at;
    System.arraycopy(other.children, at, children, size, moved);
    System.arraycopy(other.liveCounts, at, liveCounts, size, moved);
    System.arraycopy(other.separators, at, separators, size, moved - 1);
    size += moved;
  }

  void remove(int at) {
    live -= liveCounts[at];
    size--;
    System.arraycopy(children, at + 1, children, at, size - at);
    System.arraycopy(liveCounts, at + 1, liveCounts, at, size - at);
    Arrays.fill(children, size, size + 1, null);
    if (size > 0) {
      int separator = Math.max(at - 1, 0);
      System.arraycopy(separators, separator + 1, separators, separator, size - 1 - separator);
      Arrays.fill(separators, size - 1, size, null);
    }
  }

  /**
   * Merges a child that has shrunk with one of its siblings, if the two fit into one node with room
   * to spare.
   */
  void mergeAround(int slot) {
    if (slot > 0 && children[slot - 1].canMergeWith(children[slot])) {
      mergeWithNext(slot - 1);
    } else if (slot + 1 < size && children[slot].canMergeWith(children[slot + 1])) {
      mergeWithNext(slot);
    }
  }

  private void mergeWithNext(int slot) {
    Node merged = children[slot].ownedBy(batch);
    children[slot] = merged;
    merged.append(children[slot + 1]);
    remove(slot + 1);
    recount(slot);
  }

  @Override
  byte[] firstKey() {
    return children[0].firstKey();
  }

  @Override
  void append(Node next) {
    InnerNode inner = (InnerNode) next;
    separators[size - 1] = inner.firstKey();
    copyFrom(inner, 0);
    live += inner.live;
    addBytes(inner);
    widenRevisionBounds(inner.newestRevision, inner.garbageFrom);
  }

  @Override
  void summarize() {
    live = 0;
    newestRevision = 0;
    for (int i = 0; i < size; i++) {
      live += liveCounts[i];
      newestRevision = Math.max(newestRevision, children[i].newestRevision);
    }
    recomputeGarbageFrom();
  }

  @Override
  void sumBytes() {
    clearBytes();
    for (int i = 0; i < size; i++) {
      addBytes(children[i]);
    }
  }

  @Override
  void recomputeGarbageFrom() {
    garbageFrom = Long.MAX_VALUE;
    for (int i = 0; i < size; i++) {
      garbageFrom = Math.min(garbageFrom, children[i].garbageFrom);
    }
  }
}
