package dev.rowan.support;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * Writes files atomically and durably, so that a power failure never leaves a partially written
 * file.
 */
public final class DurableFiles {
  private DurableFiles() {}

  /** Creates or replaces a file, and syncs its directory. */
  public static void write(Path file, ByteBuffer content) throws IOException {
    replace(file, content);
    syncDirectory(file.toAbsolutePath().resolveSibling("."));
  }

  /**
   * Creates or replaces a file without syncing its directory, so a power failure may restore the
   * old file.
   */
  public static void replace(Path file, ByteBuffer content) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".new");
    try (FileChannel channel =
        FileChannel.open(
            temporary,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE,
            LinkOption.NOFOLLOW_LINKS)) {
      while (content.hasRemaining()) {
        channel.write(content);
      }
      channel.force(true);
    }
    Files.move(
        temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /** Syncs a directory, which makes the file names in it durable. */
  public static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory.normalize(), StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
