package dev.rowan.store.index;

/**
 * A node of the {@link KeyTree}. Only the batch that created a node may modify it, and only until
 * that batch is published.
 */
abstract sealed class Node permits LeafNode, InnerNode {
  /**
   * The maximum number of entries in a leaf, and of children in an inner node. In measurements with
   * 1,000,000 keys, a fanout of 32 made puts 6% faster, but used 4 more bytes per key and made gets
   * and scans take a third longer. A fanout of 128 made puts take a third longer.
   */
  static final int FANOUT = 64;

  /** Two siblings are merged if their combined size doesn't exceed this limit. */
  private static final int MERGED_MAX = FANOUT * 3 / 4;

  /** The batch that created this node. */
  final long batch;

  /** The number of entries in a leaf, or of children in an inner node. */
  int size;

  /** The number of live keys in this subtree. */
  int live;

  /** The total size of the latest rows of the live keys in this subtree. */
  long liveBytes;

  /** The total size of all retained rows in this subtree. */
  long keptBytes;

  /** The estimated heap usage of the keys in this subtree. */
  long heapBytes;

  /** The part of {@link #heapBytes} that a compaction at the latest revision would leave. */
  long liveHeapBytes;

  /** An upper bound on the revisions in this subtree. */
  long newestRevision;

  /** A lower bound on the compact revisions at which this subtree has garbage. */
  long garbageFrom = Long.MAX_VALUE;

  Node(long batch) {
    this.batch = batch;
  }

  /** Returns this node if the given batch owns it, or otherwise a copy that the batch owns. */
  abstract Node ownedBy(long wanted);

  /** Returns the smallest key in the subtree, which must not be empty. */
  abstract byte[] firstKey();

  /** Appends the contents of this node's right sibling. */
  abstract void append(Node next);

  /** Recomputes the live key count and the revision bounds from the node's contents. */
  abstract void summarize();

  /** Recomputes the byte totals from the node's contents. */
  abstract void sumBytes();

  /** Recomputes {@code garbageFrom} from the node's contents. */
  abstract void recomputeGarbageFrom();

  boolean canMergeWith(Node neighbour) {
    return size + neighbour.size <= MERGED_MAX;
  }

  final void copySummaries(Node other) {
    size = other.size;
    live = other.live;
    liveBytes = other.liveBytes;
    keptBytes = other.keptBytes;
    heapBytes = other.heapBytes;
    liveHeapBytes = other.liveHeapBytes;
    newestRevision = other.newestRevision;
    garbageFrom = other.garbageFrom;
  }

  final void clearBytes() {
    liveBytes = 0;
    keptBytes = 0;
    heapBytes = 0;
    liveHeapBytes = 0;
  }

  final void addBytes(Node other) {
    addBytes(other.liveBytes, other.keptBytes, other.liveHeapBytes, other.heapBytes);
  }

  final void addBytes(long moreLive, long moreKept, long moreLiveHeap, long moreHeap) {
    liveBytes += moreLive;
    keptBytes += moreKept;
    liveHeapBytes += moreLiveHeap;
    heapBytes += moreHeap;
  }

  final void widenRevisionBounds(long revision, long garbageRevision) {
    newestRevision = Math.max(newestRevision, revision);
    garbageFrom = Math.min(garbageFrom, garbageRevision);
  }
}
