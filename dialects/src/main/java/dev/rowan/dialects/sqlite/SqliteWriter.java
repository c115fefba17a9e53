package dev.rowan.dialects.sqlite;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.history.QueriedHistory;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single write connection and its prepared statements. Not thread safe. It must be closed after
 * an error.
 */
final class SqliteWriter implements AutoCloseable {
  /** The number of rows in one multi-row INSERT. */
  private static final int WIDTH = 16;

  private static final int ROW_COLUMNS = 6;

  /**
   * The number of free pages (1 MB) that stay in the file for upcoming writes. Without this
   * reserve, pages would be released and reallocated repeatedly, and each release moves another
   * page.
   */
  private static final long FREE_PAGES_KEPT = 256;

  /**
   * The maximum number of free pages that one call of {@link #releaseSpace} returns to the file
   * system.
   */
  private static final long VACUUM_PAGES_MAX = 256;

  private static final Logger LOG = LoggerFactory.getLogger(SqliteWriter.class);

  private final Connection connection;
  private final PreparedStatement moveHead;
  private final PreparedStatement touchHead;
  private final PreparedStatement insertOne;
  private final PreparedStatement insertMany;
  private final PreparedStatement upsertMeta;
  private final PreparedStatement deleteOne;
  private final PreparedStatement deleteMany;
  private final PreparedStatement notePruned;
  private final PreparedStatement forgetMeta;

  /** The writer of the history, or null if the store has no history tables. */
  private final @Nullable SqliteHistoryWriter history;

  /** The token of the head that this connection last read or wrote, even without committing. */
  private long lastToken;

  /**
   * Prepares the write statements.
   *
   * @param hasHistory whether the store has the history tables
   */
  SqliteWriter(Connection connection, boolean hasHistory) throws SQLException {
    this.connection = connection;
    history = hasHistory ? new SqliteHistoryWriter(connection) : null;
    moveHead =
        connection.prepareStatement(
            "UPDATE head SET position = position + 1, revision = ?, compact_revision = ?, token = ?"
                + " WHERE position = ? AND token = ?");
    touchHead =
        connection.prepareStatement(
            "UPDATE head SET token = token WHERE position = ? AND token = ?");
    insertOne = connection.prepareStatement(insert(1));
    insertMany = connection.prepareStatement(insert(WIDTH));
    upsertMeta =
        connection.prepareStatement(
            "INSERT INTO meta (bucket, id, blob, position) VALUES (?, ?, ?, ?)"
                + " ON CONFLICT (bucket, id) DO UPDATE"
                + " SET blob = excluded.blob, position = excluded.position");
    deleteOne = connection.prepareStatement(SqliteReader.whereIdIn("DELETE FROM log", 1));
    deleteMany = connection.prepareStatement(SqliteReader.whereIdIn("DELETE FROM log", WIDTH));
    notePruned =
        connection.prepareStatement(
            "UPDATE head SET pruned_revision = max(pruned_revision, ?),"
                + " forgotten_position = max(forgotten_position, position - ?)");
    forgetMeta =
        connection.prepareStatement(
            "DELETE FROM meta WHERE (bucket, id) IN (SELECT bucket, id FROM meta"
                + " WHERE position <= (SELECT forgotten_position FROM head) AND blob IS NULL"
                + " LIMIT ?)");
  }

  private static String insert(int rows) {
    String row = "(?, ?, ?, ?, ?, ?)";
    return "INSERT INTO log (id, key, create_revision, version, lease, value) VALUES "
        + row
        + (", " + row).repeat(rows - 1);
  }

  /**
   * Appends a batch in one transaction. Returns false, with nothing changed, if the head has moved.
   */
  boolean append(Batch batch) throws SQLException {
    if (!add(batch)) {
      connection.rollback();
      return false;
    }
    connection.commit();
    return true;
  }

  /** Appends a batch without committing. Returns false if the head has moved. */
  private boolean add(Batch batch) throws SQLException {
    long expected = batch.expectedPosition();
    if (!moveHead(batch.revision(), batch.compactRevision(), batch.token(), expected)) {
      return false;
    }
    insertRows(batch.rows());
    upsertMeta(batch.meta(), expected + 1);
    if (history != null) {
      history.storeTimestamp(batch);
    }
    return true;
  }

