package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Opens a store file that must already exist. */
public final class ExistingFile {
  private ExistingFile() {}

  /**
   * Opens a file that contains the complete store.
   *
   * @throws LogException.Unavailable if the file is missing, is in use, or belongs to a quorum
   *     member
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
              + " belongs to a quorum member, and may be missing changes that are in the "
              + "member's log. Put the member's raft directory next to it, or name an "
              + "earlier point in time with --at",
          new IllegalStateException("the file is marked as a quorum member's"));
    }
    return log;
  }

  /**
   * Opens a file, even if it belongs to a quorum member.
   *
   * @throws LogException.Unavailable if the file is missing or in use
   */
  public static SqliteLog openAny(Path file) throws LogException {
    if (file.toFile().length() == 0) {
      throw new LogException.Unavailable(
          "the file is missing or empty: " + file, new NoSuchFileException(file.toString()));
    }
    return SqliteLog.open(file, true);
  }
}
