package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.dialects.sql.KineQueries;
import dev.rowan.dialects.sql.Sql;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * kine's table, read in one snapshot of the database. kine may write at the same time. A row is a
 * change, and its id is the revision:
 *
 * <pre>
 * id  name               created  deleted  create_revision  prev_revision  lease  value
 * 41  /registry/pods/a   1        0        0                0              0      …
 * 42  /registry/pods/a   0        0        41               41             0      …
 * 43  gap-43             0        1        …      an id that a rolled back transaction took
 *     compact_rev_key                                       the compact revision
 *     compact_rev_key_apiserver                             the same, as kube-apiserver counts it
 * </pre>
 *
 * <p>The table has no versions of keys, and lacks the ids of failed transactions. So it only yields
 * the newest state, no history. Not thread safe.
 */
public final class KineTable implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KineTable.class);

  /** A read fails after this silence of the server. */
  private static final int SILENCE_MAX_MILLIS = 10 * 60 * 1000;

  /** PostgreSQL, MariaDB and MySQL accept this before the first query of a transaction. */
  private static final String SNAPSHOT =
      "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY";

  /** Rows that a driver fetches at a time. The largest have 1.5 MB. */
  private static final int FETCH_ROWS = 100;

  private final Connection connection;
  private final String liveRows;
  private final String name;
  private final Errors errors;
  private final long revision;

  /** Translates the errors of a dialect. */
  public interface Errors {
    LogException translate(SQLException e, String doing);
  }

  /** Prepares a transaction that has begun. */
  public interface Beginning {
    void with(Connection connection) throws SQLException;
  }

  public interface Visitor {
    /**
     * Takes the newest row of a live key. The version is 1 if the key was never changed and 2
     * otherwise, because kine doesn't count changes. The lease id is the time to live in seconds,
     * because kine has no other id.
     */
    void row(LogRow row) throws LogException;
  }

  private KineTable(
      Connection connection, String liveRows, String name, Errors errors, long revision) {
    this.connection = connection;
    this.liveRows = liveRows;
    this.name = name;
    this.errors = errors;
    this.revision = revision;
  }

  /**
   * Begins the snapshot in a server's database.
   *
   * @param name the database's name in messages
   */
  public static KineTable ofServer(
      DataSource source, Sql sql, String name, Errors errors, Beginning beginning)
      throws LogException {
    Connection connection = connect(source, name, errors);
    return open(
        connection,
        sql,
        name,
        errors,
        () -> {
          // The server may need long to sort a large table.
          connection.setNetworkTimeout(Runnable::run, SILENCE_MAX_MILLIS);
          connection.setReadOnly(true);
          connection.setAutoCommit(false);
          try (Statement statement = connection.createStatement()) {
            statement.execute(SNAPSHOT);
          }
          beginning.with(connection);
        });
  }

  /** Begins the snapshot in a file, where every transaction is one. */
  public static KineTable ofFile(DataSource source, Sql sql, String name, Errors errors)
      throws LogException {
    Connection connection = connect(source, name, errors);
    return open(connection, sql, name, errors, () -> connection.setAutoCommit(false));
  }

  private static Connection connect(DataSource source, String name, Errors errors)
      throws LogException {
    try {
      return source.getConnection();
    } catch (SQLException e) {
      throw errors.translate(e, "connecting to " + name);
    }
  }

  private interface Begin {
    void run() throws SQLException;
  }

  private static KineTable open(
      Connection connection, Sql sql, String name, Errors errors, Begin begin) throws LogException {
    try {
      begin.run();
      KineQueries queries = new KineQueries(sql);
      return new KineTable(
          connection, queries.liveRows(), name, errors, queries.newestId(connection));
    } catch (SQLException e) {
      close(connection);
      throw errors.translate(e, "reading kine's table in " + name);
    }
  }

  /** The newest revision; 0 if the table is empty. */
  public long revision() {
    return revision;
  }

  /** Passes every live key to a visitor, in the order of revisions. */
  public void rows(Visitor visitor) throws LogException {
    try (Statement statement = connection.createStatement()) {
      statement.setFetchSize(FETCH_ROWS);
      try (ResultSet result = statement.executeQuery(liveRows)) {
        while (result.next()) {
          visitor.row(row(result));
        }
      }
    } catch (SQLException e) {
      throw errors.translate(e, "reading kine's table in " + name);
    }
  }

  private static LogRow row(ResultSet result) throws SQLException {
    long id = result.getLong(1);
    if (id > RowId.REVISION_MAX) {
      throw new SQLException("revision " + id + " is more than Rowan can hold");
    }
    ByteString key =
        UnsafeByteOperations.unsafeWrap(result.getString(2).getBytes(StandardCharsets.UTF_8));
    long createRevision = result.getLong(4);
    boolean created = result.getInt(3) != 0 || createRevision == 0;
    byte[] value = result.getBytes(6);
    return new LogRow(
        RowId.first(id),
        key,
        value == null ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(value),
        created ? id : createRevision,
        created ? 1 : 2,
        result.getLong(5));
  }

  /** Ends the transaction first. Otherwise a pooler closes its connection to the server. */
  public static void close(Connection connection) {
    try (connection) {
      connection.rollback();
    } catch (SQLException e) {
      LOG.debug("closing a connection to kine's table", e);
    }
  }

  @Override
  public void close() {
    close(connection);
  }
}
