package dev.rowan.raft.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** Writes files so that they survive a power failure, whole or not at all. */
final class DurableFiles {
  private DurableFiles() {}

  /** Writes a file, or replaces it. */
  static void write(Path file, ByteBuffer content) throws IOException {
    replace(file, content);
    syncFolder(file.toAbsolutePath().resolveSibling("."));
  }

  /** The same without syncing the directory, so a power failure may bring the old file back. */
  static void replace(Path file, ByteBuffer content) throws IOException {
    Path made = file.resolveSibling(file.getFileName() + ".new");
    try (FileChannel channel =
        FileChannel.open(
            made,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE,
            LinkOption.NOFOLLOW_LINKS)) {
      while (content.hasRemaining()) {
        channel.write(content);
      }
      channel.force(true);
    }
    Files.move(made, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /** Makes the names in a directory durable. */
  static void syncFolder(Path folder) throws IOException {
    try (FileChannel channel = FileChannel.open(folder.normalize(), StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
