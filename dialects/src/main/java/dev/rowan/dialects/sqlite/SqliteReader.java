package dev.rowan.dialects.sqlite;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.FoundRows;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.dialects.LogReads;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A read-only connection and its prepared statements. Not thread safe. It must be closed after an
 * error.
 */
final class SqliteReader implements AutoCloseable {
  /**
   * The supported sizes of a lookup query's id list, in ascending order. There are only a few, so
   * that every statement can be prepared up front.
   */
  private static final int[] WIDTHS = {1, 16, 128};

  /**
   * The meta bucket for the note that records a quorum member's progress. The note is local to the
   * file and isn't part of the log. Its position is lower than that of any other meta row.
   */
  static final String NOTE_BUCKET = "note";

  static final long NOTE_POSITION = 0;

  private static final String ROW = "SELECT id, key, create_revision, version, lease, value";

  /**
   * Reads each value of up to 64 KiB in full. Larger values are skipped to limit the duration of
   * one query.
   */
  private static final String READ_AHEAD =
      "SELECT count(*), count(CASE WHEN length(l.value) <= 65536 THEN substr(l.value, -1) END)"
          + " FROM json_each(?) j CROSS JOIN log l ON l.id = j.atom";

  private static final Logger LOG = LoggerFactory.getLogger(SqliteReader.class);

  private final Connection connection;
  private final Interruption interruption;
  private final Statement statement;
  private final PreparedStatement[] rowsById = new PreparedStatement[WIDTHS.length];
  private final PreparedStatement rowsBetween;
  private final LogReads reads;

  SqliteReader(Connection connection, Interruption interruption) throws SQLException {
    this.connection = connection;
    this.interruption = interruption;
    statement = connection.createStatement();
    for (int i = 0; i < WIDTHS.length; i++) {
      rowsById[i] = connection.prepareStatement(whereIdIn(ROW + " FROM log", WIDTHS[i]));
    }
    rowsBetween = Sql.sqlite().prepare(connection, RenderedStatement.ROWS_BETWEEN);
    reads = new LogReads(connection, Sql.sqlite());
  }

  /** Returns the connection, for queries that are common to all databases. */
  Connection connection() {
    return connection;
  }

  static String whereIdIn(String sql, int width) {
    return sql + " WHERE id IN (?" + ", ?".repeat(width - 1) + ")";
  }

  /** Looks up the rows with the given ids, stopping once they exceed {@code bytesMax}. */
  FoundRows rows(long[] ids, long bytesMax) throws SQLException {
    FoundRows found = new FoundRows(ids, bytesMax);
    int next = 0;
    while (next < ids.length && !found.tooLarge()) {
      int width = width(ids.length - next);
      PreparedStatement select = rowsById[Arrays.binarySearch(WIDTHS, width)];
      for (int i = 0; i < width; i++) {
        // The remaining parameters are padded with the last id.
        select.setLong(i + 1, ids[Math.min(next + i, ids.length - 1)]);
      }
      try (ResultSet result = select.executeQuery()) {
        found.addAll(result);
      }
      next += width;
    }
    return found;
  }