  /** Appends a batch that skips revisions, in one transaction. */
  void skip(Batch batch) throws SQLException {
    if (!add(batch)) {
      throw new SQLException("the head has moved unexpectedly");
    }
    if (history != null) {
      Sql.sqlite().update(connection, RenderedStatement.SKIP_HISTORY, batch.revision());
    }
    notePruned(batch.revision());
    connection.commit();
  }

  /**
   * Keeps the history valid when the log skips a range of revisions, and marks their timestamps as
   * unknown. Doesn't commit.
   */
  void continueHistory(long firstRevision, long prunedRevision) throws SQLException {
    if (history != null) {
      Sql.sqlite().update(connection, RenderedStatement.SKIP_HISTORY, prunedRevision);
      Sql.sqlite().update(connection, RenderedStatement.UNKNOWN_MOMENT, firstRevision);
    }
  }

  /** Appends batches in one transaction, together with a note of the quorum member's progress. */
  void append(List<Batch> batches, ByteString note) throws SQLException {
    upsertNote(note);
    for (Batch batch : batches) {
      if (!add(batch)) {
        throw new SQLException("the head has moved unexpectedly");
      }
    }
    connection.commit();
  }

  void note(ByteString note) throws SQLException {
    upsertNote(note);
    connection.commit();
  }

  /** Stores a note of the quorum member's progress, without committing. */
  void upsertNote(ByteString note) throws SQLException {
    MetaRow row = new MetaRow(SqliteReader.NOTE_BUCKET, ByteString.EMPTY, note);
    upsertMeta(List.of(row), SqliteReader.NOTE_POSITION);
  }

  /** Checkpoints the rest of the WAL, as far as active readers allow. */
  void checkpoint() throws SQLException {
    connection.setAutoCommit(true);
    try (Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA wal_checkpoint(PASSIVE)");
    } finally {
      connection.setAutoCommit(false);
    }
  }

  /** Starts a write transaction, and returns whether the file has the expected head. */
  boolean beginAt(Head expected) throws SQLException {
    touchHead.setLong(1, expected.position());
    touchHead.setLong(2, expected.token());
    return touchHead.executeUpdate() == 1;
  }

  /** Moves the head, unless another connection has changed it. Doesn't commit. */
  boolean moveHead(long revision, long compactRevision, long token, long expectedPosition)
      throws SQLException {
    moveHead.setLong(1, revision);
    moveHead.setLong(2, compactRevision);
    moveHead.setLong(3, token);
    moveHead.setLong(4, expectedPosition);
    moveHead.setLong(5, lastToken);
    if (moveHead.executeUpdate() != 1) {
      return false;
    }
    lastToken = token;
    return true;
  }

  long lastToken() {
    return lastToken;
  }

  /** Inserts or updates meta rows without committing. */
  void upsertMeta(List<MetaRow> rows, long position) throws SQLException {
    for (MetaRow row : rows) {
      ByteString blob = row.blob();
      upsertMeta.setString(1, row.bucket());
      upsertMeta.setBytes(2, row.id().toByteArray());
      upsertMeta.setBytes(3, blob == null ? null : blob.toByteArray());
      upsertMeta.setLong(4, position);
      upsertMeta.executeUpdate();
    }
  }

  void commit() throws SQLException {
    connection.commit();
  }

  /** Inserts rows without committing. */
  void insertRows(List<LogRow> rows) throws SQLException {
    int next = 0;
    for (; next + WIDTH <= rows.size(); next += WIDTH) {
      for (int i = 0; i < WIDTH; i++) {
        bind(insertMany, i * ROW_COLUMNS, rows.get(next + i));
      }
      insertMany.executeUpdate();
    }
    for (; next < rows.size(); next++) {
      bind(insertOne, 0, rows.get(next));
      insertOne.executeUpdate();
    }
  }

  private static void bind(PreparedStatement statement, int before, LogRow row)
      throws SQLException {
    statement.setLong(before + 1, row.id());
    statement.setBytes(before + 2, row.key().toByteArray());
    statement.setLong(before + 3, row.createRevision());
    statement.setLong(before + 4, row.version());
    statement.setLong(before + 5, row.leaseId());
    statement.setBytes(before + 6, row.deleted() ? null : row.value().toByteArray());
  }

