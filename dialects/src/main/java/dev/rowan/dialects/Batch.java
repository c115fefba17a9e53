package dev.rowan.dialects;

import java.util.List;

/**
 * The content of one append: rows, changed meta rows, and the next head.
 *
 * @param token a random, non-zero number. If the connection is lost during the commit, the token
 *     shows whether the batch reached the log
 * @param expectedPosition the position of the head that the batch builds on
 * @param expectedToken the token of that head
 * @param revision the revision of the next head
 * @param compactRevision the compact revision of the next head
 * @param rows the rows in id order. They cover every revision after the current head's, up to
 *     {@code revision}
 * @param meta at most one change for each (bucket, id)
 * @param timeMillis the timestamp of the batch's first revision, in milliseconds since the epoch; 0
 *     for none. It also applies to later batches within the next second, and is ignored if the
 *     batch has no rows. Because clocks differ and can go backwards, a log with a {@link History}
 *     stores the later of this timestamp and the last stored one. An instance that retains no
 *     history passes {@link #UNKNOWN_TIME}
 */
public record Batch(
    long token,
    long expectedPosition,
    long expectedToken,
    long revision,
    long compactRevision,
    List<LogRow> rows,
    List<MetaRow> meta,
    long timeMillis) {
  /**
   * Marks the timestamp of this batch and of later batches as unknown. An instance that retains no
   * history must pass this value once per second, because otherwise its batches would inherit a
   * timestamp that another instance stored.
   */
  public static final long UNKNOWN_TIME = -1;

  /** Creates a batch without a timestamp. */
  public Batch(
      long token,
      long expectedPosition,
      long expectedToken,
      long revision,
      long compactRevision,
      List<LogRow> rows,
      List<MetaRow> meta) {
    this(token, expectedPosition, expectedToken, revision, compactRevision, rows, meta, 0);
  }

  /** Returns the number of keys and meta rows that the batch deletes. */
  public long deletions() {
    long deletions = 0;
    for (LogRow row : rows) {
      deletions += row.deleted() ? 1 : 0;
    }
    return deletions + meta.stream().filter(row -> row.blob() == null).count();
  }
}
