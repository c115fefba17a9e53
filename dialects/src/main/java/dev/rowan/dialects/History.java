package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rows that left the log and are kept for some time, and the times of revisions. Rows whose keys
 * have more than {@link #KEY_BYTES_MAX} bytes aren't kept.
 *
 * <p>Each row has an end: the revision of its key's next change. So the row was its key's state at
 * every revision from its own up to the end, without it. A deletion ends with its own revision.
 *
 * <pre>
 * put a 1   revision 5   row 5, end 8
 * put a 2   revision 8   row 8, end 9
 * delete a  revision 9   row 9, end 9
 * </pre>
 *
 * <p>{@link LogUpkeep#keepHistory} creates it. The thread that appends to the log also calls {@link
 * #move}, and {@link #expire} unless the log is shared. Any thread may call the rest. All methods
 * block on the database.
 */
public interface History {
  /** Rows that a call reads at most. */
  int ROWS_MAX = 1000;

  /** Rows in which one call looks for {@link Keys#containing}, in a few milliseconds. */
  int SEARCHED_MAX = 20_000;

  /** Bytes of a key that every database can index. */
  int KEY_BYTES_MAX = 2000;

  /** One time is stored for this long, so a change may be this much later than its time. */
  Duration TIME_PRECISION = Duration.ofSeconds(1);

  /**
   * How much the clocks of instances may differ, or one clock may be set back. Times are at most so
   * much too late. A time that lies further in the future is wrong.
   */
  Duration CLOCKS_DIFFER_MAX = Duration.ofMinutes(10);

  /**
   * Moves rows from the log into the history, in one transaction that also does what {@link
   * LogUpkeep#prune} does. Rows that the log no longer has are left out: another instance has moved
   * them. If the database has no space left, rows are deleted without a trace, because that is how
   * it gets some.
   *
   * @param ids at most {@link LogUpkeep#PRUNE_ROWS_MAX}
   * @param ends the end of each row; 0 to delete the row without a trace
   * @return how many of the rows it has dealt with, the first ones: fewer if they are large, but at
   *     least one
   */
  int move(long[] ids, long[] ends) throws LogException;

  /**
   * Deletes rows whose end is not after a revision, those with the oldest ends first. Then the
   * history is complete from the newest of these ends on. A step ends early if its rows are large.
   *
   * <p>Once no such row is left, it deletes the times of earlier revisions, except the newest of
   * them, with which the history then begins. It also makes those times unknown that are more than
   * {@link #CLOCKS_DIFFER_MAX} in the future, so this system's clock has to be right.
   *
   * @param rowsMax at most {@link #ROWS_MAX} rows or times
   * @return the number of deleted rows or times; 0 if none are left
   */
  int expire(long throughEnd, int rowsMax) throws LogException;

  /**
   * Whether rows should leave early because the disk is nearly full. Only for a log that would fail
   * for good without space, and if the rows leave theirs to it.
   */
  default boolean lacksSpace() throws LogException {
    return false;
  }

  /** What the history holds. */
  State state() throws LogException;

  /**
   * @param completeFrom revision at which the history and the log together have the whole state of
   *     the keys that are kept, and every change after it
   * @param bytes of keys and values
   * @param excluded prefixes of keys that aren't kept
   */
  record State(long completeFrom, long bytes, List<ByteString> excluded) {
    public State {
      excluded = List.copyOf(excluded);
    }
  }

  /**
   * The keys that a read asks for.
   *
   * @param from first key
   * @param to key after the last one; null for no end
   * @param containing bytes that each key contains; empty for all keys of the range
   */
  record Keys(ByteString from, @Nullable ByteString to, ByteString containing) {}

  /** Where a row stands in the order of ids, and in that of keys. */
  record Place(long id, ByteString key) {
    /** The first key after this one. */
    public ByteString nextKey() {
      return key.concat(ByteString.copyFrom(new byte[] {0}));
    }
  }

  /**
   * Rows of a read. A search for keys that contain some bytes may end before it has found any.
   *
   * @param last where the next read continues; null if no row follows. A search for changes may end
   *     with a whole revision: then this has the revision's first id and an empty key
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
   * @param deletionsOnly leaves out puts
   * @param rowsMax at most {@link #ROWS_MAX}
   */
  Page changes(long afterId, long beforeId, Keys keys, boolean deletionsOnly, int rowsMax)
      throws LogException;

  /**
   * Reads the rows that changes replaced or deleted: each key's newest row before the change.
   *
   * @param keys at most {@link #ROWS_MAX}
   * @param beforeIds the id of a change of each key
   * @return one place for each key; null if the history has no such row
   */
  List<@Nullable BareRow> before(List<ByteString> keys, long[] beforeIds) throws LogException;

  /** Reads rows with values, in the order of the ids; null for rows that the history lacks. */
  List<@Nullable LogRow> rows(long[] ids) throws LogException;

  /**
   * Reads the times of revisions, in their order: milliseconds since 1970, by the clocks of those
   * that wrote them, and at most a second too early; 0 if a time isn't known.
   *
   * @param revisions at most {@link #ROWS_MAX}
   */
  long[] times(long[] revisions) throws LogException;

  /**
   * The newest revision that is known to have been written by a time, or at most a second later.
   * The revision after it may have been written by then too if its time isn't known. 0 if the
   * history has no time that early.
   */
  long revisionAt(Instant time) throws LogException;
}
