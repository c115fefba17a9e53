package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.sql.Rendered;
import dev.rowan.dialects.sql.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteDataSource;
import org.sqlite.SQLiteErrorCode;

/** Opens kine's table in a SQLite file. K3s keeps it in {@code server/db/state.db}. */
public final class SqliteKine {
  private static final int BUSY_TIMEOUT_MILLIS = 5_000;

  private SqliteKine() {}

  /**
   * The revision of the newest put in kine's table; 0 if there is no such table, or nothing in it.
   */
  public static long revision(Path file) throws LogException {
    if (!Files.isRegularFile(file)) {
      return 0;
    }
    try (Connection connection = untouched(file).getConnection();
        Statement statement = connection.createStatement();
        ResultSet tables =
            statement.executeQuery("SELECT 1 FROM sqlite_master WHERE name = 'kine'")) {
      return tables.next() ? Sql.sqlite().number(connection, Rendered.KINE_NEWEST_PUT) : 0;
    } catch (IOException e) {
      throw new LogException.Unavailable("looking for kine's table in " + file + ": " + e, e);
    } catch (SQLException e) {
      throw translate(e, "looking for kine's table in " + file);
    }
  }

  /**
   * @throws LogException if the file or its table is missing
   */
  public static KineTable open(Path file) throws LogException {
    return KineTable.ofFile(source(file), Sql.sqlite(), file.toString(), SqliteKine::translate);
  }

  /**
   * Even a reader leaves two files next to a database in WAL mode. SQLite creates none for an
   * immutable database, and a database without a journal is complete in its own file.
   */
  private static SQLiteDataSource untouched(Path file) throws IOException {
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
    // There may be no temporary folder. The queries sort only names, and only without kine's index.
    config.setTempStore(SQLiteConfig.TempStore.MEMORY);
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    SQLiteDataSource source = new SQLiteDataSource(config);
    source.setUrl("jdbc:sqlite:" + file.toAbsolutePath());
    return source;
  }

  /** A missing table isn't damage in the file of another program. */
  private static LogException translate(SQLException e, String doing) {
    boolean notOpened = SqliteErrors.primary(e) == SQLiteErrorCode.SQLITE_CANTOPEN.code;
    return new LogException.Unavailable(
        doing
            + ": "
            + e.getMessage()
            + (notOpened
                ? ". It has to be there, and its folder to be one that this user may write to: SQLite"
                    + " keeps a file beside it. Copy it there, with its -wal"
                : ""),
        e);
  }
}
