package dev.rowan.dialects.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Finds other processes that have a file open, even without a lock. It sees only what Linux shows
 * in /proc: processes of the same container, and of the same user unless this one is root.
 */
final class OpenFiles {
  private OpenFiles() {}

  /**
   * @param file a real path
   */
  static boolean isOpenElsewhere(Path file) {
    String self = Long.toString(ProcessHandle.current().pid());
    return list(Path.of("/proc"))
        .filter(process -> String.valueOf(process.getFileName()).matches("[0-9]+"))
        .filter(process -> !process.endsWith(self))
        .flatMap(process -> list(process.resolve("fd")))
        .anyMatch(descriptor -> leadsTo(descriptor, file));
  }

  private static Stream<Path> list(Path directory) {
    String[] names = directory.toFile().list();
    return names == null ? Stream.empty() : Stream.of(names).map(directory::resolve);
  }

  private static boolean leadsTo(Path descriptor, Path file) {
    try {
      // The name is compared first, because another file may be on a mount that hangs.
      return Files.readSymbolicLink(descriptor).endsWith(file.getFileName())
          && Files.isSameFile(descriptor, file);
    } catch (IOException e) {
      // The process has closed it, or has exited.
      return false;
    }
  }
}
