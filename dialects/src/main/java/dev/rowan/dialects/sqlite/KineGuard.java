package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteOpenMode;

/**
 * Makes kine fail when it is started on a Rowan database file. kine would otherwise add its table
 * to the file and serve an empty cluster. The guard is a view with the same name as kine's table,
 * so kine exits with "views may not be indexed" when it creates its indexes.
 */
public final class KineGuard {
  /** The view has the two columns that earlier versions of Rowan read from kine's table. */
  static final String VIEW =
      "CREATE VIEW IF NOT EXISTS kine AS SELECT 0 AS id, 0 AS deleted"
          + " /* This file is a store of Rowan, which kine cannot serve. */ WHERE 0";

  private static final int BUSY_TIMEOUT_MILLIS = 5_000;

  private KineGuard() {}

  /**
   * Adds the view to a store that the caller has already opened. If kine has already created its
   * table there, the table is renamed and keeps its rows.
   */
  public static void install(Path store) throws LogException {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    config.resetOpenMode(SQLiteOpenMode.CREATE);
    try (Connection connection = config.createConnection("jdbc:sqlite:" + store.toAbsolutePath());
        Statement statement = connection.createStatement()) {
      if (has(statement, "view", "kine")) {
        return;
      }
      statement.executeUpdate("BEGIN IMMEDIATE");
      if (has(statement, "table", "kine")) {
        int number = 1;
        while (has(statement, "table", "kine_unused_" + number)) {
          number++;
        }
        statement.executeUpdate("ALTER TABLE kine RENAME TO kine_unused_" + number);
      }
      statement.executeUpdate(VIEW);
      statement.executeUpdate("COMMIT");
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "protecting " + store + " from kine", store);
    }
  }

  static boolean has(Statement statement, String type, String name) throws SQLException {
    String query =
        "SELECT 1 FROM sqlite_schema WHERE type = '%s' AND name = '%s'".formatted(type, name);
    return DatabaseFile.number(statement, query) > 0;
  }
}
