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
  int PLAIN = 0644;

  /** The mode of executables and directories that all users can access. */
  int OPEN = 0755;

  String path();

  /** A directory, where {@code owner} is a user id. */
  record Folder(String path, int mode, int owner) implements Entry {
    static Folder of(String path) {
      return new Folder(path, OPEN, ROOT);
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
  static List<Entry> tree(Path folder, String below) throws IOException {
    List<Entry> entries = new ArrayList<>();
    try (Stream<Path> paths = Files.walk(folder)) {
      for (Path path : paths.toList()) {
        String name =
            path.equals(folder) ? below : below + "/" + folder.relativize(path).toString();
        if (Files.isSymbolicLink(path)) {
          entries.add(new Link(name, Files.readSymbolicLink(path).toString()));
        } else if (Files.isDirectory(path)) {
          entries.add(Folder.of(name));
        } else {
          entries.add(new File(name, Files.isExecutable(path) ? OPEN : PLAIN, path));
        }
      }
    }
    return entries;
  }
}
