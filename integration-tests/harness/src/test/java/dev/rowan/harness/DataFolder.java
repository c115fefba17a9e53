package dev.rowan.harness;

import java.nio.file.Path;

/** The files of a database that is not running, and one backup of them. */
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
