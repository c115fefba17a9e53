package dev.rowan.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** An entry of an archive. Its path is relative, without a leading or trailing slash. */
sealed interface Entry {
  int ROOT = 0;

  /** Mode of files that everybody may read. */
  int PLAIN = 0644;

  /** Mode of programs and directories that everybody may use. */
  int OPEN = 0755;

  String path();

  /** A directory with the user id of its owner. */
  record Folder(String path, int mode, int owner) implements Entry {
    static Folder of(String path) {
      return new Folder(path, OPEN, ROOT);
    }
  }

  /** A file with the content of a file of the build machine. */
  record File(String path, int mode, Path content) implements Entry {}

  /** A file with a short text. */
  record Text(String path, int mode, String content) implements Entry {}

  /** A symbolic link. */
  record Link(String path, String target) implements Entry {}

  /** Lists a directory's files below another path. Their modes don't depend on the build machine. */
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
