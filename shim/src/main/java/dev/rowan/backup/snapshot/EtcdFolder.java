package dev.rowan.backup.snapshot;

import com.google.protobuf.ByteString;
import dev.rowan.backup.snapshot.bolt.BoltReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of an etcd. Its store is a file like a snapshot, without a checksum. If etcd
 * was killed, only the log has its last changes.
 */
public final class EtcdFolder {
  static final Path STORE = Path.of("member", "snap", "db");
  static final Path LOG = Path.of("member", "wal");

  /** The locks of all processes, on Linux. */
  private static final Path LOCKS = Path.of("/proc/locks");

  private EtcdFolder() {}

  /** Whether a directory holds an etcd's data, or may: this user may lack the right to look. */
  public static boolean isAt(Path folder) {
    return !Files.notExists(folder.resolve(STORE));
  }

  /** Whether the log is elsewhere, as with etcd's --wal-dir. */
  public static boolean lacksLog(Path folder) {
    return Files.notExists(folder.resolve(LOG));
  }

  /**
   * The file with the whole store.
   *
   * @param walDir the log; null if it is in the folder
   * @throws CommandException if etcd uses it, or if it lacks changes
   */
  static Path store(Path folder, @Nullable Path walDir) throws IOException, CommandException {
    Path store = folder.resolve(STORE);
    if (!isAt(folder)) {
      throw new CommandException(
          folder + " is not the data directory of an etcd: it has no " + STORE);
    }
    if (isLocked(store)) {
      throw new CommandException(
          folder
              + " is in use: stop the etcd, or import from its URL, such as --from"
              + " http://127.0.0.1:2379");
    }
    Path log = walDir == null ? folder.resolve(LOG) : walDir;
    if (!EtcdLog.isAt(log)) {
      throw new CommandException(
          log
              + " has no log of an etcd, without which the last changes may be missing: add the"
              + " directory that the etcd had in --wal-dir, as in --wal-dir DIR");
    }
    if (EtcdLog.lastChange(log) > applied(store)) {
      throw new CommandException(
          folder
              + " lacks the last changes, which etcd had no time to write: start that etcd once"
              + " more, stop it with SIGTERM, and try again");
    }
    return store;
  }

  /**
   * The revision of the newest put; 0 if there is none. Deletions don't count: leases go on
   * expiring in an etcd that nobody uses.
   */
  public static long revision(Path folder) throws IOException {
    Path store = folder.resolve(STORE);
    try (BoltReader reader = BoltReader.open(store, Files.size(store))) {
      ByteString last = reader.lastKey(EtcdBuckets.KEY, RevisionKey::isPut);
      return last == null ? 0 : RevisionKey.parse(last).revision();
    }
  }

  /** The index of the last entry of the log that the store has. */
  static long applied(Path store) throws IOException {
    AtomicLong applied = new AtomicLong();
    try (BoltReader reader = BoltReader.open(store, Files.size(store))) {
      if (reader.has(EtcdBuckets.META)) {
        reader.<IOException>forEach(
            EtcdBuckets.META,
            (ByteString key, ByteString value) -> {
              if (key.equals(EtcdBuckets.CONSISTENT_INDEX) && value.size() == Long.BYTES) {
                applied.set(value.asReadOnlyByteBuffer().getLong());
              }
            });
      }
    }
    return applied.get();
  }

  /**
   * Whether a process has locked a file, as a running etcd does with flock(2). On macOS, that lock
   * excludes Java's. On Linux it does not, but the kernel lists it.
   */
  private static boolean isLocked(Path file) throws IOException {
    if (!Files.isReadable(LOCKS)) {
      try (FileChannel channel = FileChannel.open(file)) {
        return channel.tryLock(0, Long.MAX_VALUE, true) == null;
      }
    }
    String inode = ":" + Files.getAttribute(file, "unix:ino") + " ";
    return Files.readAllLines(LOCKS).stream()
        .anyMatch(lock -> lock.contains("FLOCK") && lock.contains(inode));
  }
}