  /** Deletes the given rows and purges the tombstones of old meta rows, in one transaction. */
  void prune(long[] ids) throws SQLException {
    if (history != null) {
      history.recordGap(ids);
    }
    delete(ids);
  }

  /**
   * Like {@link #prune}, but retains the rows in the history and may stop before the last one.
   * Returns the number of rows processed.
   */
  int move(long[] ids, long[] ends) throws SQLException {
    int count = history().keep(ids, ends);
    delete(Arrays.copyOf(ids, count));
    return count;
  }

  private SqliteHistoryWriter history() {
    if (history == null) {
      throw new IllegalStateException("the store has no history");
    }
    return history;
  }

  /** Starts retaining pruned rows in the history. */
  void beginHistory(List<ByteString> excluded) throws SQLException {
    history().begin(excluded);
    connection.commit();
  }

  void changeHistory(QueriedHistory.Write write) throws SQLException {
    history().change(write);
    connection.commit();
  }

  /** Deletes the oldest rows of the history, and returns how many were deleted. */
  int expire(long throughEnd, int rowsMax) throws SQLException {
    int expired = history().expire(throughEnd, rowsMax);
    connection.commit();
    return expired;
  }

  private void delete(long[] ids) throws SQLException {
    notePruned(RowId.newestRevision(ids));
    int next = 0;
    for (; next + WIDTH <= ids.length; next += WIDTH) {
      for (int i = 0; i < WIDTH; i++) {
        deleteMany.setLong(i + 1, ids[next + i]);
      }
      deleteMany.executeUpdate();
    }
    for (; next < ids.length; next++) {
      deleteOne.setLong(1, ids[next]);
      deleteOne.executeUpdate();
    }
    forgetMeta.setLong(1, LogMaintenance.PRUNE_ROWS_MAX);
    forgetMeta.executeUpdate();
    connection.commit();
  }

  /** Records the latest revision from which a row has been pruned. Doesn't commit. */
  void notePruned(long revision) throws SQLException {
    notePruned.setLong(1, revision);
    notePruned.setLong(2, CommitLog.BATCHES_REMEMBERED);
    notePruned.executeUpdate();
  }

  /** Reads the head in a separate transaction. */
  Head head() throws SQLException, LogException {
    try (Statement statement = connection.createStatement()) {
      Head head = SqliteReader.head(statement);
      connection.rollback();
      lastToken = head.token();
      return head;
    }
  }

  /**
   * Releases free pages to the file system and truncates the WAL. Returns whether there is more to
   * do.
   */
  boolean releaseSpace() throws SQLException {
    connection.setAutoCommit(true);
    try (Statement statement = connection.createStatement()) {
      if (Checkpointer.Wal.after(statement, "NOOP").remaining() >= Checkpointer.FEW_PAGES) {
        // Retry later, because checkpointing a large backlog here would stall requests.
        return true;
      }
      long surplus = pragma(statement, "freelist_count") - FREE_PAGES_KEPT;
      if (surplus > 0) {
        statement.executeUpdate(
            "PRAGMA incremental_vacuum(" + Math.min(surplus, VACUUM_PAGES_MAX) + ")");
      }
      // The checkpoint needn't wait for readers, because the next call retries it.
      long timeout = pragma(statement, "busy_timeout");
      statement.execute("PRAGMA busy_timeout = 0");
      boolean checkpointBlocked = pragma(statement, "wal_checkpoint(TRUNCATE)") != 0;
      statement.execute("PRAGMA busy_timeout = " + timeout);
      return checkpointBlocked || surplus > VACUUM_PAGES_MAX;
    } finally {
      connection.setAutoCommit(false);
    }
  }

  /** Performs one step of a defragmentation. Returns whether there is more to do. */
  boolean defragment(SqliteDefragmentation defragmentation) throws SQLException {
    connection.setAutoCommit(true);
    boolean more = defragmentation.step(connection, this);
    connection.setAutoCommit(false);
    return more;
  }

  static long pragma(Statement statement, String name) throws SQLException {
    try (ResultSet result = statement.executeQuery("PRAGMA " + name)) {
      result.next();
      return result.getLong(1);
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      // Closing rolls back an open transaction, and the connection isn't used again.
      LOG.debug("closing a connection failed", e);
    }
  }
}
