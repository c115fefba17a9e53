package dev.rowan.dialects.spool;

import dev.rowan.dialects.Columns;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;

/**
 * The latest row of each live key, sorted in an anonymous temporary file, so that memory doesn't
 * grow with their number. Not thread-safe.
 */
public final class SortedRows implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SortedRows.class);

  private static final String COLUMNS = "id, key, create_revision, version, lease, value";

  private final Path directory;
  private final Connection connection;
  private final PreparedStatement put;
  private final PreparedStatement delete;

  /** A sequence of rows. */
  public interface Cursor {
    /** Returns the next row, or null after the last one. */
    @Nullable LogRow next() throws LogException;
  }

  private SortedRows(Path directory, Connection connection) throws SQLException {
    this.directory = directory;
    this.connection = connection;
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(
          "CREATE TABLE live (id INTEGER, key BLOB UNIQUE, create_revision INTEGER,"
              + " version INTEGER, lease INTEGER, value BLOB); CREATE INDEX by_id ON live (id)");
    }
    connection.setAutoCommit(false);
    put = connection.prepareStatement("REPLACE INTO live VALUES (?, ?, ?, ?, ?, ?)");
    delete = connection.prepareStatement("DELETE FROM live WHERE key = ?");
  }

  /** Creates an empty set. Its space is freed when it is closed, or the process is killed. */
  public static SortedRows create(Path directory) throws LogException {
    SQLiteConfig config = new SQLiteConfig();
    config.setJournalMode(SQLiteConfig.JournalMode.OFF);
    config.setSynchronous(SQLiteConfig.SynchronousMode.OFF);
    config.setLockingMode(SQLiteConfig.LockingMode.EXCLUSIVE);
    config.setGetGeneratedKeys(false);
    // A typical object would leave half of a smaller page empty.
    config.setPageSize(32 << 10);
    try {
      Path file = Files.createTempFile(directory, "rowan-keys-", ".tmp");
      try {
        return new SortedRows(directory, config.createConnection("jdbc:sqlite:" + file));
      } finally {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw failure(directory, FileErrors.describe(e), e);
    } catch (SQLException e) {
      throw failure(directory, e.getMessage(), e);
    }
  }

  private static LogException failure(Path directory, @Nullable String why, Exception cause) {
    return new LogException.Unavailable(
        "keeping keys in a temporary file in %s: %s. TMPDIR selects another directory"
            .formatted(directory, why),
        cause);
  }

  /** Replaces or deletes a key's row. */
  public void apply(LogRow row) throws LogException {
    try {
      if (row.deleted()) {
        delete.setBytes(1, row.key().toByteArray());
        delete.executeUpdate();
        return;
      }
      put.setLong(1, row.id());
      put.setBytes(2, row.key().toByteArray());
      put.setLong(3, row.createRevision());
      put.setLong(4, row.version());
      put.setLong(5, row.leaseId());
      put.setBytes(6, row.value().toByteArray());
      put.executeUpdate();
    } catch (SQLException e) {
      throw failure(directory, e.getMessage(), e);
    }
  }

  public long count() throws LogException {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("SELECT count(*) FROM live")) {
      result.next();
      return result.getLong(1);
    } catch (SQLException e) {
      throw failure(directory, e.getMessage(), e);
    }
  }

  /** Returns the rows in key order. No row may be applied while the cursor is in use. */
  public Cursor byKey() throws LogException {
    return orderedBy("key");
  }

  /** Like {@link #byKey}, in the order of the rows' ids. */
  public Cursor byId() throws LogException {
    return orderedBy("id");
  }

  /** Closing the connection closes the statement. */
  private Cursor orderedBy(String column) throws LogException {
    try {
      String query = "SELECT " + COLUMNS + " FROM live ORDER BY " + column;
      ResultSet result = connection.createStatement().executeQuery(query);
      return () -> {
        try {
          return result.next() ? Columns.row(result) : null;
        } catch (SQLException e) {
          throw failure(directory, e.getMessage(), e);
        }
      };
    } catch (SQLException e) {
      throw failure(directory, e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.debug("closing a temporary file", e);
    }
  }
}
