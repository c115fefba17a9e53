package dev.rowan.dialects.server;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.Continuity;
import dev.rowan.dialects.FoundRows;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog.Changes;
import dev.rowan.dialects.RevisionLog.LoadVisitor;
import dev.rowan.dialects.RevisionLog.ScanVisitor;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.server.ServerLog.HeadCheck;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The queries that read the log. Each gets a connection in autocommit and leaves it so. Where
 * several queries need one snapshot, they run in a transaction.
 *
 * <p>Long results are read in pages by id, which within a snapshot gives the same rows as a cursor.
 * A cursor would need a named statement, which a pooler in transaction mode doesn't know, and
 * MySQL's driver would read the whole result into memory.
 */
public abstract class ServerReads {
  /** Rows of one query of a load, without values. */
  private static final int LOAD_ROWS = 10_000;

  /** Rows of one query with values: up to 96 MB, as etcd's default limit allows 1.5 MiB a row. */
  public static final int VALUE_ROWS = 64;

  /** The first columns of a query for the head, which {@link #snapshot} reads. */
  protected static final String HEAD =
      "SELECT h.position, h.revision, h.compact_revision, h.token, s.cluster_id,"
          + " s.pruned_revision, s.forgotten_position";

  protected static final String FROM_HEAD =
      " FROM {store} s, (SELECT * FROM {head} ORDER BY position DESC LIMIT 1) h";

  protected static final String ROW =
      "SELECT id, `key`, create_revision, version, lease, value FROM {log}";

  private static final String META = "SELECT bucket, id, `blob` FROM {meta}";

  private static final String META_TO_LOAD = META + " WHERE `blob` IS NOT NULL";

  private static final String ROWS_TO_LOAD =
      "SELECT id, `key`, create_revision, version, lease FROM {log} WHERE id > ? ORDER BY id LIMIT "
          + LOAD_ROWS;

  private static final String ROWS_TO_SCAN = ROW + " WHERE id > ? AND id <= ? ORDER BY id";

  private static final String META_AFTER = META + " WHERE position > ?";

  private static final String ROWS_AFTER = ROW + " WHERE id > ? ORDER BY id LIMIT " + VALUE_ROWS;

  private final ServerDatabase database;
  private final String metaToScan;
  private final String lengthsToScan;

  /** Whether the store has the history's tables, as far as this instance knows. */
  private volatile boolean hasHistory;

  /**
   * @param bucketByBytes orders meta rows by the bytes of their buckets
   * @param length the server's function for a length in bytes
   */
  protected ServerReads(ServerDatabase database, String bucketByBytes, String length) {
    this.database = database;
    this.metaToScan = META_TO_LOAD + " ORDER BY " + bucketByBytes + ", id";
    this.lengthsToScan =
        "SELECT id, %1$s(`key`) + COALESCE(%1$s(value), 0) FROM {log}".formatted(length)
            + " WHERE id > ? AND id <= ? ORDER BY id LIMIT "
            + PagedScan.PAGE_ROWS;
    this.hasHistory = database.hasHistory();
  }

  final boolean hasHistory() {
    return hasHistory;
  }

  /** Takes note of the tables' version, which another instance may have raised. */
  protected final void noteVersion(Connection connection, int schemaVersion) throws SQLException {
    if (!hasHistory && schemaVersion >= Schema.HISTORY && database.ownsHistory(connection)) {
      hasHistory = true;
    }
  }

  /** Prepares a statement as {@link ServerDatabase#sql} takes it. */
  protected final PreparedStatement prepare(Connection connection, String statement)
      throws SQLException {
    return connection.prepareStatement(database.sql(statement));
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
      ChangesPage.checkHistory(known, head, tokenThere);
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

  /** Reads what {@link dev.rowan.dialects.RevisionLog#changesSince} returns. */
  protected abstract Changes changesSince(Connection connection, Head known, int rowsMax)
      throws SQLException, LogException;

  /** Reads the rows with these ids, in the order of the ids. */
  protected abstract FoundRows rows(Connection connection, long[] ids, long bytesMax)
      throws SQLException, LogException;

  final Head load(Connection connection, LoadVisitor visitor) throws SQLException, LogException {
    beginSnapshot(connection);
    Snapshot snapshot = head(connection);
    try (PreparedStatement select = prepare(connection, META_TO_LOAD)) {
      meta(select, visitor::meta);
    }
    Continuity continuity = new Continuity(Math.max(1, snapshot.prunedRevision()));
    try (PreparedStatement select = prepare(connection, ROWS_TO_LOAD)) {
      pages(
          select,
          LOAD_ROWS,
          -1,
          row -> {
            long id = row.getLong(1);
            continuity.next(id);
            visitor.row(id, row.getBytes(2), row.getLong(3), row.getLong(4), row.getLong(5));
            return true;
          });
    }
    continuity.end(snapshot.head().revision());
    endSnapshot(connection);
    return snapshot.head();
  }

  /**
   * Reads what {@link dev.rowan.dialects.RevisionLog#scan} gives to a visitor.
   *
   * @param check refuses the head before the visitor gets it
   */
  final void scan(Connection connection, long throughId, ScanVisitor visitor, HeadCheck check)
      throws SQLException, LogException {
    beginSnapshot(connection);
    Head head = head(connection).head();
    check.accept(head);
    if (visitor.head(head)) {
      try (PreparedStatement meta = prepare(connection, metaToScan);
          PreparedStatement lengths = prepare(connection, lengthsToScan);
          PreparedStatement rows = prepare(connection, ROWS_TO_SCAN)) {
        meta(meta, visitor::meta);
        new PagedScan(lengths, rows, visitor).run(throughId);
      }
    }
    endSnapshot(connection);
  }

  /** Reads what followed a head, in a transaction with a query for each few rows. */
  protected final Changes changesInPages(Connection connection, Head known, int rowsMax)
      throws SQLException, LogException {
    beginSnapshot(connection);
    ChangesPage page = head(connection, known.position()).pageAfter(known, rowsMax);
    try (PreparedStatement select = prepare(connection, ROWS_AFTER)) {
      pages(select, VALUE_ROWS, RowId.last(known.revision()), row -> page.add(Columns.row(row)));
    }
    List<MetaRow> changed = new ArrayList<>();
    if (!page.full()) {
      try (PreparedStatement select = prepare(connection, META_AFTER)) {
        select.setLong(1, known.position());
        meta(select, changed::add);
      }
    }
    endSnapshot(connection);
    return page.end(changed);
  }

  private static void meta(PreparedStatement select, Consumer<MetaRow> rows) throws SQLException {
    try (ResultSet result = select.executeQuery()) {
      while (result.next()) {
        rows.accept(Columns.meta(result));
      }
    }
  }

  /** Takes a row, or returns false and ends the reading. */
  private interface RowReader {
    boolean take(ResultSet row) throws SQLException, LogException;
  }

  /** Repeats a query for {@code pageRows} rows after an id until there are no more. */
  private static void pages(PreparedStatement select, int pageRows, long after, RowReader reader)
      throws SQLException, LogException {
    long last = after;
    int taken = pageRows;
    while (taken == pageRows) {
      taken = 0;
      select.setLong(1, last);
      try (ResultSet result = select.executeQuery()) {
        while (result.next() && reader.take(result)) {
          taken++;
          last = result.getLong(1);
        }
      }
    }
  }
}
