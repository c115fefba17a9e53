package dev.rowan.dialects;

import dev.rowan.support.Memory;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The log operations that commits and reads depend on. Only one thread may append at a time, but
 * any thread may read.
 */
public interface CommitLog {
  /** The {@link #leaderTerm} of a log to which every instance may append. */
  long NO_ELECTIONS = -1;

  /** The {@link #leaderTerm} of a quorum's member that isn't the leader. */
  long NOT_LEADING = 0;

  /** Reads the latest committed head. Never reads from a replica or a cache. */
  Head head() throws LogException;

  /**
   * Reads the whole log in one snapshot, without values: first all meta rows that haven't been
   * removed, then all rows in id order.
   *
   * @return the head of that snapshot
   * @throws LogException.Corrupt if the store is damaged; the message identifies the damaged part
   */
  Head load(LoadVisitor visitor) throws LogException;

  /** Receives the rows that {@link #load} reads. */
  interface LoadVisitor {
    void meta(MetaRow row);

    /**
     * Receives a row. Version 0 means a deletion. The visitor may keep a reference to the key
     * array.
     */
    void row(long id, byte[] key, long createRevision, long version, long leaseId, int valueBytes);
  }

  /**
   * Reads the changes made since the caller's last known head: roughly {@code rowsMax} rows, in id
   * order and with values. A revision is never split.
   *
   * @throws LogException.Pruned if some of these changes have already been deleted
   * @throws LogException.Corrupt if the log went backwards, or belongs to a different store
   */
  default Changes changesSince(Head known, int rowsMax) throws LogException {
    return changesSince(known, rowsMax, null);
  }

  /**
   * Reads changes as {@link #changesSince(Head, int)} does, without holding a large revision in
   * memory.
   *
   * @param overflow receives the page's leading rows if there are too many to return, and the
   *     result then has only the remaining ones. The rows are valid only if the call succeeds. If
   *     this is null, all rows are returned
   */
  Changes changesSince(Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws LogException;

  /**
   * A page of changes after a known head.
   *
   * @param head the head after these changes; if more changes follow, it has the last row's
   *     revision
   * @param rows complete revisions in id order, except for any rows that overflowed
   * @param meta every changed meta row, including removals; empty except on the last page
   * @param more whether further changes have already been committed
   * @param heads the head of each new batch, up to a limit. Empty except on the last page of a log
   *     on a database server
   */
  record Changes(Head head, List<LogRow> rows, List<MetaRow> meta, boolean more, List<Head> heads) {
    public Changes(Head head, List<LogRow> rows, List<MetaRow> meta, boolean more) {
      this(head, rows, meta, more, List.of());
    }

    public Changes with(List<Head> heads) {
      return new Changes(head, rows, meta, more, heads);
    }
  }

  /**
   * Appends a batch in one transaction, provided that the head is the one the batch expects. On
   * return the batch is durable and visible to every instance. If the latest batch in the log has
   * the same token, the batch was already appended and the call succeeds.
   *
   * @throws LogException.Conflict if the head has moved; nothing was appended
   * @throws LogException.Unavailable if the database cannot be reached; nothing was appended
   * @throws LogException.UnknownOutcome if the batch may have been appended
   * @throws LogException.Full if the database has no space left; nothing was appended
   * @throws LogException.Rejected if the database can't store something in the batch
   * @throws LogException.Pruned if the expected head is more than {@link #BATCHES_REMEMBERED}
   *     batches old. This call appended nothing, and the outcome of an earlier attempt can't be
   *     determined
   */
  void append(Batch batch) throws LogException;

  /**
   * The number of recent batches whose heads and meta row tombstones the log retains. The limit
   * bounds disk usage and doesn't affect correctness: an instance that falls further behind gets
   * {@link LogException.Pruned} and reloads the log. Falling that far behind takes 65 s at 4,000
   * batches per second, the highest rate measured for one instance on PostgreSQL.
   */
  long BATCHES_REMEMBERED = 1 << 18;

  /**
   * Reads the rows with the given ids, in the same order. An element is null if the log no longer
   * has that row.
   */
  default List<@Nullable LogRow> rows(long[] ids) throws LogException {
    return Objects.requireNonNull(rows(ids, Long.MAX_VALUE));
  }

  /**
   * Reads rows as {@link #rows(long[])} does, but limits memory use to roughly {@code bytesMax}.
   *
   * @return null if the total size of the values exceeds that limit
   */
  @Nullable List<@Nullable LogRow> rows(long[] ids, long bytesMax) throws LogException;

  /** Returns whether rows are read from a local file, whose pages the kernel caches. */
  boolean local();

  /** Returns the number of threads that may read rows concurrently without delaying an append. */
  default int readers() {
    return READERS_MAX;
  }

  /** The minimum number of reader threads: two for large reads, and one for small reads. */
  int READERS_MIN = 3;

  /**
   * The maximum number of reader threads: one per processor, up to eight, plus one for small reads.
   * There is also at most one reader for each 32 MiB of heap, because each has buffers of its own.
   */
  int READERS_MAX =
      Math.clamp(
          Math.min(Runtime.getRuntime().availableProcessors() + 1L, Memory.HEAP_BYTES >> 25),
          READERS_MIN,
          9);

  /** Returns the Raft term in which this member believes that it is the leader. Doesn't block. */
  default long leaderTerm() {
    return NO_ELECTIONS;
  }
}
