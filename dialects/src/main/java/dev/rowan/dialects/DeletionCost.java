package dev.rowan.dialects;

/**
 * An estimate of the heap that an instance needs for a deletion until its revision is published,
 * which depends on how the log encodes and reads rows. An estimate must stay below the need of
 * released versions, so that it rules out no deletion that they complete.
 *
 * @param rowBytes the heap for each deleted key, regardless of its length
 * @param keyCopies the number of copies of each key besides the one in the index, including a
 *     safety margin
 */
public record DeletionCost(int rowBytes, double keyCopies) {
  /** Returns the heap for deleting this many keys, whose total length is {@code keyBytes}. */
  public long heapBytes(long keys, long keyBytes) {
    return keys * rowBytes + (long) (keyBytes * keyCopies);
  }

  /** Returns the cost of revoking a lease, which already has one copy of each key. */
  public DeletionCost ofRevocation() {
    return new DeletionCost(rowBytes, keyCopies - 1);
  }
}
