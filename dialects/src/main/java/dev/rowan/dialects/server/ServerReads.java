package dev.rowan.dialects.server;

import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.FoundRows;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogReads;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.dialects.failover.RewindableLog.Inspected;
import dev.rowan.dialects.server.ServerLog.HeadCheck;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The queries that read the log. Each method expects a connection in autocommit mode and leaves it
 * in that mode. Queries that need a common snapshot run in a transaction.
 */
public abstract class ServerReads {
  /** The leading columns of a query for the head, in the order that {@link #snapshot} expects. */
  protected static final String HEAD =
      "SELECT h.position, h.revision, h.compact_revision, h.token, s.cluster_id,"
          + " s.pruned_revision, s.forgotten_position";

  /** A fingerprint that matches no server. */
  static final long NONE = -1;

  private final ServerDatabase database;

  /** Whether the store has the history tables, as far as this instance knows. */
  private volatile boolean hasHistory;

  /** The fingerprint of the only server whose results are accepted. */
  private volatile long fingerprint = Primary.ANY;

  protected ServerReads(ServerDatabase database) {
    this.database = database;
    this.hasHistory = database.hasHistory();
  }

  final long fingerprint() {
    return fingerprint;
  }

  final void expect(long fingerprint) {
    this.fingerprint = fingerprint;
  }

  /** Throws unless the result came from the expected server. */
  public final void checkServer(long actual) throws LogException.ServerChanged {
    checkServer(fingerprint, actual);
  }

  final void checkServer(long expected, long actual) throws LogException.ServerChanged {
    if (expected != Primary.ANY && expected != actual) {
      throw serverChanged();
    }
  }

  final LogException.ServerChanged serverChanged() {
    return new LogException.ServerChanged(
        "the server of " + database.name() + " has restarted or changed");
  }

  final boolean hasHistory() {
    return hasHistory;
  }

  /** Checks the schema version to detect history tables that another instance has added. */
  public final void noteVersion(Connection connection, int schemaVersion) throws SQLException {
    if (!hasHistory
        && Schema.tableVersion(schemaVersion) >= Schema.HISTORY
        && database.ownsHistory(connection)) {
      hasHistory = true;
    }
  }

  /**
   * The head of the log, and how far the log has been pruned.
   *
   * @param tokenAtPosition the token at the requested position, or null if the log doesn't contain
   *     that position
   * @param fingerprint the server's fingerprint
   */
  public record Snapshot(
      Head head,
      long prunedRevision,
      long forgottenPosition,
      @Nullable Long tokenAtPosition,
      long fingerprint) {
    /**
     * Checks that the log still contains the known head, and starts a page of the changes that
     * follow it.
     */
    public ChangesPage pageAfter(Head known, int rowsMax) throws LogException {
      ChangesPage.checkContinues(known, head, tokenAtPosition);
      return new ChangesPage(known, head, rowsMax, prunedRevision, forgottenPosition);
    }
  }

  /**
   * Reads a {@link Snapshot} from the columns of {@link #HEAD}, which start at column {@code first}
   * of the result.
   */
  protected static Snapshot snapshot(
      ResultSet result, int first, @Nullable Long tokenAtPosition, long fingerprint)
      throws SQLException {
    Head head = Columns.head(result, first, result.getLong(first + 4));
    return new Snapshot(
        head, result.getLong(first + 5), result.getLong(first + 6), tokenAtPosition, fingerprint);
  }

  public static LogException.Corrupt noHead() {
    return new LogException.Vanished("the store has no head: its tables were emptied");
  }

  public final Snapshot head(Connection connection) throws SQLException, LogException {
    return head(connection, null);
  }

  private Snapshot head(Connection connection, @Nullable Long position)
      throws SQLException, LogException {
    Snapshot snapshot = headOfAnyServer(connection, position);
    checkServer(snapshot.fingerprint());
    return snapshot;
  }

  /**
   * Reads the head and, if a position is given, the token at that position.
   *
   * @throws LogException.Unavailable if the server doesn't accept writes
   */
  protected abstract Snapshot headOfAnyServer(Connection connection, @Nullable Long position)
      throws SQLException, LogException;

