package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Opens a file that must exist. */
public final class ExistingFile {
  private ExistingFile() {}

  /**
   * Opens a file that has the whole store.
   *
   * @throws LogException.Unavailable if the file is missing, in use, or belongs to a member of a
   *     quorum
   */
  public static SqliteLog open(Path file) throws LogException {
    SqliteLog log = openAny(file);
    boolean whole = false;
    try {
      whole = !log.mayBeBehind();
    } finally {
      if (!whole) {
        log.close();
      }
    }
    if (!whole) {
      throw new LogException.Unavailable(
          file
              + " is of a quorum's member, and may lack what the member's log has. Put the"
              + " member's directory raft next to it, or name an earlier moment with --at",
          new IllegalStateException("a member's note"));
    }
    return log;
  }

  /**
   * Opens a file that may also belong to a member of a quorum.
   *
   * @throws LogException.Unavailable if the file is missing or in use
   */
  public static SqliteLog openAny(Path file) throws LogException {
    if (file.toFile().length() == 0) {
      throw new LogException.Unavailable(
          "there is no file " + file, new NoSuchFileException(file.toString()));
    }
    return SqliteLog.open(file, true);
  }
}
