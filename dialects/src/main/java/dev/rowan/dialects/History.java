package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores rows that were pruned from the log but are retained for some time, and the timestamps of
 * revisions. Rows whose keys are longer than {@link #KEY_BYTES_MAX} bytes aren't retained.
 *
 * <p>Each row has an end revision, which is the revision of the next change to its key. The row was
 * the state of its key from its own revision (inclusive) to its end revision (exclusive). The end
 * revision of a deletion is its own revision.
 *
 * <pre>
 * put a 1   revision 5   row 5, end 8
 * put a 2   revision 8   row 8, end 9
 * delete a  revision 9   row 9, end 9
 * </pre>
 *
 * <p>{@link LogUpkeep#keepHistory} creates the history. {@link #move} must be called by the thread
 * that appends to the log, as must {@link #expire} unless the log is shared. Any thread may call
 * the other methods. All methods block on the database.
 */
public interface History {
  /** The maximum number of rows that one call reads. */
  int ROWS_MAX = 1000;

  /**
   * The maximum number of rows that one call searches for {@link Keys#containing}. Searching this
   * many takes a few milliseconds.
   */
  int SEARCHED_MAX = 20_000;

  /** The maximum key length, in bytes, that every database can index. */
  int KEY_BYTES_MAX = 2000;

  /**
   * One timestamp is stored per interval of this length, so a change may have happened up to this
   * long after its timestamp.
   */
  Duration TIME_PRECISION = Duration.ofSeconds(1);

  /**
   * The maximum tolerated clock skew between instances, and the most that a clock may be set back.
   * Timestamps are too late by at most this amount. A timestamp further in the future is invalid.
   */
  Duration CLOCKS_DIFFER_MAX = Duration.ofMinutes(10);

  /**
   * Moves rows from the log into the history, in one transaction that also does the work of {@link
   * LogUpkeep#prune}. Rows that are missing from the log are skipped, because another instance has
   * already moved them. If the database is out of space, the rows are deleted instead of retained,
   * because that is how space is freed.
   *
   * @param ids at most {@link LogUpkeep#PRUNE_ROWS_MAX} row ids
   * @param ends the end revision of each row; 0 to delete the row without retaining it
   * @return the number of rows processed, counted from the start of {@code ids}. It is smaller than
   *     requested if the rows are large, but at least one
   */
  int move(long[] ids, long[] ends) throws LogException;

  /**
   * Deletes rows whose end revision is at most {@code throughEnd}, oldest end revision first.
   * Afterwards the history is complete from the latest of these end revisions onwards. A call stops
   * early if the rows are large.
   *
   * <p>Once no such row is left, this deletes the timestamps of earlier revisions, except for the
   * latest of them, which becomes the start of the history. It also marks timestamps as unknown if
   * they are more than {@link #CLOCKS_DIFFER_MAX} in the future, so the local clock must be
   * correct.
   *
   * @param rowsMax the maximum number of rows or timestamps to delete, at most {@link #ROWS_MAX}
   * @return the number of deleted rows or timestamps; 0 if none are left
   */
  int expire(long throughEnd, int rowsMax) throws LogException;

  /**
   * Returns whether rows should expire early because the disk is nearly full. This applies only to
   * a log that would fail permanently without free space, and only if the log can reuse the space
   * that the rows occupy.
   */
  default boolean lacksSpace() throws LogException {
    return false;
  }

  /** Returns the extent and size of the history. */
  State state() throws LogException;

  /**
   * The extent and size of the history.
   *
   * @param completeFrom the revision from which the history and the log together contain the full
   *     state of the retained keys, and every later change
   * @param bytes the total size of keys and values
   * @param excluded the prefixes of keys that aren't retained
   */
  record State(long completeFrom, long bytes, List<ByteString> excluded) {
    public State {
      excluded = List.copyOf(excluded);
    }
  }

  /**
   * The keys that a read selects.
   *
   * @param from the first key of the range
   * @param to the exclusive end of the range; null if the range is unbounded
   * @param containing a byte sequence that each key must contain; empty to select all keys in the
   *     range
   */
  record Keys(ByteString from, @Nullable ByteString to, ByteString containing) {}

  /** The position of a row, both in id order and in key order. */
  record Place(long id, ByteString key) {
    /** Returns the smallest key that sorts after this key. */
    public ByteString nextKey() {
      return key.concat(ByteString.copyFrom(new byte[] {0}));
    }
  }

  /**
   * A page of rows returned by a read. A substring search may stop before it has found any matching
   * key.
   *
   * @param last the position after which the next read continues; null if no rows follow. If a
   *     search for changes stops at a revision boundary, this position has the first id of that
   *     revision and an empty key
   */
  record Page(List<BareRow> rows, @Nullable Place last) {
    public static final Page EMPTY = new Page(List.of(), null);
  }

  /**
   * Reads rows that were the state of their keys at a revision, in key order.
   *
   * @param rowsMax at most {@link #ROWS_MAX}
   */
  Page at(long revision, Keys keys, int rowsMax) throws LogException;

  /**
   * Reads changes with ids below {@code beforeId} and above {@code afterId}, newest first.
   *
   * @param deletionsOnly whether to omit puts
   * @param rowsMax at most {@link #ROWS_MAX}
   */
  Page changes(long afterId, long beforeId, Keys keys, boolean deletionsOnly, int rowsMax)
      throws LogException;

  /**
   * Reads the rows that the given changes replaced or deleted: for each key, the latest row before
   * its change.
   *
   * @param keys at most {@link #ROWS_MAX} keys
   * @param beforeIds for each key, the id of the change
   * @return one element for each key, which is null if the history has no such row
   */
  List<@Nullable BareRow> before(List<ByteString> keys, long[] beforeIds) throws LogException;

  /**
   * Reads the rows with the given ids, in the same order and with values. An element is null if the
   * history doesn't have that row.
   */
  List<@Nullable LogRow> rows(long[] ids) throws LogException;

  /**
   * Reads the timestamps of the given revisions, in the same order. Each is in milliseconds since
   * the epoch, by the clock of the instance that wrote the revision, and is at most one second too
   * early. An unknown timestamp is 0.
   *
   * @param revisions at most {@link #ROWS_MAX} revisions
   */
  long[] times(long[] revisions) throws LogException;

  /**
   * Returns the latest revision that is known to have been written by the given time, or at most
   * one second later. If the timestamp of the next revision is unknown, that revision may also have
   * been written by then. Returns 0 if the history has no timestamp that early.
   */
  long revisionAt(Instant time) throws LogException;
}