  /**
   * Starts a transaction in which all queries see the same snapshot. It must acquire shared locks
   * on the tables before it takes the snapshot. Otherwise a tool such as pg_repack or gh-ost could
   * replace a table with a copy whose rows are invisible to the snapshot.
   */
  protected abstract void beginSnapshot(Connection connection) throws SQLException;

  protected abstract void endSnapshot(Connection connection) throws SQLException;

  /** Implements {@link dev.rowan.dialects.CommitLog#changesSince}. */
  protected abstract Changes changesSince(
      Connection connection, Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws SQLException, LogException;

  /** Reads the rows with the given IDs, in the order of the IDs. */
  protected abstract FoundRows rows(Connection connection, long[] ids, long bytesMax)
      throws SQLException, LogException;

  final Inspected inspect(Connection connection) throws SQLException, LogException {
    // Identify the server outside the transaction, because a rejected query would abort the
    // transaction.
    Primary primary = database.primary(connection);
    beginSnapshot(connection);
    Snapshot snapshot = headOfAnyServer(connection, null);
    checkServer(primary.fingerprint(), snapshot.fingerprint());
    List<MetaRow> rows =
        StoreSummary.meta(connection, database.sql(), List.of(RewindableLog.BUCKET));
    endSnapshot(connection);
    return new Inspected(primary, snapshot.head(), rows);
  }

  final List<MetaRow> metaRows(Connection connection, Head known, String bucket, HeadCheck check)
      throws SQLException, LogException {
    beginSnapshot(connection);
    Head head = head(connection).head();
    check.accept(head);
    ChangesPage.checkOrder(known, head);
    List<MetaRow> rows = StoreSummary.meta(connection, database.sql(), List.of(bucket));
    endSnapshot(connection);
    return rows;
  }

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
   * Implements {@link dev.rowan.dialects.LogScans#scan}.
   *
   * @param check validates the head before it is passed to the visitor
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
      PagedScan.run(connection, sql, -1, throughId, counting::row);
      counted.checkThrough(throughId);
    }
    endSnapshot(connection);
  }

  /** Reads the rows of a page of changes, within a snapshot. */
  protected interface PageRows {
    /** Returns whether the page now has all rows up to the snapshot's head. */
    boolean addTo(ChangesPage page, Head head) throws SQLException, LogException;
  }

  /** Reads a page of changes that ends with the given revision, however large that revision is. */
  protected final Changes changesThrough(
      Connection connection, Head known, long revision, @Nullable Consumer<LogRow> overflow)
      throws SQLException, LogException {
    long after = RowId.last(known.revision());
    return changesInTransaction(
        connection,
        known,
        Integer.MAX_VALUE,
        overflow,
        (page, head) -> {
          PagedScan.run(connection, database.sql(), after, RowId.last(revision), page::add);
          return !page.full() && revision >= head.revision();
        });
  }

  /** Reads a page of the changes since the caller's last known head, with several queries. */
  protected final Changes changesInTransaction(
      Connection connection,
      Head known,
      int rowsMax,
      @Nullable Consumer<LogRow> overflow,
      PageRows rows)
      throws SQLException, LogException {
    beginSnapshot(connection);
    Snapshot snapshot = head(connection, known.position());
    ChangesPage page = snapshot.pageAfter(known, rowsMax);
    page.overflowTo(overflow);
    Changes changes =
        rows.addTo(page, snapshot.head())
            ? page.end(new LogReads(connection, database.sql()).metaAfter(known))
            : page.endEarly();
    new CountedRows(connection, database.sql()).check(known, changes, page.count());
    List<Head> heads = changes.more() ? List.of() : heads(connection, known, changes.head());
    endSnapshot(connection);
    return changes.with(heads);
  }

  private List<Head> heads(Connection connection, Head known, Head newest) throws SQLException {
    if (newest.position() == known.position() + 1) {
      return List.of(newest);
    }
    List<Head> heads = new ArrayList<>();
    try (PreparedStatement select =
            database.sql().prepare(connection, RenderedStatement.HEADS_AFTER, known.position());
        ResultSet result = select.executeQuery()) {
      while (result.next()) {
        heads.add(Columns.head(result, 1, newest.clusterId()));
      }
    }
    return heads;
  }
}
