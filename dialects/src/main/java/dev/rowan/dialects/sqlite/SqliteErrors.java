package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** SQLite's result codes. */
final class SqliteErrors {
  private SqliteErrors() {}

  /** Separates the primary result code from the bits of the extended one. */
  private static final int PRIMARY_MASK = 0xff;

  /**
   * Translates an error of a call that committed nothing.
   *
   * @param doing what failed, with the file's name
   */
  static LogException translate(SQLException e, String doing) {
    String message = doing + ": " + e.getMessage();
    SQLiteErrorCode code = SQLiteErrorCode.getErrorCode(primary(e));
    return switch (code) {
      case SQLITE_FULL -> new LogException.Full(message, e);
      case SQLITE_CORRUPT, SQLITE_NOTADB, SQLITE_FORMAT, SQLITE_CONSTRAINT, SQLITE_ERROR ->
          new LogException.Corrupt(message + ". The file is damaged: restore a backup", e);
      default -> new LogException.Unavailable(message, e);
    };
  }

  /**
   * Translates an error of a write that committed nothing.
   *
   * @param database the file, to find out whether a quota is the reason
   */
  static LogException translateWrite(SQLException e, String doing, Path database) {
    return DiskQuota.rejected(e, database)
        ? new LogException.Full(doing + ": the quota of the file system is exceeded", e)
        : translate(e, doing);
  }

  /** Whether the disk failed. Then the content of the file is uncertain. */
  static boolean io(SQLException e) {
    return primary(e) == SQLiteErrorCode.SQLITE_IOERR.code;
  }

  /** Whether a sync failed. */
  static boolean sync(SQLException e) {
    return e instanceof SQLiteException error
        && error.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_FSYNC;
  }

  static int primary(SQLException e) {
    return e.getErrorCode() & PRIMARY_MASK;
  }
}
