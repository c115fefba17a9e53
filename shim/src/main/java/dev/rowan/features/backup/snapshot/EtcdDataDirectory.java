package dev.rowan.features.backup.snapshot;

import com.google.gson.JsonParseException;
import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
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
 * The data directory of an etcd server. Its store file has the format of a snapshot, but no
 * checksum. If etcd was killed, its latest changes exist only in the write-ahead log.
 */
public final class EtcdDataDirectory {
  static final Path STORE = Path.of("member", "snap", "db");
  static final Path LOG = Path.of("member", "wal");

  /** The file in which Linux lists the file locks of all processes. */
  private static final Path LOCKS = Path.of("/proc/locks");

  private EtcdDataDirectory() {}

  /**
   * Returns whether a directory contains etcd data. Also returns true if the current user isn't
   * permitted to inspect the directory.
   */
  public static boolean isAt(Path directory) {
    return !Files.notExists(directory.resolve(STORE));
  }

  /**
   * Returns whether the write-ahead log is missing from the directory, as it is when etcd runs with
   * --wal-dir.
   */
  public static boolean lacksLog(Path directory) {
    return Files.notExists(directory.resolve(LOG));
  }

  /**
   * Returns the store file, after checking that it contains all of etcd's changes.
   *
   * @param walDir the directory of the write-ahead log, or null if the log is in the data directory
   * @throws CommandException if etcd is using the file, or if changes are missing from it
   */
  static Path store(Path directory, @Nullable Path walDir) throws IOException, CommandException {
    Path store = directory.resolve(STORE);
    if (!isAt(directory)) {
      throw new CommandException(directory + " is not an etcd data directory: it has no " + STORE);
    }
    if (isLocked(store)) {
      throw new CommandException(
          directory
              + " is in use: stop etcd, or import from its URL, such as --from "
              + "http://127.0.0.1:2379");
    }
    Path log = walDir == null ? directory.resolve(LOG) : walDir;
    if (!EtcdLog.isAt(log)) {
      throw new CommandException(
          log
              + " contains no etcd write-ahead log, without which the latest changes may be"
              + " missing: pass the directory that etcd used for --wal-dir, as in --wal-dir"
              + " DIR");
    }
    if (EtcdLog.lastChange(log) > appliedIndex(store)) {
      throw new CommandException(
          directory
              + " is missing the latest changes, which etcd had no time to write: start "
              + "that etcd server again, stop it with SIGTERM, and retry. This does not "
              + "work for a member whose cluster has lost its quorum, or for etcd 3.4: in "
              + "those cases, start all members without their clients, and restore a "
              + "snapshot of the cluster instead. Another member's directory may be older");
    }
    return store;
  }

  /**
   * Returns the etcd data directory that the given Rowan data directory replaces, or null if there
   * is none.
   */
  public static @Nullable Path replacedBy(Path directory) {
    if (isAt(directory)) {
      return directory;
    }
    // The default directory is named default.etcd in etcd, and default.rowan in Rowan.
    String name = String.valueOf(directory.getFileName());
    Path other = directory.resolveSibling(name.replaceFirst("\\.rowan$", ".etcd"));
    return isAt(other) ? other : null;
  }

  /**
   * The revisions of etcd's store.
   *
   * @param newest the revision that the store will have after an import
   * @param newestPut the revision of the latest put, or 0 if there is none. Deletions are ignored,
   *     because leases continue to expire in an etcd cluster that has no clients
   */
  public record Revisions(long newest, long newestPut) {}

  public static Revisions revisions(Path directory) throws IOException {
    long newest = Math.max(1, lastRevision(directory, _ -> true));
    try (BoltReader reader = open(directory)) {
      newest = Math.max(newest, SnapshotHeader.read(reader).compactRevision());
    } catch (CommandException e) {
      // A newer version of etcd wrote this store. It cannot be imported, but the revision of its
      // latest put can still be read.
    }
    return new Revisions(newest, lastRevision(directory, RevisionKey::isPut));
  }

  /**
   * Returns the latest revision with a change of the given kind, or 0. Opens a separate reader,
   * because a {@link BoltReader} visits each page of the file only once.
   */
  private static long lastRevision(Path directory, Predicate<ByteString> kind) throws IOException {
    try (BoltReader reader = open(directory)) {
      ByteString last = reader.lastKey(EtcdBuckets.KEY, kind);
      return last == null ? 0 : RevisionKey.parse(last).revision();
    }
  }

  /**
   * Returns the etcd cluster's members, except those that have never started. The result may differ
   * from the members in etcd's command-line flags.
   */
  public static List<RestoredEtcd.Member> members(Path directory) throws IOException {
    List<RestoredEtcd.Member> members = new ArrayList<>();
    try (BoltReader reader = open(directory)) {
      if (reader.has(EtcdBuckets.MEMBERS)) {
        reader.<IOException>forEach(
            EtcdBuckets.MEMBERS,
            (id, json) -> {
              var member =
                  RestoredEtcd.Member.parse(Long.parseUnsignedLong(id.toStringUtf8(), 16), json);
              // Skip duplicates, because a restore with etcd 3.4 keeps the former members, often
              // with the same URLs.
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

  /** Counts the live keys, which requires reading the whole store. */
  public static long countKeys(Path directory) throws IOException {
    Set<ByteString> live = new HashSet<>();
    try (BoltReader reader = open(directory)) {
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

  static BoltReader open(Path directory) throws IOException {
    Path store = directory.resolve(STORE);
    return BoltReader.open(store, Files.size(store));
  }

  /** Returns the index of the last log entry that has been applied to the store. */
  static long appliedIndex(Path store) throws IOException {
    AtomicLong appliedIndex = new AtomicLong();
    try (BoltReader reader = BoltReader.open(store, Files.size(store))) {
      if (reader.has(EtcdBuckets.META)) {
        reader.<IOException>forEach(
            EtcdBuckets.META,
            (ByteString key, ByteString value) -> {
              if (key.equals(EtcdBuckets.CONSISTENT_INDEX) && value.size() == Long.BYTES) {
                appliedIndex.set(value.asReadOnlyByteBuffer().getLong());
              }
            });
      }
    }
    return appliedIndex.get();
  }

  /**
   * Returns whether a process has locked the file, as a running etcd server does with flock(2). On
   * macOS, that lock is detected because it conflicts with Java's file locks. On Linux, it is
   * looked up in the kernel's list of locks.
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
