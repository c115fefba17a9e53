package dev.rowan.raft.files;

import dev.rowan.raft.transport.PeerError;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The directory for snapshots in transit between members. Free space matters because the directory
 * is on the same disk as the log, and a member exits if it can't write its log.
 *
 * @param memberId identifies this member in error messages, which another member may log
 * @param logBytes the free space that snapshots must leave for the log
 */
public record SnapshotDirectory(long memberId, Path path, long logBytes) {
  /**
   * Old log entries are retained for a snapshot's receiver only if the free space is at least this
   * multiple of {@code logBytes}. With the default limits, that is 1 GiB.
   */
  private static final int RETENTION_SPACE_FACTOR = 16;

  /**
   * Checks that there is enough space to write a snapshot, plus a margin of a quarter of its size.
   * The margin is for the state machine's write-ahead log, which can't be truncated while the
   * snapshot is being written. It suffices if the snapshot is written at least four times as fast
   * as new data arrives.
   *
   * @param bytes the size of the snapshot
   */
  void checkRoomToWrite(long bytes) throws IOException {
    check(bytes + bytes / 4 + logBytes);
  }

  /**
   * Checks that there is enough space to receive a snapshot.
   *
   * @param bytes the size of the snapshot
   */
  void checkRoomFor(long bytes) throws IOException {
    check(bytes + logBytes);
  }

  /**
   * Checks that there is still space for the log during a transfer, because other programs may use
   * the disk too.
   */
  void checkRoomLeft() throws IOException {
    check(logBytes / 2);
  }

  /**
   * Returns whether there is enough space to retain extra log entries for the receiver of a
   * snapshot.
   */
  boolean hasRoomForOldEntries() {
    return path.toFile().getUsableSpace() / RETENTION_SPACE_FACTOR >= logBytes;
  }

  private void check(long needed) throws IOException {
    long free = Files.getFileStore(path).getUsableSpace();
    if (free < needed) {
      throw new PeerError(
          PeerError.Code.REFUSED,
          "no room for a copy of the store: %s on %s (member %x) has %s bytes free and needs %s. Free some space there"
              .formatted(path, hostName(), memberId, free, needed));
    }
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "a machine without a resolvable name";
    }
  }
}