  /** Prefetches the pages of the given rows, and returns how many of the rows exist in the log. */
  long readAhead(long[] ids) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(READ_AHEAD)) {
      select.setString(1, Arrays.toString(ids));
      try (ResultSet result = select.executeQuery()) {
        result.next();
        return result.getLong(1);
      }
    }
  }

  private static int width(int count) {
    for (int width : WIDTHS) {
      if (width >= count) {
        return width;
      }
    }
    return WIDTHS[WIDTHS.length - 1];
  }

  Head head() throws SQLException, LogException {
    return head(statement);
  }

  static Head head(Statement statement) throws SQLException, LogException {
    try (ResultSet result = statement.executeQuery("SELECT * FROM head")) {
      return head(result);
    }
  }

  private static Head head(ResultSet result) throws SQLException, LogException {
    if (!result.next()) {
      throw new LogException.Corrupt(
          "the file is damaged: its head row is missing. Restore a backup", null);
    }
    return new Head(
        result.getLong("position"),
        result.getLong("revision"),
        result.getLong("compact_revision"),
        result.getLong("token"),
        result.getLong("cluster_id"));
  }

  /** Reads everything except the values, in a single read snapshot. */
  Head load(LoadVisitor visitor) throws SQLException, LogException {
    connection.setAutoCommit(false);
    try {
      Head head;
      long prunedRevision;
      try (ResultSet result = statement.executeQuery("SELECT * FROM head")) {
        head = head(result);
        prunedRevision = result.getLong("pruned_revision");
      }
      reads.load(head, prunedRevision, visitor, interruption::check);
      return head;
    } finally {
      connection.setAutoCommit(true);
    }
  }

  /** Reads one page of the changes since {@code known}, in a single read snapshot. */
  Changes changesSince(Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws SQLException, LogException {
    connection.setAutoCommit(false);
    try {
      Head head;
      ChangesPage page;
      try (ResultSet result = statement.executeQuery("SELECT * FROM head")) {
        head = head(result);
        page =
            new ChangesPage(
                known,
                head,
                rowsMax,
                result.getLong("pruned_revision"),
                result.getLong("forgotten_position"));
      }
      page.overflowTo(overflow);
      return reads.changes(known, page);
    } finally {
      connection.setAutoCommit(true);
    }
  }

  /**
   * Passes the head, the meta rows and all rows up to {@code throughId} to a visitor.
   *
   * @param step how long one read snapshot stays open. The next snapshot contains the same rows
   *     unless some were pruned in between
   */
  void scan(long throughId, Duration step, ScanVisitor visitor) throws SQLException, LogException {
    connection.setAutoCommit(false);
    try {
      Head head = head();
      if (!visitor.head(head)) {
        return;
      }
      interruption.check();
      reads.liveMeta(visitor::meta);
      long last = Math.min(throughId, RowId.last(head.revision()));
      long read = rows(-1, last, step, visitor);
      while (read < last) {
        connection.commit();
        read = rows(read, last, step, visitor);
      }
    } finally {
      connection.setAutoCommit(true);
    }
  }

  /**
   * Passes rows to a visitor until {@code time} has elapsed. Returns the last id read, or {@code
   * throughId} if no rows remain.
   */
  private long rows(long afterId, long throughId, Duration time, ScanVisitor visitor)
      throws SQLException, LogException {
    long startNanos = System.nanoTime();
    long read = afterId;
    rowsBetween.setLong(1, afterId);
    rowsBetween.setLong(2, throughId);
    try (ResultSet result = rowsBetween.executeQuery()) {
      while (result.next()) {
        interruption.check();
        LogRow row = Columns.row(result);
        visitor.row(row);
        read = row.id();
        if (System.nanoTime() - startNanos > time.toNanos()) {
          return read;
        }
      }
    }
    return throughId;
  }

  ByteString note() throws SQLException {
    return note(statement);
  }

  static ByteString note(Statement statement) throws SQLException {
    try (ResultSet result =
        statement.executeQuery(
            "SELECT blob FROM meta WHERE bucket = '" + NOTE_BUCKET + "' AND id = x''")) {
      return result.next() ? UnsafeByteOperations.unsafeWrap(result.getBytes(1)) : ByteString.EMPTY;
    }
  }

  /** Copies the committed state to a new file. */
  void copyTo(Path copy) throws SQLException {
    interruption.during(
        connection,
        () -> {
          try (PreparedStatement vacuum = connection.prepareStatement("VACUUM INTO ?")) {
            vacuum.setString(1, copy.toString());
            vacuum.execute();
            return copy;
          }
        });
  }

  /**
   * Returns the size that the file will have once the WAL is checkpointed. etcd doesn't count its
   * WAL either.
   *
   * @param withoutHistory whether to exclude the history; if true, the history tables must exist
   */
  LogSize size(boolean withoutHistory) throws SQLException {
    try (ResultSet result =
        statement.executeQuery(
            "SELECT (SELECT page_count FROM pragma_page_count)"
                + (withoutHistory ? " - (SELECT pages FROM history_state)" : "")
                + " , (SELECT freelist_count FROM pragma_freelist_count)"
                + " , (SELECT page_size FROM pragma_page_size)")) {
      result.next();
      long pages = result.getLong(1);
      long pageBytes = result.getLong(3);
      long inUse = (pages - result.getLong(2)) * pageBytes;
      return new LogSize(pages * pageBytes, inUse);
    }
  }

  /** Checks the structure of the whole file. Returns {@code ok} or the first problem. */
  String quickCheck() throws SQLException {
    try (ResultSet result = statement.executeQuery("PRAGMA quick_check(1)")) {
      return result.next() ? result.getString(1) : "no result";
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.debug("closing a connection failed", e);
    }
  }
}
