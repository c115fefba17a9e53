package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.dialects.sql.KineQueries;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.Memory;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads kine's table in one database snapshot, so kine may keep writing concurrently. Each row is a
 * change, and its id is the revision:
 *
 * <pre>
 * id  name               created  deleted  create_revision  prev_revision  lease  value
 * 41  /registry/pods/a   1        0        0                0              0      …
 * 42  /registry/pods/a   0        0        41               41             0      …
 * 43  gap-43             0        1        …      an id used by a rolled-back transaction
 *     compact_rev_key                                       kine's own compact revision
 *     compact_rev_key_apiserver                             kube-apiserver's compact_rev_key
 * </pre>
 *
 * <p>The table doesn't store key versions, and the ids of failed transactions are missing from it.
 * It can therefore provide only the current state, not earlier revisions. Not thread safe.
 */
public final class KineTable implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KineTable.class);

  /** A read fails if the server sends nothing for this long. */
  static final int READ_TIMEOUT_MILLIS = 10 * 60 * 1000;

  /**
   * Makes a transaction read from one snapshot. PostgreSQL, MariaDB and MySQL all accept this
   * statement before the transaction's first query.
   */
  private static final String SNAPSHOT =
      "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY";

  /** The maximum number of rows per query. */
  private static final int FETCH_ROWS = 500;

  /** A query ends with the row at which its values reach this size. */
  private static final long FETCH_BYTES = Memory.chunkBytes(8 << 20);

  static final ByteString COMPACT_KEY = ByteString.copyFromUtf8(KineQueries.COMPACT_KEY);
  static final ByteString APISERVER_COMPACT_KEY =
      ByteString.copyFromUtf8("compact_rev_key_apiserver");

  /**
   * The format of the value that kine stores under {@link #APISERVER_COMPACT_KEY}: the key's
   * version, followed in newer kine releases by the value that the client wrote.
   */
  private static final Pattern VERSIONED = Pattern.compile("(?s)([0-9]{1,18})(?:\\|(.*))?");

  private final Connection connection;
  private final KineQueries queries;
  private final String name;
  private final Errors errors;
  private final long revision;

  /** Translates the errors of a dialect. */
  public interface Errors {
    LogException translate(SQLException e, String operation);
  }

  /** Sets up a transaction that has just started. */
  public interface TransactionSetup {
    void with(Connection connection) throws SQLException;
  }

  public interface Visitor {
    /**
     * Receives the latest row of a live key. The version is 1 if the key was never changed and 2
     * otherwise, because kine doesn't count changes. The lease id is the TTL in seconds, because
     * kine has no real lease ids.
     */
    void row(LogRow row) throws LogException;
  }

  private KineTable(
      Connection connection, KineQueries queries, String name, Errors errors, long revision) {
    this.connection = connection;
    this.queries = queries;
    this.name = name;
    this.errors = errors;
    this.revision = revision;
  }

  /**
   * Opens a snapshot of the table on a database server.
   *
   * @param name the name of the database, for use in messages
   */
  public static KineTable ofServer(
      DataSource source, Sql sql, String name, Errors errors, TransactionSetup setup)
      throws LogException {
    Connection connection = connect(source, name, errors);
    return open(
        connection,
        sql,
        name,
        errors,
        () -> {
          // The timeout is long because the server may have to sort a large table.
          connection.setNetworkTimeout(Runnable::run, READ_TIMEOUT_MILLIS);
          connection.setReadOnly(true);
          connection.setAutoCommit(false);
          try (Statement statement = connection.createStatement()) {
            statement.execute(SNAPSHOT);
          }
          setup.with(connection);
        });
  }

  /**
   * Opens a snapshot of the table in an SQLite file, where every transaction reads from a snapshot.
   */
  public static KineTable ofFile(DataSource source, Sql sql, String name, Errors errors)
      throws LogException {
    Connection connection = connect(source, name, errors);
    return open(connection, sql, name, errors, () -> connection.setAutoCommit(false));
  }

  static Connection connect(DataSource source, String name, Errors errors) throws LogException {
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
          connection,
          queries,
          name,
          errors,
          sql.number(connection, RenderedStatement.KINE_NEWEST_ID));
    } catch (SQLException e) {
      close(connection);
      throw errors.translate(e, "reading kine's table in " + name);
    }
  }

  /** Returns the latest revision, or 0 if the table is empty. */
  public long revision() {
    return revision;
  }

  /** Counts the live keys. */
  public long countKeys() throws LogException {
    try {
      return queries.liveKeys(connection);
    } catch (SQLException e) {
      throw errors.translate(e, "reading kine's table in " + name);
    }
  }

  /** Passes every live key to a visitor, in revision order. */
  public void rows(Visitor visitor) throws LogException {
    try {
      LongStream.Builder newest = LongStream.builder();
      queries.newestIds(connection, newest::add);
      long[] ids = newest.build().sorted().toArray();
      checkCount(ids.length, queries.keys(connection));
      for (int from = 0; from < ids.length; from += FETCH_ROWS) {
        int to = Math.min(ids.length, from + FETCH_ROWS);
        visit(Arrays.stream(ids, from, to).boxed().toList(), visitor);
      }
    } catch (SQLException e) {
      throw errors.translate(e, "reading kine's table in " + name);
    }
  }

  /** Reads the values' sizes first, because a driver may buffer a query's whole result. */
  private void visit(List<Long> ids, Visitor visitor) throws SQLException, LogException {
    List<Integer> sizes = queries.valueSizes(connection, ids);
    checkCount(sizes.size(), ids.size());
    int to = 0;
    while (to < ids.size()) {
      int from = to;
      for (long bytes = 0; to < ids.size() && bytes < FETCH_BYTES; to++) {
        bytes += sizes.get(to);
      }
      for (LogRow row : live(ids.subList(from, to))) {
        visitor.row(row);
      }
    }
  }

  private List<LogRow> live(List<Long> ids) throws SQLException {
    List<LogRow> rows = new ArrayList<>();
    int[] received = {0};
    queries.rows(
        connection,
        ids,
        result -> {
          received[0]++;
          LogRow row = result.getInt(7) == 0 ? row(result) : null;
          if (row != null && !row.key().equals(COMPACT_KEY)) {
            rows.add(row.key().equals(APISERVER_COMPACT_KEY) ? compactKey(row) : row);
          }
        });
    checkCount(received[0], ids.size());
    return rows;
  }

  private static void checkCount(long received, long counted) throws SQLException {
    if (received != counted) {
      throw new SQLException(
          "the database returned %s of %s rows. Check whether a setting or a proxy limits results"
              .formatted(received, counted));
    }
  }

  /**
   * Converts the stored row into the compaction key that kube-apiserver expects. A running
   * kube-apiserver compares the key's version at each compaction, and panics if the key is missing
   * (kubernetes/kubernetes#139252).
   */
  private static LogRow compactKey(LogRow stored) {
    Matcher parts = VERSIONED.matcher(stored.value().toStringUtf8());
    boolean known = parts.matches();
    String value = known && parts.group(2) != null ? parts.group(2) : "0";
    long version = known ? Math.max(1, Long.parseLong(parts.group(1))) : 1;
    return new LogRow(
        stored.id(),
        COMPACT_KEY,
        ByteString.copyFromUtf8(value),
        stored.createRevision(),
        version,
        0);
  }

  private static LogRow row(ResultSet result) throws SQLException {
    long id = result.getLong(1);
    if (id > RowId.REVISION_MAX) {
      throw new SQLException(
          "revision " + id + " exceeds the highest revision that Rowan supports");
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

  /**
   * Rolls back the transaction and closes the connection. Without the rollback, a connection pooler
   * would close its own connection to the server.
   */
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
