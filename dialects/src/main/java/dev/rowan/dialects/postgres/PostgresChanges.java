package dev.rowan.dialects.postgres;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.server.ServerReads.Snapshot;
import dev.rowan.dialects.sql.RenderedStatement;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the changes after a known head in a single statement. An instance whose append lost the
 * race to another instance must read these changes before it can retry. A single statement sees one
 * snapshot and needs one round trip; it also returns the head and the meta rows.
 */
final class PostgresChanges {
  private static final int PART_HEAD = 0;
  private static final int PART_ROW = 1;
  private static final int PART_META = 2;

  /**
   * The first column identifies the part of the union. The meaning of the other columns depends on
   * the part.
   */
  static final String CHANGES_SINCE =
      """
      WITH since AS (%s), empty AS (SELECT NULL::bytea AS bytes, NULL::text AS text)
      SELECT 0 AS part, since.position, since.revision, since.compact_revision, since.token,
        since.cluster_id, since.pruned_revision, since.forgotten_position,
        since.pg_is_in_recovery, empty.bytes, empty.bytes, empty.text, %s,
        since.fingerprint, since.synchronous
      FROM since, empty
      UNION ALL
      (SELECT 1, id, create_revision, version, lease, 0, 0, 0, false, key, value, NULL, NULL,
        0, false
      FROM (SELECT *, sum(octet_length(key) + coalesce(octet_length(value), 0))
          OVER (ORDER BY id ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS before
        FROM (SELECT * FROM {log} WHERE id > ? ORDER BY id LIMIT ?) AS limited) AS summed
      WHERE coalesce(before, 0) < %s)
      UNION ALL
      SELECT 2, 0, 0, 0, 0, 0, 0, 0, false, id, blob, bucket, NULL, 0, false
      FROM {meta} WHERE position > ?
      UNION ALL
      (SELECT 3, position, revision, compact_revision, token, 0, 0, 0, false, NULL, NULL, NULL,
        NULL, 0, false
      FROM {head} WHERE position > ? ORDER BY position LIMIT %s)
      ORDER BY 1, 2
      """
          .formatted(
              PostgresReads.HEAD_AND_ROLE,
              PostgresReads.TOKEN_AT,
              ChangesPage.BYTES_MAX,
              RenderedStatement.HEADS);

  private PostgresChanges() {}

  /**
   * Returns the query's row limit. It exceeds the page size so that the page's last revision can be
   * read completely.
   */
  private static long limit(int rowsMax) {
    return (long) rowsMax + RenderedStatement.VALUE_ROWS;
  }

  /** The result of the statement. */
  record Found(
      Snapshot snapshot,
      boolean synchronous,
      List<LogRow> rows,
      List<MetaRow> meta,
      List<Head> heads) {
    /**
     * Returns a page of the revisions that were read completely, or null if even the first revision
     * exceeds the query's limits.
     */
    @Nullable Changes page(Head known, int rowsMax) throws LogException {
      ChangesPage page = snapshot.pageAfter(known, rowsMax);
      long bytes = rows.stream().mapToLong(row -> row.key().size() + row.value().size()).sum();
      boolean limited = rows.size() == limit(rowsMax) || bytes >= ChangesPage.BYTES_MAX;
      for (LogRow row : rows) {
        if (limited && row.revision() == rows.getLast().revision()) {
          // The statement's limits may have truncated this revision.
          return row.revision() == rows.getFirst().revision() ? null : page.endEarly();
        }
        if (!page.add(row)) {
          break;
        }
      }
      return page.full() ? page.endEarly() : page.end(meta).with(heads);
    }
  }

  /** Sets the parameters of {@link #CHANGES_SINCE}, which must be the statement's only ones. */
  static void bind(PreparedStatement select, Head known, int rowsMax) throws SQLException {
    select.setLong(1, known.position());
    select.setLong(2, RowId.last(known.revision()));
    select.setLong(3, limit(rowsMax));
    select.setLong(4, known.position());
    select.setLong(5, known.position());
  }

  /** Reads the result of {@link #CHANGES_SINCE}. */
  static Found read(ResultSet result, long clusterId) throws SQLException, LogException {
    Snapshot snapshot = null;
    boolean synchronous = false;
    List<LogRow> rows = new ArrayList<>();
    List<MetaRow> meta = new ArrayList<>();
    List<Head> heads = new ArrayList<>();
    while (result.next()) {
      switch (result.getInt(1)) {
        case PART_HEAD -> {
          Long token = result.getObject(13, Long.class);
          snapshot = PostgresReads.snapshotOfPrimary(result, 2, token, result.getLong(14));
          synchronous = result.getBoolean(15);
        }
        case PART_ROW -> rows.add(row(result));
        case PART_META -> meta.add(metaRow(result));
        default -> heads.add(Columns.head(result, 2, clusterId));
      }
    }
    if (snapshot == null) {
      throw PostgresReads.noHead();
    }
    return new Found(snapshot, synchronous, rows, meta, heads);
  }

  private static LogRow row(ResultSet result) throws SQLException {
    return Columns.row(
        result.getLong(2),
        result.getBytes(10),
        result.getLong(3),
        result.getLong(4),
        result.getLong(5),
        result.getBytes(11));
  }

  private static MetaRow metaRow(ResultSet result) throws SQLException {
    return Columns.meta(result.getString(12), result.getBytes(10), result.getBytes(11));
  }
}
