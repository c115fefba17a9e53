package dev.rowan.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** An entry in an archive. Its path is relative, without a leading or trailing slash. */
sealed interface Entry {
  int ROOT = 0;

  /** The mode of world-readable files. */
  int FILE_MODE = 0644;

  /** The mode of executables and directories that all users can access. */
  int EXECUTABLE_MODE = 0755;

  String path();

  /** A directory, where {@code owner} is a user id. */
  record Directory(String path, int mode, int owner) implements Entry {
    static Directory of(String path) {
      return new Directory(path, EXECUTABLE_MODE, ROOT);
    }
  }

  /** A file whose content is copied from a file on the build host. */
  record File(String path, int mode, Path content) implements Entry {}

  /** A file whose content is a short string. */
  record Text(String path, int mode, String content) implements Entry {}

  /** A symbolic link. */
  record Link(String path, String target) implements Entry {}

  /**
   * Returns the entries for a directory tree, with {@code below} as their path prefix. Their modes
   * don't depend on the build host.
   */
  static List<Entry> tree(Path directory, String below) throws IOException {
    List<Entry> entries = new ArrayList<>();
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.toList()) {
        String name =
            path.equals(directory) ? below : below + "/" + directory.relativize(path).toString();
        if (Files.isSymbolicLink(path)) {
          entries.add(new Link(name, Files.readSymbolicLink(path).toString()));
        } else if (Files.isDirectory(path)) {
          entries.add(Directory.of(name));
        } else {
          entries.add(new File(name, Files.isExecutable(path) ? EXECUTABLE_MODE : FILE_MODE, path));
        }
      }
    }
    return entries;
  }
}
