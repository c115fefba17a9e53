package dev.rowan.dialects.sqlite;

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

/**
 * Finds out whether a file system's quota rejected a write. SQLite reports a full disk by a code of
 * its own, but a quota (EDQUOT) like any other disk error.
 */
final class DiskQuota {
  /** Bytes of a test file, 8 MiB: twice the usual maximum of a batch. */
  private static final int TRY_BYTES = 8 << 20;

  private static final int STEP_BYTES = 1 << 20;

  private static final Set<StandardOpenOption> OPTIONS =
      Set.of(
          StandardOpenOption.CREATE_NEW,
          StandardOpenOption.WRITE,
          StandardOpenOption.DELETE_ON_CLOSE);

  private DiskQuota() {}

  /**
   * Whether a quota made a statement fail. Writes a test file in the same folder to find out. A
   * write fails before the end of its commit, so nothing was committed.
   */
  static boolean rejected(SQLException e, Path database) {
    boolean write =
        e instanceof SQLiteException error
            && error.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_WRITE;
    String name = database.getFileName() + ".quota-" + UUID.randomUUID();
    return write && exceeded(database.resolveSibling(name));
  }

  private static boolean exceeded(Path file) {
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
