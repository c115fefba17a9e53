package dev.rowan.features.backup.snapshot;

import dev.rowan.base.command.CommandException;
import dev.rowan.support.Digests;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * The SHA-256 checksum at the end of a saved snapshot. Without the checksum, a snapshot's size is a
 * multiple of the sector size. Like etcd's tool, this class therefore assumes that a file of any
 * other size has a checksum.
 */
final class Checksum {
  private static final int BYTES = 32;
  private static final int SECTOR_BYTES = 512;
  private static final int BUFFER_BYTES = 1 << 20;

  private Checksum() {}

  /**
   * Verifies a file's checksum.
   *
   * @param skip whether to accept a missing or wrong checksum
   * @return the file's size without the checksum
   */
  static long check(FileChannel file, String name, boolean skip)
      throws IOException, CommandException {
    long size = file.size();
    boolean present = size % SECTOR_BYTES == BYTES;
    long content = present ? size - BYTES : size;
    if (!skip && !present) {
      throw new CommandException(
          name
              + " does not end with a checksum: it was truncated, or copied from a data "
              + "directory; use --skip-hash-check to restore such a copy. If the file is "
              + "compressed, unpack it first");
    }
    if (!skip) {
      verify(file.position(0), content, name);
    }
    return content;
  }

  /**
   * Derives a positive number from a file's content. The same content produces the same number on
   * every host.
   *
   * @param content the size without the checksum, as returned by {@link #check}
   */
  static long token(FileChannel file, long content) throws IOException {
    long number = ByteBuffer.wrap(digest(file.position(0), content)).getLong() & Long.MAX_VALUE;
    return Math.max(1, number);
  }

  /** Computes the SHA-256 of the given number of bytes, starting at the file's current position. */
  private static byte[] digest(FileChannel file, long content) throws IOException {
    MessageDigest sha256 = Digests.sha256();
    ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    long left = content;
    while (left > 0) {
      buffer.clear().limit((int) Math.min(left, buffer.capacity()));
      int read = file.read(buffer);
      if (read < 0) {
        throw new IOException("the file shrank while it was being read");
      }
      left -= read;
      sha256.update(buffer.flip());
    }
    return sha256.digest();
  }

  private static void verify(FileChannel file, long content, String name)
      throws IOException, CommandException {
    byte[] actual = digest(file, content);
    ByteBuffer expected = ByteBuffer.allocate(BYTES);
    while (expected.hasRemaining() && file.read(expected) >= 0) {
      // Keep reading, because a read may return fewer bytes than requested.
    }
    if (!MessageDigest.isEqual(expected.array(), actual)) {
      HexFormat hex = HexFormat.of();
      throw new CommandException(
          name
              + " is damaged: its SHA-256 is "
              + hex.formatHex(actual)
              + ", but should be "
              + hex.formatHex(expected.array()));
    }
  }
}
