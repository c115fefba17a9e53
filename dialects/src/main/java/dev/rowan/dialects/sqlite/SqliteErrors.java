package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Interprets SQLite's result codes and translates them into {@link LogException}s. */
final class SqliteErrors {
  /**
   * The size of the probe file used to detect an exceeded quota: 8 MiB, or twice the usual maximum
   * batch size.
   */
  private static final int PROBE_BYTES = 8 << 20;

  private static final int STEP_BYTES = 1 << 20;

  private static final Set<StandardOpenOption> OPTIONS =
      Set.of(
          StandardOpenOption.CREATE_NEW,
          StandardOpenOption.WRITE,
          StandardOpenOption.DELETE_ON_CLOSE);

  private SqliteErrors() {}

  /** The mask that extracts the primary result code from an extended result code. */
  private static final int PRIMARY_MASK = 0xff;

  /**
   * Translates an error from a call that committed nothing.
   *
   * @param operation a description of the failed operation, including the file name
   */
  static LogException translate(SQLException e, String operation) {
    String message = operation + ": " + e.getMessage();
    SQLiteErrorCode code = SQLiteErrorCode.getErrorCode(primaryCode(e));
    return switch (code) {
      case SQLITE_FULL -> new LogException.Full(message, e);
      case SQLITE_CORRUPT, SQLITE_NOTADB, SQLITE_FORMAT, SQLITE_CONSTRAINT, SQLITE_ERROR ->
          new LogException.Corrupt(message + ". The file is damaged: restore a backup", e);
      default -> new LogException.Unavailable(message, e);
    };
  }

  /**
   * Translates an error from a write that committed nothing.
   *
   * @param database the database file, which is needed to check whether a disk quota caused the
   *     error
   */
  static LogException translateWrite(SQLException e, String operation, Path database) {
    return rejectedByQuota(e, database)
        ? new LogException.Full(operation + ": the file system quota is exceeded", e)
        : translate(e, operation);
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

  /**
   * Returns whether a statement failed because of a disk quota. SQLite reports EDQUOT like any
   * other I/O error, so this method checks by writing a probe file in the same directory. Such a
   * write error occurs before the commit completes, so nothing was committed.
   */
  private static boolean rejectedByQuota(SQLException e, Path database) {
    boolean write =
        e instanceof SQLiteException error
            && error.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_WRITE;
    String name = database.getFileName() + ".quota-" + UUID.randomUUID();
    return write && quotaExceeded(database.resolveSibling(name));
  }

  private static boolean quotaExceeded(Path file) {
    try (FileChannel channel = FileChannel.open(file, OPTIONS)) {
      ByteBuffer step = ByteBuffer.allocate(STEP_BYTES);
      while (channel.size() < PROBE_BYTES) {
        channel.write(step.clear());
      }
      return false;
    } catch (IOException e) {
      // The English message is "Disk quota exceeded", and most translations also use the word
      // "quota".
      return String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT).contains("quota");
    }
  }
}
