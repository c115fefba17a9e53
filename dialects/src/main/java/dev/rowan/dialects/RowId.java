package dev.rowan.dialects;

import java.util.Arrays;

/**
 * The id of a row: its revision and its number within the revision, in one {@code long}. So a row
 * costs the index eight bytes, and every database one integer key.
 *
 * <p>Ids sort like (revision, sub). Example: sub 3 of revision 7 is {@code 7 << 22 | 3}.
 */
public final class RowId {
  /** Bits of an id that hold the sub: 4,194,304 rows in one revision. */
  public static final int SUB_BITS = 22;

  /** Greatest sub. A transaction that changes more keys is rejected. */
  public static final int SUB_MAX = (1 << SUB_BITS) - 1;

  /** Greatest revision, 2.2e12. That is enough for 69 years of 1,000 writes a second. */
  public static final long REVISION_MAX = Long.MAX_VALUE >> SUB_BITS;

  private RowId() {}

  /** Takes a revision from 1 to {@link #REVISION_MAX} and a sub from 0 to {@link #SUB_MAX}. */
  public static long of(long revision, int sub) {
    return revision << SUB_BITS | sub;
  }

  public static long revision(long id) {
    return id >> SUB_BITS;
  }

  /** The newest revision of some ids; 0 if there are none. */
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
