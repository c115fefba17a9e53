package dev.rowan.dialects;

/**
 * An estimate of the heap that an instance needs for a deletion until its revision is published,
 * which depends on how the log encodes and reads rows. An estimate must stay below the need of
 * released versions, so that it rules out no deletion that they complete.
 *
 * @param rowBytes the heap for each deleted key, regardless of its length
 * @param keyCopies the number of copies of each key besides the one in the index, including a
 *     safety margin
 * @param revokedKeyCopies the same for a lease's revocation, which has less room for a margin,
 *     because released versions need one copy fewer for it
 */
public record DeletionCost(int rowBytes, double keyCopies, double revokedKeyCopies) {
  /** Returns the heap for deleting this many keys, whose total length is {@code keyBytes}. */
  public long heapBytes(long keys, long keyBytes) {
    return keys * rowBytes + (long) (keyBytes * keyCopies);
  }

  /** Returns the cost of revoking a lease. */
  public DeletionCost ofRevocation() {
    return new DeletionCost(rowBytes, revokedKeyCopies, revokedKeyCopies);
  }
}
