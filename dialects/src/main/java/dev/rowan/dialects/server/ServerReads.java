package dev.rowan.dialects.server;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.FoundRows;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogReads;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.server.ServerLog.HeadCheck;
import dev.rowan.dialects.sql.Rendered;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The queries that read the log. Each gets a connection in autocommit and leaves it so. Where
 * several queries need one snapshot, they run in a transaction.
 */
public abstract class ServerReads {
  /** The first columns of a query for the head, which {@link #snapshot} reads. */
  protected static final String HEAD =
      "SELECT h.position, h.revision, h.compact_revision, h.token, s.cluster_id,"
          + " s.pruned_revision, s.forgotten_position";

  private final ServerDatabase database;

  /** Whether the store has the history's tables, as far as this instance knows. */
  private volatile boolean hasHistory;

  protected ServerReads(ServerDatabase database) {
    this.database = database;
    this.hasHistory = database.hasHistory();
  }

  final boolean hasHistory() {
    return hasHistory;
  }

  /** Takes note of the tables' version, which another instance may have raised. */
  protected final void noteVersion(Connection connection, int schemaVersion) throws SQLException {
    if (!hasHistory
        && Schema.ofTables(schemaVersion) >= Schema.HISTORY
        && database.ownsHistory(connection)) {
      hasHistory = true;
    }
  }

  /**
   * The head, and how far the log is pruned.
   *
   * @param tokenThere token at the position that was asked for; null if the log doesn't have it
   */
  public record Snapshot(
      Head head, long prunedRevision, long forgottenPosition, @Nullable Long tokenThere) {

    /** Begins a page of what followed a head, if the log still has that head. */
    public ChangesPage pageAfter(Head known, int rowsMax) throws LogException {
      ChangesPage.checkContinues(known, head, tokenThere);
      return new ChangesPage(known, head, rowsMax, prunedRevision, forgottenPosition);
    }
  }

  /** Takes a head from the columns of {@link #HEAD}, which begin at {@code first}. */
  protected static Snapshot snapshot(ResultSet result, int first, @Nullable Long tokenThere)
      throws SQLException {
    Head head =
        new Head(
            result.getLong(first),
            result.getLong(first + 1),
            result.getLong(first + 2),
            result.getLong(first + 3),
            result.getLong(first + 4));
    return new Snapshot(head, result.getLong(first + 5), result.getLong(first + 6), tokenThere);
  }

  public static LogException.Corrupt noHead() {
    return new LogException.Corrupt("the store has no head: its tables were emptied", null);
  }

  public final Snapshot head(Connection connection) throws SQLException, LogException {
    return head(connection, null);
  }

  /**
   * Reads the head, and the token at a position unless that is null.
   *
   * @throws LogException.Unavailable if the server takes no writes
   */
  protected abstract Snapshot head(Connection connection, @Nullable Long position)
      throws SQLException, LogException;

  /** Begins a transaction whose queries all see the same state. */
  protected abstract void beginSnapshot(Connection connection) throws SQLException;

  protected abstract void endSnapshot(Connection connection) throws SQLException;

  /** Reads what {@link dev.rowan.dialects.CommitLog#changesSince} returns. */
  protected abstract Changes changesSince(Connection connection, Head known, int rowsMax)
      throws SQLException, LogException;

  /** Reads the rows with these ids, in the order of the ids. */
  protected abstract FoundRows rows(Connection connection, long[] ids, long bytesMax)
      throws SQLException, LogException;

  final Head load(Connection connection, LoadVisitor visitor) throws SQLException, LogException {
    beginSnapshot(connection);
    Snapshot snapshot = head(connection);
    CountedRows counted = new CountedRows(connection, database.sql());
    new LogReads(connection, database.sql())
        .load(snapshot.head(), snapshot.prunedRevision(), counted.counting(visitor), () -> {});
    counted.checkThrough(Long.MAX_VALUE);
    endSnapshot(connection);
    return snapshot.head();
  }

  /**
   * Reads what {@link dev.rowan.dialects.LogScans#scan} gives to a visitor.
   *
   * @param check rejects the head before the visitor gets it
   */
  final void scan(Connection connection, long throughId, ScanVisitor visitor, HeadCheck check)
      throws SQLException, LogException {
    beginSnapshot(connection);
    Head head = head(connection).head();
    check.accept(head);
    if (visitor.head(head)) {
      Sql sql = database.sql();
      CountedRows counted = new CountedRows(connection, sql);
      ScanVisitor counting = counted.counting(visitor);
      new LogReads(connection, sql).liveMeta(counting::meta);
      try (PreparedStatement lengths = sql.prepare(connection, Rendered.LENGTHS_BETWEEN);
          PreparedStatement rows = sql.prepare(connection, Rendered.ROWS_BETWEEN)) {
        new PagedScan(lengths, rows, counting).run(throughId);
      }
      counted.checkThrough(throughId);
    }
    endSnapshot(connection);
  }

  /** Reads what followed a head, in a transaction with a query for each few rows. */
  protected final Changes changesInPages(Connection connection, Head known, int rowsMax)
      throws SQLException, LogException {
    beginSnapshot(connection);
    ChangesPage page = head(connection, known.position()).pageAfter(known, rowsMax);
    Changes changes = new LogReads(connection, database.sql()).changes(known, page);
    new CountedRows(connection, database.sql()).check(known, changes);
    endSnapshot(connection);
    return changes;
  }
}
