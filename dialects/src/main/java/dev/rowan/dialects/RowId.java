package dev.rowan.dialects;

import java.util.Arrays;

/**
 * Packs a row's revision and its sub-revision (its index within the revision) into one {@code long}
 * id. A row therefore needs only eight bytes in the index, and a single integer key in every
 * database.
 *
 * <p>Ids sort by (revision, sub). For example, sub-revision 3 of revision 7 is {@code 7 << 22 | 3}.
 */
public final class RowId {
  /** The number of bits that store the sub-revision, which allows 4,194,304 rows per revision. */
  public static final int SUB_BITS = 22;

  /** The highest sub-revision. A transaction that changes more keys is rejected. */
  public static final int SUB_MAX = (1 << SUB_BITS) - 1;

  /** The highest revision, 2.2e12, which is enough for 69 years at 1,000 writes per second. */
  public static final long REVISION_MAX = Long.MAX_VALUE >> SUB_BITS;

  private RowId() {}

  /**
   * Returns the id for a revision from 1 to {@link #REVISION_MAX} and a sub-revision from 0 to
   * {@link #SUB_MAX}.
   */
  public static long of(long revision, int sub) {
    return revision << SUB_BITS | sub;
  }

  public static long revision(long id) {
    return id >> SUB_BITS;
  }

  /** Returns the highest revision among the given ids, or 0 if there are none. */
  public static long newestRevision(long[] ids) {
    return revision(Arrays.stream(ids).max().orElse(0));
  }

  public static int sub(long id) {
    return (int) id & SUB_MAX;
  }

  public static long first(long revision) {
    return of(revision, 0);
  }

  public static long last(long revision) {
    return of(revision, SUB_MAX);
  }
}
