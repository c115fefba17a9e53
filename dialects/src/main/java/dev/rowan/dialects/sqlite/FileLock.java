package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import dev.rowan.support.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A lock file that prevents a database from being opened twice, whether by this process or by
 * another. The kernel releases the lock when the process exits, even if it crashes.
 */
final class FileLock implements AutoCloseable {
  /**
   * The databases that this process has open. This set is checked before the lock file is opened,
   * because closing any channel to a file releases the process's POSIX locks on that file.
   */
  private static final Set<Path> OPEN = ConcurrentHashMap.newKeySet();

  /** The lock file's name is the database's name with this suffix. */
  static final String SUFFIX = ".lock";

  private static final Set<OpenOption> OPTIONS =
      Set.of(
          StandardOpenOption.CREATE,
          StandardOpenOption.READ,
          StandardOpenOption.WRITE,
          LinkOption.NOFOLLOW_LINKS);

  /** The offset of the byte that {@link #lockDatabase} locks. SQLite's own locks are at 1 GiB. */
  private static final long LOCKED_BYTE = 1L << 62;

  private final Path database;
  private final FileChannel channel;

  private FileLock(Path database, FileChannel channel) {
    this.database = database;
    this.channel = channel;
  }

  /**
   * Acquires the lock. No lock file is created next to a database that belongs to another program.
   *
   * @param database the file's real path, so that different names for the same file share one lock
   */
  static FileLock take(Path database) throws LogException, IOException {
    return take(database, true);
  }

  /**
   * Acquires the lock before the database file is replaced. The existing file is allowed to belong
   * to another program.
   */
  static FileLock takeToReplace(Path database) throws LogException, IOException {
    return take(database, false);
  }

  private static FileLock take(Path database, boolean onlyOwn) throws LogException, IOException {
    if (!OPEN.add(database)) {
      throw inUse(database, "this process, pid " + ProcessHandle.current().pid());
    }
    FileChannel channel = null;
    try {
      if (onlyOwn) {
        boolean _ = SqliteFileCheck.check(database);
      }
      SqliteFileCheck.checkLockFile(database);
      Path file = database.resolveSibling(database.getFileName() + SUFFIX);
      // Leave the permissions of an existing lock file unchanged, because it may belong to another
      // user and only the owner can change them.
      channel = FileChannel.open(file, OPTIONS, PrivateFiles.FILE);
      if (channel.tryLock() == null) {
        throw inUse(database, "the process with pid " + Files.readString(file).strip());
      }
      writePid(channel);
      return new FileLock(database, channel);
    } catch (LogException | IOException e) {
      OPEN.remove(database);
      if (channel != null) {
        channel.close();
      }
      throw e;
    }
  }

  /**
   * Opens and locks the database file itself. Unlike the lock file, this lock can't be deleted, and
   * also applies to hard links and bind mounts. SQLite releases it when it closes the process's
   * last connection to the database.
   */
  static FileChannel lockDatabase(Path database) throws LogException, IOException {
    FileChannel channel = FileChannel.open(database, StandardOpenOption.WRITE);
    try {
      if (channel.tryLock(LOCKED_BYTE, 1, false) == null) {
        throw inUse(database, "another process");
      }
      return channel;
    } catch (OverlappingFileLockException e) {
      channel.close();
      throw inUse(database, "this process");
    } catch (LogException | IOException e) {
      channel.close();
      throw e;
    }
  }

  private static void writePid(FileChannel channel) throws IOException {
    byte[] pid = (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII);
    channel.truncate(0);
    channel.write(ByteBuffer.wrap(pid), 0);
  }

  private static LogException inUse(Path database, String holder) {
    IllegalStateException cause = new IllegalStateException("the file is locked");
    return new LogException.Unavailable(
        database + " is in use by " + holder + ". A SQLite file can be served by only one process",
        cause);
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new IllegalStateException("closing the lock file of " + database, e);
    } finally {
      OPEN.remove(database);
    }
  }
}
