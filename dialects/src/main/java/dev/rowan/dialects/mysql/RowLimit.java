package dev.rowan.dialects.mysql;

/**
 * Adapts the number of rows per query to the size of the rows that earlier queries returned.
 * Thread-safe: of two concurrent adjustments, either may take effect.
 *
 * <p>A query can't cheaply limit its result in bytes, because InnoDB reads a value to determine its
 * length. Results are therefore streamed, and surplus rows are discarded. A limit that is too high
 * only wastes bandwidth, and one that is too low only costs round trips.
 */
final class RowLimit {
  private static final int INITIAL_ROWS = 64;
  private static final int ROWS_MAX = 4_096;
  private static final int GROWTH_FACTOR = 4;

  /** One more row reaches the size limit, and another shows that its revision is complete. */
  private static final int EXTRA_ROWS = 2;

  private final long bytesMax;
  private volatile int rows = INITIAL_ROWS;

  /**
   * @param bytesMax the size beyond which the reader discards rows
   */
  RowLimit(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  int rows() {
    return rows;
  }

  /** Adjusts the limit after a query. The arguments include discarded rows. */
  void received(int count, long bytes) {
    if (count == 0) {
      return;
    }
    long fitting = Math.min(ROWS_MAX, bytesMax / Math.max(1, bytes / count)) + EXTRA_ROWS;
    long wanted = Math.clamp((long) GROWTH_FACTOR * count, INITIAL_ROWS, ROWS_MAX);
    int next = (int) Math.min(fitting, wanted);
    rows = bytes > bytesMax ? next : Math.max(rows, next);
  }
}
