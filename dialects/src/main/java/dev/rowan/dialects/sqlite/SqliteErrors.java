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

/** SQLite's result codes. */
final class SqliteErrors {
  /** Bytes of a test file, 8 MiB: twice the usual maximum of a batch. */
  private static final int TRY_BYTES = 8 << 20;

  private static final int STEP_BYTES = 1 << 20;

  private static final Set<StandardOpenOption> OPTIONS =
      Set.of(
          StandardOpenOption.CREATE_NEW,
          StandardOpenOption.WRITE,
          StandardOpenOption.DELETE_ON_CLOSE);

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
    return rejectedByQuota(e, database)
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

  /**
   * Whether a quota made a statement fail. SQLite reports that (EDQUOT) like any other disk error.
   * Writes a test file in the same directory to find out. A write fails before the end of its commit,
   * so nothing was committed.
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
      while (channel.size() < TRY_BYTES) {
        channel.write(step.clear());
      }
      return false;
    } catch (IOException e) {
      // "Disk quota exceeded". Most languages use the word quota.
      return String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT).contains("quota");
    }
  }
}
