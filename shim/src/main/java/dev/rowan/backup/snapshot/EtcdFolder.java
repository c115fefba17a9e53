package dev.rowan.backup.snapshot;

import com.google.gson.JsonParseException;
import com.google.protobuf.ByteString;
import dev.rowan.backup.snapshot.bolt.BoltReader;
import dev.rowan.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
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
   * @param walDir the log; null if it is in the directory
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
              + " more, stop it with SIGTERM, and try again. That doesn't help a member of a cluster without"
              + " its majority, or etcd 3.4: start all members without their clients, and restore a snapshot of them instead."
              + " Another member's directory may be older");
    }
    return store;
  }

  /** etcd's directory that a data directory of Rowan's replaces; null if there is none. */
  public static @Nullable Path inPlaceOf(Path folder) {
    if (isAt(folder)) {
      return folder;
    }
    // By default etcd has default.etcd where Rowan has default.rowan.
    String name = String.valueOf(folder.getFileName());
    Path other = folder.resolveSibling(name.replaceFirst("\\.rowan$", ".etcd"));
    return isAt(other) ? other : null;
  }

  /**
   * The revisions of etcd's store.
   *
   * @param newest the revision that an import gives the store
   * @param newestPut 0 if there is none. Deletions don't count, because leases continue to expire
   *     in an etcd cluster that has no clients
   */
  public record Revisions(long newest, long newestPut) {}

  public static Revisions revisions(Path folder) throws IOException {
    long newest = Math.max(1, lastRevision(folder, _ -> true));
    try (BoltReader reader = open(folder)) {
      newest = Math.max(newest, SnapshotHeader.read(reader).compactRevision());
    } catch (CommandException e) {
      // A newer etcd has written it. It cannot be imported, but its puts can still be compared.
    }
    return new Revisions(newest, lastRevision(folder, RevisionKey::isPut));
  }

  /** Opens a reader of its own, because a reader visits each page only once. */
  private static long lastRevision(Path folder, Predicate<ByteString> kind) throws IOException {
    try (BoltReader reader = open(folder)) {
      ByteString last = reader.lastKey(EtcdBuckets.KEY, kind);
      return last == null ? 0 : RevisionKey.parse(last).revision();
    }
  }

  /** The members of etcd's cluster that have started. Its flags may name others. */
  public static List<RestoredEtcd.Member> members(Path folder) throws IOException {
    List<RestoredEtcd.Member> members = new ArrayList<>();
    try (BoltReader reader = open(folder)) {
      if (reader.has(EtcdBuckets.MEMBERS)) {
        reader.<IOException>forEach(
            EtcdBuckets.MEMBERS,
            (id, json) -> {
              var member =
                  RestoredEtcd.Member.parse(Long.parseUnsignedLong(id.toStringUtf8(), 16), json);
              // A restore with etcd 3.4 keeps the former members, often at the same URLs.
              if (member != null
                  && members.stream()
                      .noneMatch(each -> each.peerUrls().equals(member.peerUrls()))) {
                members.add(member);
              }
            });
      }
    } catch (JsonParseException | IllegalStateException | NumberFormatException e) {
      throw new IOException("the list of members is damaged", e);
    }
    members.sort(Comparator.comparing(RestoredEtcd.Member::name));
    return members;
  }

  /** Counts the live keys. Reads the whole store. */
  public static long countKeys(Path folder) throws IOException {
    Set<ByteString> live = new HashSet<>();
    try (BoltReader reader = open(folder)) {
      reader.<IOException>forEach(
          EtcdBuckets.KEY,
          (revision, change) -> {
            ByteString key = ByteString.copyFrom(KeyValue.parseFrom(change).getKey().toByteArray());
            if (RevisionKey.isPut(revision) && !key.isEmpty()) {
              live.add(key);
            } else {
              live.remove(key);
            }
          });
    }
    return live.size();
  }

  static BoltReader open(Path folder) throws IOException {
    Path store = folder.resolve(STORE);
    return BoltReader.open(store, Files.size(store));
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
