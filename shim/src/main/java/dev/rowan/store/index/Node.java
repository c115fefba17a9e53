package dev.rowan.store.index;

/**
 * A node of the {@link KeyTree}. Only the batch that created it may change it, and only before it
 * is published.
 */
abstract sealed class Node permits Leaf, Inner {
  /**
   * The most entries of a leaf, and children of an inner node. Measured with 1,000,000 keys: with
   * 32, puts are 6% faster, but a key takes 4 bytes more, and gets and scans a third more time.
   * With 128, puts take a third more time.
   */
  static final int FANOUT = 64;

  /** Two neighbours are merged if they have at most this size together. */
  private static final int MERGED_MAX = FANOUT * 3 / 4;

  /** The batch that created this node. */
  final long batch;

  /** Entries or children. */
  int size;

  /** Number of live keys in this subtree. */
  int live;

  /** Bytes of the newest rows of the live keys in this subtree. */
  long liveBytes;

  /** Bytes of all kept rows in this subtree. */
  long keptBytes;

  /** Upper bound of the revisions in this subtree. */
  long newestRevision;

  /** Lower bound of the compact revisions at which this subtree has garbage. */
  long garbageFrom = Long.MAX_VALUE;

  Node(long batch) {
    this.batch = batch;
  }

  /** Returns this node if the batch owns it, else a copy for the batch. */
  abstract Node ownedBy(long wanted);

  /** The smallest key. The subtree must not be empty. */
  abstract byte[] firstKey();

  /** Appends the content of the next node on the same level. */
  abstract void append(Node next);

  /** Computes the live keys and the bounds from the content. */
  abstract void summarize();

  /** Computes the bytes from the content. */
  abstract void sumBytes();

  /** Computes the lower bound of garbage from the content. */
  abstract void boundGarbage();

  boolean mergesWith(Node neighbour) {
    return size + neighbour.size <= MERGED_MAX;
  }

  final void copySummaries(Node other) {
    size = other.size;
    live = other.live;
    liveBytes = other.liveBytes;
    keptBytes = other.keptBytes;
    newestRevision = other.newestRevision;
    garbageFrom = other.garbageFrom;
  }

  final void addBytes(long moreLive, long moreKept) {
    liveBytes += moreLive;
    keptBytes += moreKept;
  }

  final void widen(long revision, long garbageRevision) {
    newestRevision = Math.max(newestRevision, revision);
    garbageFrom = Math.min(garbageFrom, garbageRevision);
  }
}
