package dev.rowan.harness;

import java.nio.file.Path;

/** The data directory of a stopped database server, with support for a single backup copy. */
record DataFolder(Path folder) {
  void backUp() {
    Folders.delete(backup());
    Folders.copy(folder, backup());
  }

  void putBack() {
    Folders.delete(folder);
    Folders.copy(backup(), folder);
  }

  private Path backup() {
    return Path.of(folder + "-copy");
  }
}
