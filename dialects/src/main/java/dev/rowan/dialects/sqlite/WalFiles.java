package dev.rowan.dialects.sqlite;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The WAL of an open database and its index, which the next startup must find next to the database.
 * Immutable.
 */
final class WalFiles {
  private static final Logger LOG = LoggerFactory.getLogger(WalFiles.class);

  private final OpenFile database;
  private final OpenFile wal;
  private final OpenFile index;

  private record OpenFile(Path path, @Nullable Object key) {
    static OpenFile at(Path path) throws IOException {
      return new OpenFile(path, DatabaseFile.key(path));
    }

    boolean isInPlace() {
      try {
        return Objects.equals(key, DatabaseFile.key(path));
      } catch (IOException e) {
        return false;
      }
    }
  }

  /** Identifies the files. A connection must keep them open from now on. */
  WalFiles(Path path) throws IOException {
    database = OpenFile.at(path);
    wal = OpenFile.at(Path.of(path + "-wal"));
    index = OpenFile.at(Path.of(path + "-shm"));
  }

  /**
   * Returns whether the WAL or its index was deleted or replaced, while the database wasn't. Don't
   * call this for each commit: once a file's timestamps have been read, Linux updates them at the
   * next write, which makes the fsync slower.
   */
  boolean areDeleted() {
    return !(wal.isInPlace() && index.isInPlace()) && database.isInPlace();
  }

  /**
   * Warns if the database file is itself a mount point. In a container, the WAL is then discarded
   * together with the container.
   */
  static void warnIfOutsideMount(Path database) {
    String mounts;
    try {
      mounts = new String(Files.readAllBytes(Path.of("/proc/mounts")), StandardCharsets.UTF_8);
    } catch (IOException e) {
      LOG.atDebug().setCause(e).log("cannot list the mount points");
      return;
    }
    if (mounts.contains(" " + database.toString().replace(" ", "\\040") + " ")) {
      LOG.atWarn()
          .addKeyValue("file", database)
          .log(
              "the SQLite file is mounted without its directory, so a crash can lose its write-ahead"
                  + " log and damage it: mount the whole directory");
    }
  }
}
