package dev.rowan.raft.files;

import dev.rowan.raft.transport.PeerError;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The directory for snapshots in transit between members. It is on the same disk as the log, and a
 * member that can't write its log ends.
 *
 * @param memberId names this member in errors, which another member may log
 * @param logBytes free space that snapshots leave for the log
 */
public record SnapshotFolder(long memberId, Path path, long logBytes) {
  /** Free space that is needed to retain old entries, in multiples of {@code logBytes}: 1 GiB. */
  private static final int KEPT_FACTOR = 16;

  /**
   * Checks that a snapshot can be written. During the copy, the state machine can't truncate its
   * own log, so new writes enlarge that log. The check allows a quarter of the snapshot for them.
   * That is enough if the copy is four times as fast as the writes.
   *
   * @param bytes of the snapshot
   */
  void checkRoomToWrite(long bytes) throws IOException {
    check(bytes + bytes / 4 + logBytes);
  }

  /**
   * Checks that a snapshot fits.
   *
   * @param bytes of the snapshot
   */
  void checkRoomFor(long bytes) throws IOException {
    check(bytes + logBytes);
  }

  /** Checks that the log still has room while a snapshot is here. Others may use the disk too. */
  void checkRoomLeft() throws IOException {
    check(logBytes / 2);
  }

  /** Whether the log may keep entries that only a snapshot's receiver will need. */
  boolean hasRoomForOldEntries() {
    return path.toFile().getUsableSpace() / KEPT_FACTOR >= logBytes;
  }

  private void check(long needed) throws IOException {
    long free = Files.getFileStore(path).getUsableSpace();
    if (free < needed) {
      throw new PeerError(
          PeerError.Code.REFUSED,
          "no room for a copy of the store: %s on %s (member %x) has %d bytes free and needs %d. Free some space there"
              .formatted(path, machine(), memberId, free, needed));
    }
  }

  private static String machine() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "a machine without a resolvable name";
    }
  }
}
