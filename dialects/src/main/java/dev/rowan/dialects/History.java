package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores the rows that were pruned from the log, for a limited time. Also stores the timestamps of
 * revisions. Rows whose keys are longer than {@link #KEY_BYTES_MAX} bytes aren't retained.
 *
 * <p>Each row has an end revision, which is the revision of the next change to its key. The row is
 * valid from its own revision (inclusive) to its end revision (exclusive). The end revision of a
 * deletion is its own revision.
 *
 * <pre>
 * put a 1   revision 5   row 5, end 8
 * put a 2   revision 8   row 8, end 9
 * delete a  revision 9   row 9, end 9
 * </pre>
 *
 * <p>{@link LogMaintenance#keepHistory} creates the history. Only the appending thread may call
 * {@link #move}. Unless the log is shared, the same applies to {@link #expire}. Any thread may call
 * the other methods. All methods block on the database.
 */
public interface History {
  /** The maximum number of rows that one call reads. */
  int ROWS_MAX = 1000;

  /**
   * The maximum number of rows that one substring search ({@link Keys#containing}) scans. Scanning
   * this many takes a few milliseconds.
   */
  int SEARCH_ROWS_MAX = 20_000;

  /** The maximum key length, in bytes, that every database can index. */
  int KEY_BYTES_MAX = 2000;

  /**
   * The resolution of timestamps. Only one timestamp is stored per interval of this length, so a
   * change may have happened up to one interval after its timestamp.
   */
  Duration TIME_PRECISION = Duration.ofSeconds(1);

  /**
   * The maximum tolerated clock error, caused by skew between instances or by a clock being set
   * back. A timestamp further in the future than this is invalid.
   */
  Duration CLOCK_SKEW_MAX = Duration.ofMinutes(10);

  /**
   * Moves rows from the log into the history. The same transaction also does the work of {@link
   * LogMaintenance#prune}. Rows that are missing from the log are skipped, because another instance
   * has already moved them. If the database is full, the rows are deleted instead, to free space.
   *
   * @param ids at most {@link LogMaintenance#PRUNE_ROWS_MAX} row ids
   * @param ends the end revision of each row; 0 to delete the row without retaining it
   * @return the number of rows processed, counted from the start of {@code ids}. It is smaller than
   *     requested if the rows are large, but at least one
   */
  int move(long[] ids, long[] ends) throws LogException;

  /**
   * Deletes rows whose end revision is at most {@code throughEnd}, oldest end revision first.
   * Afterwards the history is complete from the highest deleted end revision onwards. A call stops
   * early if the rows are large.
   *
   * <p>Once all expired rows are gone, this method deletes the expired timestamps. It keeps the
   * latest one, which becomes the start of the history. It also invalidates timestamps that are
   * more than {@link #CLOCK_SKEW_MAX} in the future, so the local clock must be correct.
   *
   * @param rowsMax the maximum number of rows or timestamps to delete, at most {@link #ROWS_MAX}
   * @return the number of deleted rows or timestamps; 0 if none are left
   */
  int expire(long throughEnd, int rowsMax) throws LogException;

  /**
   * Returns whether rows should expire early because the disk is nearly full. Only a quorum
   * member's history returns true, because a member can reuse the freed space and exits if its disk
   * is full.
   */
  default boolean isLowOnSpace() throws LogException {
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
   * @param gaps the keys whose history starts after {@code completeFrom}
   */
  record State(long completeFrom, long bytes, List<ByteString> excluded, List<Gap> gaps) {
    public State {
      excluded = List.copyOf(excluded);
      gaps = List.copyOf(gaps);
    }

    public State(long completeFrom, long bytes, List<ByteString> excluded) {
      this(completeFrom, bytes, excluded, List.of());
    }

    /** Returns the revision from which no cluster has lost changes against the operator's will. */
    public long unshortenedFrom() {
      return gaps.stream()
          .filter(gap -> gap.kind == Gap.Kind.SHORTENED)
          .mapToLong(Gap::until)
          .reduce(completeFrom, Math::max);
    }
  }

  /**
   * A later start of the history for some keys.
   *
   * @param until the revision from which their history is complete
   */
  record Gap(Kind kind, ByteString prefix, long until) {
    /** Why rows are missing. The names are stored. */
    public enum Kind {
      /** The prefix was excluded or erased, so a read of a wider range leaves its keys out. */
      OMITTED,
      /** Like {@link #OMITTED}, but only for the one key that equals the prefix. */
      OMITTED_KEY,
      /** The prefix's rows were deleted to make room, so a read of a wider range is refused. */
      SHORTENED
    }

    /** Returns whether a prefix can be excluded or have a gap, because it is a line of text. */
    public static boolean isNameable(ByteString prefix) {
      return !prefix.isEmpty()
          && prefix.isValidUtf8()
          && prefix.toStringUtf8().chars().noneMatch(Character::isISOControl);
    }

    public Keys keys() {
      return kind == Kind.OMITTED_KEY
          ? new Keys(prefix, new Cursor(0, prefix).nextKey(), ByteString.EMPTY)
          : Keys.under(prefix);
    }
  }

  /**
   * Records that prefixes are excluded. This must precede a {@link #move} that drops their rows,
   * and has the same rule for threads.
   */
  void exclude(Collection<ByteString> prefixes) throws LogException;

  /**
   * Records a gap, and then deletes rows that lie within it. This has the same rule for threads as
   * {@link #expire}.
   *
   * @param ids at most {@link #ROWS_MAX}, and possibly none
   */
  void delete(Gap gap, long[] ids) throws LogException;

  /**
   * As many rows as one call of {@link #delete} can take.
   *
   * @param lastEnd their highest end revision
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  record Ended(long[] ids, long lastEnd) {}

  /** Finds the rows of some keys with the lowest end revisions, from the given one on. */
  Ended oldest(Keys keys, long fromEnd) throws LogException;

  /** Finds any rows that lie within a gap. */
  Ended within(Gap gap) throws LogException;

  /** Returns the size of the rows of some keys, by reading each row's size. */
  long bytes(Keys keys) throws LogException;

  /** Returns the lowest key that has a row and isn't below the given one, if any. */
  @Nullable ByteString firstKey(ByteString from) throws LogException;

  /**
   * The keys that a read selects.
   *
   * @param from the first key of the range
   * @param to the exclusive end of the range; null if the range is unbounded
   * @param containing a byte sequence that each key must contain; empty to select all keys in the
   *     range
   */
  record Keys(ByteString from, @Nullable ByteString to, ByteString containing) {
    /** Selects all keys under a prefix whose last byte is below 0xff, as in all text. */
    public static Keys under(ByteString prefix) {
      byte[] end = prefix.toByteArray();
      end[end.length - 1]++;
      return new Keys(prefix, ByteString.copyFrom(end), ByteString.EMPTY);
    }
  }

  /** The position of a row, both in id order and in key order. */
  record Cursor(long id, ByteString key) {
    /** Returns the smallest key that sorts after this key. */
    public ByteString nextKey() {
      return key.concat(ByteString.copyFrom(new byte[] {0}));
    }
  }

  /**
   * A page of rows returned by a read. A page of a substring search may be empty even though later
   * rows match, because the search scans a limited number of rows.
   *
   * @param last the position after which the next read continues; null if no rows follow. If a
   *     search for changes stops at a revision boundary, the position consists of that revision's
   *     first id and an empty key
   */
  record Page(List<BareRow> rows, @Nullable Cursor last) {
    public static final Page EMPTY = new Page(List.of(), null);
  }

  /**
   * Reads the rows that were current at a revision, in key order.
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
   * Reads the previous row of each given change, which is the row that the change replaced or
   * deleted.
   *
   * @param keys at most {@link #ROWS_MAX} keys
   * @param beforeIds for each key, the id of the change
   * @return one element per key; null where the history has no previous row
   */
  List<@Nullable BareRow> before(List<ByteString> keys, long[] beforeIds) throws LogException;

  /**
   * Reads the rows with the given ids, in the same order and with values. An element is null if the
   * history doesn't have that row.
   */
  List<@Nullable LogRow> rows(long[] ids) throws LogException;

  /** Like {@link #rows}, but reads only the size of each value. */
  List<@Nullable BareRow> bareRows(long[] ids) throws LogException;

  /**
   * Reads the timestamps of the given revisions, in the same order. Each is in milliseconds since
   * the epoch, by the clock of the instance that wrote the revision, and is at most one second too
   * early. An unknown timestamp is 0.
   *
   * @param revisions at most {@link #ROWS_MAX} revisions
   */
  long[] times(long[] revisions) throws LogException;

  /**
   * Returns the latest revision known to have been written by the given time, with a tolerance of
   * one second. The true revision may be higher if the next revision's timestamp is unknown.
   * Returns 0 if the time precedes all stored timestamps.
   */
  long revisionAt(Instant time) throws LogException;
}
