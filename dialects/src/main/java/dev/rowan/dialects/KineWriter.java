package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.Memory;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the rows of {@linkplain KineTable kine's table} in one transaction. The former rows are
 * copied to another table first. The table itself stays, with its indexes, owner and grants. Not
 * thread-safe.
 */
public final class KineWriter implements AutoCloseable {
  private static final int BATCH_ROWS = 500;
  private static final long BATCH_BYTES = Memory.chunkBytes(4 << 20);

  /** The columns that kine uses, with the types of the id, the name, revisions and values. */
  private static final String TABLE =
      "CREATE TABLE kine (id %1$s, name %2$s, created INTEGER, deleted INTEGER,"
          + " create_revision %3$s, prev_revision %3$s, lease INTEGER, value %4$s, old_value %4$s)";

  /** On MySQL, kine creates its indexes only along with the table. */
  private static final List<String> INDEXES =
      List.of(
          "INDEX kine_name_index ON kine (name)",
          "INDEX kine_name_id_index ON kine (name, id)",
          "INDEX kine_id_deleted_index ON kine (id, deleted)",
          "INDEX kine_prev_revision_index ON kine (prev_revision)",
          "UNIQUE INDEX kine_name_prev_revision_uindex ON kine (name, prev_revision)");

  private final Connection connection;
  private final Sql.Dialect dialect;
  private final String doing;
  private final KineTable.Errors errors;
  private final PreparedStatement insert;
  private int batchRows;
  private long batchBytes;

  /** Opens a connection that can write, and prepares its transaction. */
  public record Access(
      DataSource source,
      Sql.Dialect dialect,
      String name,
      KineTable.Errors errors,
      KineTable.TransactionSetup setup) {}

  private KineWriter(Connection connection, Access access) throws SQLException {
    this.connection = connection;
    this.dialect = access.dialect;
    this.doing = "writing kine's table in " + access.name;
    this.errors = access.errors;
    this.insert =
        connection.prepareStatement(
            "INSERT INTO kine (id, name, created, deleted, create_revision, prev_revision, lease,"
                + " value) VALUES (?, ?, ?, 0, ?, ?, ?, ?)");
  }

  /**
   * Starts the transaction.
   *
   * @param keptAs the name of a new table for the former rows, or null if kine's table is missing
   */
  public static KineWriter begin(Access access, @Nullable String keptAs) throws LogException {
    Connection connection = KineTable.connect(access.source, access.name, access.errors);
    try (Statement statement = connection.createStatement()) {
      connection.setNetworkTimeout(Runnable::run, KineTable.READ_TIMEOUT_MILLIS);
      connection.setAutoCommit(false);
      access.setup.with(connection);
      for (String sql : keptAs == null ? create(access.dialect) : empty(access.dialect, keptAs)) {
        statement.execute(sql);
      }
      return new KineWriter(connection, access);
    } catch (SQLException e) {
      KineTable.close(connection);
      throw access.errors.translate(e, "preparing kine's table in " + access.name);
    }
  }

  private static List<String> create(Sql.Dialect dialect) {
    String table =
        switch (dialect) {
          case SQLITE ->
              TABLE.formatted("INTEGER PRIMARY KEY AUTOINCREMENT", "TEXT", "INTEGER", "BLOB");
          case POSTGRES ->
              TABLE.formatted("BIGSERIAL PRIMARY KEY", "text COLLATE \"C\"", "BIGINT", "bytea");
          case MYSQL ->
              TABLE.formatted(
                  "BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY",
                  "VARCHAR(630) CHARACTER SET ascii",
                  "BIGINT UNSIGNED",
                  "MEDIUMBLOB");
        };
    return Stream.concat(Stream.of(table), INDEXES.stream().map(index -> "CREATE " + index))
        .toList();
  }

  /** MySQL commits before and after a new table, so the rows are moved only after that. */
  private static List<String> empty(Sql.Dialect dialect, String keptAs) {
    String copy = "CREATE TABLE " + keptAs + " AS SELECT * FROM kine";
    return switch (dialect) {
      case SQLITE -> List.of(copy, "DELETE FROM kine");
      case POSTGRES -> List.of("LOCK TABLE kine", copy, "TRUNCATE kine");
      case MYSQL ->
          List.of(
              "CREATE TABLE " + keptAs + " LIKE kine",
              "INSERT INTO " + keptAs + " SELECT * FROM kine",
              "DELETE FROM kine");
    };
  }

  /**
   * Adds a live key, in the form in which {@link KineTable#rows} returns it. Each key needs a
   * revision of its own, and a name that is valid UTF-8.
   */
  public void add(LogRow row) throws LogException {
    if (row.key().equals(KineTable.COMPACT_KEY)) {
      ByteString value = ByteString.copyFromUtf8(row.version() + "|").concat(row.value());
      add(
          new LogRow(row.id(), KineTable.APISERVER_COMPACT_KEY, value, row.createRevision(), 1, 0),
          0);
    } else {
      add(row, 0);
    }
  }

  private void add(LogRow row, long previousRevision) throws LogException {
    boolean created = row.createRevision() == row.revision();
    try {
      insert.setLong(1, row.revision());
      insert.setString(2, row.key().toStringUtf8());
      insert.setInt(3, created ? 1 : 0);
      insert.setLong(4, created ? 0 : row.createRevision());
      insert.setLong(5, previousRevision);
      insert.setInt(6, Math.toIntExact(row.leaseId()));
      insert.setBytes(7, row.value().toByteArray());
      insert.addBatch();
      batchBytes += row.value().size();
      if (++batchRows == BATCH_ROWS || batchBytes >= BATCH_BYTES) {
        flush();
      }
    } catch (SQLException e) {
      throw errors.translate(withoutValues(e), doing);
    }
  }

  /** PostgreSQL's driver quotes the failed statement with its parameters. */
  private static SQLException withoutValues(SQLException e) {
    return e instanceof BatchUpdateException && e.getNextException() != null
        ? e.getNextException()
        : e;
  }

  private void flush() throws SQLException {
    insert.executeBatch();
    batchRows = 0;
    batchBytes = 0;
  }

  /**
   * Compacts the table at a revision, and commits. The row that records this takes the next
   * revision, and kine continues above it.
   *
   * @param revision at least the revision of every row, including the former ones
   */
  public void finish(long revision) throws LogException {
    long last = revision + 1;
    add(
        new LogRow(RowId.first(last), KineTable.COMPACT_KEY, ByteString.EMPTY, last, 1, 0),
        revision);
    try (Statement statement = connection.createStatement()) {
      flush();
      if (dialect == Sql.Dialect.POSTGRES) {
        statement.execute("SELECT setval(pg_get_serial_sequence('kine', 'id'), " + last + ")");
      }
      connection.commit();
    } catch (SQLException e) {
      throw errors.translate(withoutValues(e), doing);
    }
  }

  /** Rolls back unless {@link #finish} has committed. */
  @Override
  public void close() {
    KineTable.close(connection);
  }
}
