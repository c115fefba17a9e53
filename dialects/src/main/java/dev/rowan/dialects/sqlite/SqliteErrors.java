package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import dev.rowan.support.FileErrors;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Interprets SQLite's result codes and translates them into {@link LogException}s. */
final class SqliteErrors {
  /**
   * The size of the probe file used to detect an exceeded quota: 8 MiB, or twice the usual maximum
   * batch size.
   */
  private static final int PROBE_BYTES = 8 << 20;

  private SqliteErrors() {}

  /** The mask that extracts the primary result code from an extended result code. */
  private static final int PRIMARY_MASK = 0xff;

  /**
   * Translates an error from a call that committed nothing.
   *
   * @param operation a description of the failed operation, including the file name
   * @param database the database file, whose file system is examined if it may be the cause
   */
  static LogException translate(SQLException e, String operation, Path database) {
    String fault = fileSystemFault(e, database);
    // A write error occurs before the commit completes. The English message is "Disk quota
    // exceeded", and most translations also use the word "quota".
    if (fault != null && isWriteError(e) && fault.toLowerCase(Locale.ROOT).contains("quota")) {
      return new LogException.Full(operation + ": the file system quota is exceeded", e);
    }
    String message = operation + ": " + (fault == null ? "" : fault + ": ") + e.getMessage();
    return switch (SQLiteErrorCode.getErrorCode(primaryCode(e))) {
      case SQLITE_FULL -> new LogException.Full(message, e);
      case SQLITE_CORRUPT, SQLITE_NOTADB, SQLITE_FORMAT, SQLITE_CONSTRAINT, SQLITE_ERROR ->
          new LogException.Corrupt(message + ". The file is damaged: restore a backup", e);
      default -> new LogException.Unavailable(message, e);
    };
  }

  /**
   * Returns whether the error is a disk I/O error, after which the contents of the file are
   * uncertain.
   */
  static boolean isIoError(SQLException e) {
    return primaryCode(e) == SQLiteErrorCode.SQLITE_IOERR.code;
  }

  /** Returns whether the error is a failed fsync. */
  static boolean isSyncError(SQLException e) {
    return e instanceof SQLiteException error
        && error.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_FSYNC;
  }

  static int primaryCode(SQLException e) {
    return e.getErrorCode() & PRIMARY_MASK;
  }

  private static boolean isWriteError(SQLException e) {
    return e instanceof SQLiteException error
        && error.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_WRITE;
  }

  /**
   * Returns why no file can be written next to the database, if that may have caused the error.
   * SQLite doesn't report the operating system's reason, such as a read-only file system, a lack of
   * inodes or an exceeded quota.
   */
  static @Nullable String fileSystemFault(SQLException e, Path database) {
    return switch (SQLiteErrorCode.getErrorCode(primaryCode(e))) {
      case SQLITE_IOERR, SQLITE_CANTOPEN, SQLITE_READONLY ->
          FileErrors.probe(database, isWriteError(e) ? PROBE_BYTES : 0);
      default -> null;
    };
  }
}
