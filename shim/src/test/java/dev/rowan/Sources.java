package dev.rowan;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Gives tests access to the project's Java source files. */
final class Sources {
  /**
   * The project's root directory, which is the parent of the module directory that tests run in.
   */
  static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  private static final List<String> MODULES =
      List.of(
          "proto",
          "migrations",
          "dialects",
          "raft",
          "shim",
          "support",
          "packaging",
          "integration-tests",
          "integration-tests/harness");

  private Sources() {}

  /** Returns the main source files of all modules. */
  static List<Path> main() throws IOException {
    return files("src/main/java");
  }

  /** Returns the main and test source files of all modules. */
  static List<Path> all() throws IOException {
    List<Path> all = new ArrayList<>(main());
    all.addAll(files("src/test/java"));
    return all;
  }

  private static List<Path> files(String directory) throws IOException {
    List<Path> found = new ArrayList<>();
    for (String module : MODULES) {
      Path root = ROOT.resolve(module).resolve(directory);
      if (Files.exists(root)) {
        try (Stream<Path> files = Files.walk(root)) {
          files.filter(file -> file.toString().endsWith(".java")).forEach(found::add);
        }
      }
    }
    return found;
  }

  /** Returns the simple class name of a source file, such as {@code Sequencer}. */
  static String simpleName(Path source) {
    String name = source.getFileName().toString();
    return name.substring(0, name.length() - ".java".length());
  }

  /**
   * Returns the qualified class name of a source file, such as {@code
   * dev.rowan.store.commit.Sequencer}.
   */
  static String qualifiedName(Path source) {
    String path = source.toString();
    String inDirectory = path.substring(path.indexOf("/java/") + "/java/".length());
    return inDirectory.substring(0, inDirectory.length() - ".java".length()).replace('/', '.');
  }
}
