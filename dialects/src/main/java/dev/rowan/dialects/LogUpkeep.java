package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What fills a log and limits its size. The appending thread calls {@link #prune} and {@link
 * #idle}. Any thread may call the rest, unless a method says otherwise.
 */
public interface LogUpkeep {
  /** Rows that one call of {@link #prune} deletes at most. It takes a few milliseconds. */
  int PRUNE_ROWS_MAX = 1000;

  /**
   * Deletes these rows, at most {@link #PRUNE_ROWS_MAX}. Also deletes as many removed meta rows
   * that are older than {@link CommitLog#BATCHES_REMEMBERED} batches.
   */
  void prune(long[] ids) throws LogException;

  /**
   * Brings rows into the cache, so that pruning them needs no reads from the disk. A database
   * server manages its cache itself.
   */
  default void readAhead(long[] ids) throws LogException {}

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
   * Sets or removes the mark of a store that follows another one ({@link Schema#FOLLOWER}). If the
   * log isn't shared, the appending thread calls it.
   */
  void markFollower(boolean follows) throws LogException;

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

  /** The space that the store takes without its history, by the database's own count. */
  LogSize size() throws LogException;

  /** How far {@link #size} can be trusted from one second to the next. Never blocks. */
  default Sizing sizing() {
    return Sizing.EXACT;
  }

  /** How a database determines its size. */
  enum Sizing {
    /** The size shows each commit and each pruning. */
    EXACT,

    /** The size comes from statistics, which lag behind. Rows take at least their own bytes. */
    ESTIMATED,

    /** Large values are compressed, and pruned rows count until {@link #defragment} has run. */
    COMPRESSED
  }

  /**
   * Space of a store.
   *
   * @param bytes allocated on disk
   * @param bytesInUse the part of them that the next rows can't use
   */
  record LogSize(long bytes, long bytesInUse) {}

  /**
   * Begins to add the later history of the store that this log is a copy of, as {@link
   * RevisionLog#fill} does. Revisions may be missing, so readers may have to load the log again. A
   * {@link History} stays, and the times of the new revisions are unknown.
   *
   * @throws LogException.Conflict if the log has another head
   */
  Filling fillAfter(Head base) throws LogException;
}
