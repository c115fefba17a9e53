package dev.rowan.harness;

import java.nio.file.Path;

/** The data directory of a stopped database server, with support for a single backup copy. */
record DataDirectory(Path directory) {
  void backUp() {
    Directories.delete(backup());
    Directories.copy(directory, backup());
  }

  void restoreBackup() {
    Directories.delete(directory);
    Directories.copy(backup(), directory);
  }

  private Path backup() {
    return Path.of(directory + "-copy");
  }
}
