package dev.rowan.dialects.sqlite;

import static java.util.Objects.requireNonNull;

import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteDataSource;
import org.sqlite.SQLiteErrorCode;

/**
 * Reads a Rowan or kine SQLite file without modifying it and without acquiring Rowan's file lock.
 */
public final class ReadOnlyFile {
  private static final Logger LOG = LoggerFactory.getLogger(ReadOnlyFile.class);

  private static final int BUSY_TIMEOUT_MILLIS = 5_000;

  private ReadOnlyFile() {}

  private interface Read<T> {
    @Nullable T from(Connection connection) throws SQLException, LogException;
  }

  /**
   * Returns a summary of the store in the file, or null if the file is missing, belongs to another
   * program, or contains a new, empty store.
   */
  public static @Nullable StoreSummary findStore(Path file, List<String> buckets)
      throws LogException {
    return isMissing(file)
        ? null
        : read(file, "looking for a store in ", connection -> store(file, connection, buckets));
  }

  private static @Nullable StoreSummary store(
      Path file, Connection connection, List<String> buckets) throws SQLException, LogException {
    try (Statement statement = connection.createStatement()) {
      if (DatabaseFile.number(statement, "PRAGMA application_id")
          != SqliteFileCheck.APPLICATION_ID) {
        rejectDump(file, statement);
        return null;
      }
      int version = Schema.tableVersion(DatabaseFile.number(statement, "PRAGMA user_version"));
      if (Schema.needsMigration(version, Schema.LOG, file.toString())) {
        return null;
      }
      boolean belongsToMember = !SqliteReader.note(statement).isEmpty();
      try (ResultSet head = statement.executeQuery("SELECT cluster_id FROM head")) {
        long clusterId = head.next() ? head.getLong(1) : 0;
        return StoreSummary.read(connection, Sql.sqlite(), buckets, clusterId, belongsToMember);
      }
    }
  }

  /**
   * Rejects a store that was restored from an SQL dump, because a dump omits the file header. The
   * exception explains how to repair the file.
   */
  static void rejectDump(Path file) throws LogException.Corrupt {
    try (Connection connection = sideEffectFreeSource(file).getConnection();
        Statement statement = connection.createStatement()) {
      rejectDump(file, statement);
    } catch (IOException | SQLException e) {
      LOG.debug("cannot read a file that belongs to another program", e);
    }
  }

  private static void rejectDump(Path file, Statement statement)
      throws SQLException, LogException.Corrupt {
    String ownHead =
        "SELECT 1 FROM sqlite_schema WHERE name = 'head' AND sql LIKE '%forgotten_position%'";
    if (DatabaseFile.number(statement, ownHead) > 0) {
      int version =
          KineGuard.has(statement, "table", "history_state") ? Schema.HISTORY : Schema.LOG;
      throw new LogException.Corrupt(
          ("%1$s has Rowan's tables without Rowan's header, as after a restore from .dump. To use it,"
                  + " run: chmod 600 '%2$s' && sqlite3 '%2$s' 'PRAGMA application_id=%3$s;"
                  + " PRAGMA user_version=%4$s; PRAGMA auto_vacuum=INCREMENTAL; VACUUM'")
              .formatted(
                  file,
                  file.toString().replace("'", "'\\''"),
                  SqliteFileCheck.APPLICATION_ID,
                  version),
          null);
    }
  }

  /** Counts the live keys of a store. */
  public static long countKeys(Path file) throws LogException {
    Read<Long> count = connection -> Sql.sqlite().number(connection, RenderedStatement.COUNT_KEYS);
    return requireNonNull(read(file, "counting the keys in ", count));
  }

  /** Returns a summary of kine's table, or null if the file or the table is missing. */
  public static @Nullable KineSummary findKine(Path file) throws LogException {
    return isMissing(file) ? null : read(file, "looking for kine's table in ", ReadOnlyFile::kine);
  }

  static @Nullable KineSummary kine(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return KineGuard.has(statement, "table", "kine")
          ? KineSummary.read(connection, Sql.sqlite())
          : null;
    }
  }

  /**
   * Opens kine's table.
   *
   * @throws LogException if the file or its table is missing
   */
  public static KineTable openKine(Path file) throws LogException {
    if (findKine(file) == null && findStore(file, List.of()) != null) {
      String message = file + " is a Rowan store, not a kine database: use rowan copy";
      throw new LogException.Unavailable(message, new SQLException(message));
    }
    return KineTable.ofFile(source(file), Sql.sqlite(), file.toString(), ReadOnlyFile::translate);
  }

  /**
   * Returns whether the file is missing or empty. An empty file is never opened, because SQLite
   * would delete any WAL file next to it.
   */
  static boolean isMissing(Path file) {
    return !Files.isRegularFile(file) || file.toFile().length() == 0;
  }

  private static <T> @Nullable T read(Path file, String operation, Read<T> read)
      throws LogException {
    try (Connection connection = sideEffectFreeSource(file).getConnection()) {
      connection.setAutoCommit(false);
      return read.from(connection);
    } catch (IOException e) {
      throw new LogException.Unavailable(operation + file + ": " + FileErrors.describe(e), e);
    } catch (SQLException e) {
      String fault = SqliteErrors.fileSystemFault(e, file);
      throw translate(e, operation + file + (fault == null ? "" : ": " + fault));
    }
  }

  /**
   * Returns a data source that avoids creating files next to the database where possible. In WAL
   * mode, even a reader leaves two files behind, unless it opens the database as immutable.
   * Immutable mode is safe if there is no journal, because the main file then contains all the
   * data.
   */
  private static SQLiteDataSource sideEffectFreeSource(Path file) throws IOException {
    Path real = file.toRealPath();
    SQLiteDataSource source = source(file);
    if (Files.notExists(Path.of(real + "-wal")) && Files.notExists(Path.of(real + "-journal"))) {
      source.setUrl("jdbc:sqlite:" + real.toUri() + "?immutable=1");
    }
    return source;
  }

  private static SQLiteDataSource source(Path file) {
    SQLiteConfig config = new SQLiteConfig();
    config.setReadOnly(true);
    // Keep temporary data in memory, because the host may have no temporary directory. The data is
    // small, since the queries sort only keys.
    config.setTempStore(SQLiteConfig.TempStore.MEMORY);
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    SQLiteDataSource source = new SQLiteDataSource(config);
    source.setUrl("jdbc:sqlite:" + file.toAbsolutePath());
    return source;
  }

  /**
   * Translates an error, but never reports it as corruption. The file may belong to another
   * program, so a missing table doesn't imply damage.
   */
  static LogException translate(SQLException e, String operation) {
    boolean notOpened = SqliteErrors.primaryCode(e) == SQLiteErrorCode.SQLITE_CANTOPEN.code;
    return new LogException.Unavailable(
        operation
            + ": "
            + e.getMessage()
            + (notOpened
                ? ". The file must exist in a directory that this user can write to, "
                    + "because SQLite creates a file next to it. Copy it to such a directory, "
                    + "together with its -wal file"
                : ""),
        e);
  }
}
