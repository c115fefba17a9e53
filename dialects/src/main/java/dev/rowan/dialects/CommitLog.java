package dev.rowan.dialects;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What commits and reads need of a log. One thread at a time appends, and any thread may read. */
public interface CommitLog {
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
    void row(long id, byte[] key, long createRevision, long version, long leaseId, int valueBytes);
  }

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
   * @param heads the head after each batch that follows the known head. Only the last page of a
   *     database server has them, and only up to a limit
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

  /**
   * Number of batches after which the log forgets removed meta rows, and whether a batch was
   * appended. PostgreSQL took at most 4,000 batches a second from one instance. At that rate an
   * instance may be cut off for 65 s before it gets {@link LogException.Pruned} and loads the log
   * again. So the number limits space, and correctness doesn't depend on it.
   */
  long BATCHES_REMEMBERED = 1 << 18;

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

  /** Whether rows are read from a file of this machine, whose pages the kernel caches. */
  boolean local();

  /** The number of threads that may read rows at a time without holding up an append. */
  default int readers() {
    return READERS_MAX;
  }

  /** Two readers for large reads, and one for small ones. */
  int READERS_MIN = 3;

  /** One reader for each processor up to eight, and one for small reads. */
  int READERS_MAX = Math.clamp(Runtime.getRuntime().availableProcessors() + 1L, READERS_MIN, 9);
}
