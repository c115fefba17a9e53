package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.failover.RewindableLog;
import java.time.Duration;

/**
 * The meta row that records the last revision skip. A store skips revisions when writes may have
 * been lost, which forces clients to reload all their data.
 *
 * @param from the revision before the skip
 * @param to the revision after the skip, at which the store was also compacted
 * @param timeMillis the time of the skip, in milliseconds since the Unix epoch
 */
public record RevisionSkip(long from, long to, long timeMillis, Cause cause) {
  public static final ByteString ID = ByteString.copyFromUtf8("skip");

  /**
   * The allowance for revisions that were issued without leaving a record. It is the revision bump
   * that etcd's documentation recommends, and covers a week at 1,500 writes per second.
   */
  public static final long MARGIN = 1_000_000_000;

  private static final long AMOUNT_MIN = 1_000_000;

  /**
   * An upper bound on a store's peak write rate, in revisions per millisecond. {@code STEADY_RATE}
   * bounds the sustained rate.
   */
  private static final long PEAK_RATE = 100;

  private static final long STEADY_RATE = 5;
  private static final Duration PEAK_MAX = Duration.ofHours(1);

  /** The reason why revisions were skipped. The constant names are stored in the database. */
  public enum Cause {
    /** A standby was promoted. */
    FAILOVER,
    /** The store was restored to an earlier state. */
    RESTORE,
    /** An operator ran {@code rowan bump}. */
    COMMAND
  }

  /**
   * Returns the number of revisions to skip. The skip must cover every revision that the store
   * could have reached since its state was saved, because clients may have seen any of them. A
   * fixed skip of one billion isn't used, because it would exhaust the revision numbers after 2,200
   * skips.
   *
   * @param age the age of the state from which the store continues
   */
  public static long amount(Duration age) {
    long millis = Math.max(0, age.toMillis());
    return AMOUNT_MIN + Math.min(millis, PEAK_MAX.toMillis()) * PEAK_RATE + millis * STEADY_RATE;
  }

  /**
   * Like {@link #amount(Duration)}, but capped, so that a clock that is wrong by decades can't
   * exhaust the revision numbers.
   *
   * @param newest the highest revision that is known to have been issued
   */
  public static long amount(Duration age, long newest) {
    return Math.min(amount(age), (RowId.REVISION_MAX - newest) / 16);
  }

  public static RevisionSkip decode(ByteString content) {
    String[] fields = content.toStringUtf8().split(" ", -1);
    return new RevisionSkip(
        Long.parseLong(fields[0]),
        Long.parseLong(fields[1]),
        Long.parseLong(fields[2]),
        Cause.valueOf(fields[3]));
  }

  public MetaRow row() {
    String content = from + " " + to + " " + timeMillis + " " + cause;
    return new MetaRow(RewindableLog.BUCKET, ID, ByteString.copyFromUtf8(content));
  }
}
