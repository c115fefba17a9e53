package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.sql.Rendered;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The append-only log of revisions in one database, with its head and the meta rows that change
 * along with it.
 *
 * <p>One thread at a time, the sequencer, calls {@link #append}, {@link #prune} and {@link #idle},
 * and {@link #defragment} if the log isn't shared. Any thread may call the rest. All methods block
 * on the database.
 */
public interface RevisionLog extends AutoCloseable {

  /** Whether other instances may append to the same log. */
  boolean shared();

  /** Whether rows are read from a file of this machine, whose pages the kernel caches. */
  default boolean local() {
    return !shared();
  }

  /**
   * Whether this is the file of a quorum's member that doesn't run. The others may have appended
   * more.
   */
  default boolean mayBeBehind() throws LogException {
    return false;
  }

  /** Reads the newest committed head. Never reads from a replica or a cache. */
  Head head() throws LogException;

  /**
   * Reads the whole log in one snapshot, without values: first all meta rows that aren't removed,
   * then all rows in id order.
   *
   * @return the head of that snapshot
   * @throws LogException.Corrupt if the store is damaged; the message says where
   */
  Head load(LoadVisitor visitor) throws LogException;

  /** Receives the content of {@link #load}. */
  interface LoadVisitor {
    void meta(MetaRow row);

    /** Takes a row. Version 0 is a deletion. The visitor may keep the array. */
    void row(long id, byte[] key, long createRevision, long version, long leaseId);
  }

  /**
   * Begins to fill a fresh log. The appending thread calls it, and uses the log for nothing else
   * until the filling is closed.
   *
   * @throws LogException.Conflict if the log isn't fresh
   */
  Filling fill() throws LogException;

  /**
   * Reads the changes after a head: whole revisions in id order, with values, and about {@code
   * rowsMax} rows.
   *
   * @throws LogException.Pruned if some of these changes are deleted already
   * @throws LogException.Corrupt if the log went backwards, or isn't the known one
   */
  Changes changesSince(Head known, int rowsMax) throws LogException;

  /**
   * Changes after a known head.
   *
   * @param head the head that the changes lead to; while more changes follow, its revision is that
   *     of the last row
   * @param rows in id order, whole revisions
   * @param meta every changed meta row, including removals; empty except on the last page
   * @param more whether more changes are committed already
   */
  record Changes(Head head, List<LogRow> rows, List<MetaRow> meta, boolean more) {}

  /**
   * Appends a batch in one transaction, if the head is where the batch expects it. On return the
   * batch is durable, and visible to every instance. If the log's newest batch has the same token,
   * the batch is there already and the call succeeds.
   *
   * @throws LogException.Conflict if the head moved; nothing was appended
   * @throws LogException.Unavailable if the database cannot be reached; nothing was appended
   * @throws LogException.UnknownOutcome if the batch may have been appended
   * @throws LogException.Full if the database has no space left; nothing was appended
   * @throws LogException.Rejected if the database can't store something in the batch
   * @throws LogException.Pruned if the expected head is older than {@link #BATCHES_REMEMBERED}
   *     batches. This call appended nothing, and the outcome of an earlier attempt is lost
   */
  void append(Batch batch) throws LogException;

  /** How long an instance waits for its turn to append. */
  Duration TURN_WAIT_MAX = Duration.ofMillis(500);

  /**
   * Waits for this instance's turn to append. Instances get their turns in the order in which they
   * ask, which avoids conflicts. Turns don't decide anything: {@link #append} does, also for an
   * instance without a turn. The appending thread calls it.
   *
   * @return the changes after {@code known} at the beginning of the turn, as {@link #changesSince}
   *     returns them. The turn lasts until the next append or {@link #endTurn}. Null without a
   *     turn: it took too long, a call failed, or the log has no turns
   */
  default @Nullable Changes takeTurn(Head known, int rowsMax) {
    return null;
  }

  /** Ends the turn, if there is one. */
  default void endTurn() {}

  /** Reads rows, in the order of the ids; null for rows that the log no longer has. */
  default List<@Nullable LogRow> rows(long[] ids) throws LogException {
    return Objects.requireNonNull(rows(ids, Long.MAX_VALUE));
  }

  /**
   * Reads rows as {@link #rows(long[])} does, and holds little more than {@code bytesMax}.
   *
   * @return null if the rows' values have more bytes than that
   */
  @Nullable List<@Nullable LogRow> rows(long[] ids, long bytesMax) throws LogException;

  /**
   * Passes the log to a visitor in one snapshot, with values: its head, then every meta row, then
   * every row up to an id. It holds a few megabytes in memory at a time. The visitor doesn't see
   * later changes, however long it takes. But meanwhile the database keeps pruned rows: SQLite's
   * WAL grows, and PostgreSQL can't vacuum them.
   *
   * <p>An exception of the visitor ends the scan and reaches the caller unchanged.
   *
   * @param throughId the last id to read; {@link Long#MAX_VALUE} for all rows
   * @throws LogException.Corrupt if the store is damaged; the message says where
   */
  void scan(long throughId, ScanVisitor visitor) throws LogException;

  /**
   * Scans the whole log. The caller prevents the pruning of compactions after the head. So a file
   * can be read in several snapshots, between which its WAL is copied; after one long snapshot,
   * commits would wait for that copy.
   */
  default void scanUnpruned(ScanVisitor visitor) throws LogException {
    scan(Long.MAX_VALUE, visitor);
  }

  /**
   * Receives the content of {@link #scan}. A visitor that reads or writes a file throws its
   * IOException as an {@link java.io.UncheckedIOException}.
   */
  interface ScanVisitor {
    /** Takes the head, before anything else. Returns whether to go on. */
    boolean head(Head head);

    /**
     * Takes a meta row that isn't removed. They come by bucket and id, both in unsigned byte order.
     */
    default void meta(MetaRow row) {}

    /** Takes a row. They come in id order, after all meta rows. */
    void row(LogRow row);
  }

  /** Rows that one call of {@link #prune} deletes at most. It takes a few milliseconds. */
  int PRUNE_ROWS_MAX = 1000;

  /**
   * Number of batches after which the log forgets removed meta rows, and whether a batch was
   * appended. PostgreSQL took at most 4,000 batches a second from one instance. At that rate an
   * instance may be cut off for 65 s before it gets {@link LogException.Pruned} and loads the log
   * again. So the number limits space, and correctness doesn't depend on it.
   */
  long BATCHES_REMEMBERED = 1 << 18;

  /**
   * Deletes these rows, at most {@link #PRUNE_ROWS_MAX}. Also deletes as many removed meta rows
   * that are older than {@link #BATCHES_REMEMBERED} batches.
   */
  void prune(long[] ids) throws LogException;

  /**
   * Makes the log able to keep what is pruned, if it isn't yet. Older versions of Rowan then reject
   * the store. Called before the log is loaded, at each start with the option.
   *
   * <p>From then on {@link History#move} takes the place of {@link #prune}. What {@code prune}
   * deletes is a gap, after which the history begins again. So does a start that keeps keys which
   * the last one excluded.
   *
   * @param excluded prefixes of keys whose rows {@code move} gets without an end. Each is text of
   *     one line
   */
  History keepHistory(List<ByteString> excluded) throws LogException;

  /**
   * What the log has kept; null if {@link #keepHistory} was never called for this store. Call it
   * for each use: a quorum's member may replace its store.
   */
  @Nullable History history();

  /**
   * Reads rows without their values, in the order of the ids; null for rows that the log no longer
   * has.
   *
   * @param ids at most {@link History#ROWS_MAX}
   */
  List<@Nullable BareRow> bareRows(long[] ids) throws LogException;

  /** Whether the database reads whole values for {@link #bareRows}, only to learn their lengths. */
  default boolean readsValuesForLengths() {
    return false;
  }

  /**
   * Uses a pause between requests for upkeep, such as a checkpoint. Takes a few milliseconds.
   *
   * @return whether to call it again, even if nothing is written meanwhile
   */
  boolean idle() throws LogException;

  /**
   * Frees the space of deleted rows, or takes a step towards it. If the log isn't shared, the
   * appending thread calls it, a step takes some milliseconds, and the file system gets the space.
   * If the log is shared, a call may take minutes, but doesn't block other calls, and at least the
   * next rows can use the space.
   *
   * @return whether to call it again
   * @throws LogException.Full if the work itself needs more space than there is; no row was changed
   */
  boolean defragment() throws LogException;

  /**
   * Time after its last announcement at which an instance counts as gone, by the database's clock.
   */
  Duration INSTANCE_LIVES = Rendered.INSTANCE_LIVES;

  /**
   * Announces this instance to the others over a shared log.
   *
   * @return all instances that are alive, including this one, in the order in which they joined
   */
  default List<InstanceRow> announce(InstanceRow self) throws LogException {
    return List.of(self);
  }

  /** Removes this instance from those that are alive. */
  default void leave(InstanceRow self) throws LogException {}

  /** {@link #awaitAppend} returns it if there was no notification. */
  long NO_NOTIFICATION = 0;

  /**
   * Waits for a notification that another instance appended to a shared log. Returns earlier if the
   * log is closed. Notifications may be missing, so callers also have to read the head. Called by
   * one thread at a time.
   *
   * @return the newest position in a notification, or {@link #NO_NOTIFICATION}
   */
  default long awaitAppend(Duration atMost) throws InterruptedException {
    return NO_NOTIFICATION;
  }

  /** The space that the store takes without its history, by the database's own count. */
  LogSize size() throws LogException;

  /**
   * Space of a store.
   *
   * @param bytes allocated on disk
   * @param bytesInUse the part of them that the next rows can't use
   */
  record LogSize(long bytes, long bytesInUse) {}

  /**
   * Makes loads, scans and defragmenting fail with {@link LogException.Unavailable}, so that the
   * server can stop: running ones soon, later ones at once. Other calls go on. Any thread. Returns
   * within a few seconds, even if the database is unavailable.
   */
  void interrupt();

  @Override
  void close();
}
