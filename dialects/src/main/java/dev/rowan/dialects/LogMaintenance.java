package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The maintenance operations of a log: bulk loading, and limiting its size. The appending thread
 * calls {@link #prune} and {@link #idle}. Any thread may call the other methods, unless documented
 * otherwise.
 */
public interface LogMaintenance {
  /**
   * The maximum number of rows that one call to {@link #prune} deletes. Deleting this many takes a
   * few milliseconds.
   */
  int PRUNE_ROWS_MAX = 1000;

  /**
   * Deletes up to {@link #PRUNE_ROWS_MAX} given rows. Also deletes old tombstones of meta rows, up
   * to the same limit. A tombstone is old after {@link CommitLog#BATCHES_REMEMBERED} batches.
   */
  void prune(long[] ids) throws LogException;

  /**
   * Prefetches rows into the cache, so that pruning them needs no disk reads. Does nothing on a
   * database server, which manages its own cache.
   */
  default void readAhead(long[] ids) throws LogException {}

  /**
   * Enables the history, which retains pruned rows. Older versions of Rowan reject a store that has
   * a history. If history retention is configured, this is called at every startup, before the log
   * is loaded.
   *
   * <p>From then on, callers use {@link History#move} instead of {@link #prune}. A call to {@code
   * prune} leaves a gap, so the history is then complete only from the end of that gap. Removing a
   * prefix from the exclusions also leaves a gap.
   *
   * @param excluded the prefixes of keys that aren't retained. Their rows are passed to {@code
   *     move} without an end revision. Each prefix is a single line of text
   */
  History keepHistory(List<ByteString> excluded) throws LogException;

  /**
   * Returns the retained history, or null if {@link #keepHistory} was never called for this store.
   * Don't cache the result, because a quorum member may replace its store.
   */
  @Nullable History history();

  /**
   * Uses idle time between requests for maintenance, such as a checkpoint. Takes a few
   * milliseconds.
   *
   * @return whether to call this method again even if nothing is written in the meantime
   */
  boolean idle() throws LogException;

  /**
   * Frees the space of deleted rows, or performs one step of that work.
   *
   * <p>For an unshared log, only the appending thread calls this method. Each step takes a few
   * milliseconds and returns space to the file system. For a shared log, a call may take minutes
   * but doesn't block other calls. The space may then only become reusable for new rows.
   *
   * @return whether to call this method again
   * @throws LogException.Full if defragmenting itself needs more space than is available; no row
   *     was changed
   */
  boolean defragment() throws LogException;

  /** Returns the size of the store without its history, as reported by the database. */
  LogSize size() throws LogException;

  /** Returns how accurately {@link #size} reflects recent changes. Never blocks. */
  default Sizing sizing() {
    return Sizing.EXACT;
  }

  /** How a database determines its size. */
  enum Sizing {
    /** The size reflects every commit and every prune immediately. */
    EXACT,

    /**
     * The size comes from statistics, which lag behind. A row occupies at least its uncompressed
     * size.
     */
    ESTIMATED,

    /**
     * Large values are compressed, and pruned rows count towards the size until {@link #defragment}
     * has run.
     */
    COMPRESSED
  }

  /**
   * The disk usage of a store.
   *
   * @param bytes the space allocated on disk
   * @param bytesInUse the part of that space that can't be reused for new rows
   */
  record LogSize(long bytes, long bytesInUse) {}
}
