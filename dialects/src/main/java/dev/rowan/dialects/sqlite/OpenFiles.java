package dev.rowan.dialects.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Detects other processes that have a file open, even if they hold no lock on it. Detection relies
 * on Linux's /proc, so it is limited to processes in the same container. Unless Rowan runs as root,
 * it is also limited to processes of the same user.
 */
final class OpenFiles {
  private OpenFiles() {}

  /**
   * Returns whether another process has the file open.
   *
   * @param file the file's real path, with symbolic links resolved
   */
  static boolean isOpenElsewhere(Path file) {
    String self = Long.toString(ProcessHandle.current().pid());
    return list(Path.of("/proc"))
        .filter(process -> String.valueOf(process.getFileName()).matches("[0-9]+"))
        .filter(process -> !process.endsWith(self))
        .flatMap(process -> list(process.resolve("fd")))
        .anyMatch(descriptor -> refersTo(descriptor, file));
  }

  private static Stream<Path> list(Path directory) {
    String[] names = directory.toFile().list();
    return names == null ? Stream.empty() : Stream.of(names).map(directory::resolve);
  }

  private static boolean refersTo(Path descriptor, Path file) {
    try {
      // The name is compared first, because accessing an unrelated file could block on a hung
      // mount.
      return Files.readSymbolicLink(descriptor).endsWith(file.getFileName())
          && Files.isSameFile(descriptor, file);
    } catch (IOException e) {
      // The process has closed the descriptor or exited in the meantime.
      return false;
    }
  }
}
