package dev.rowan.raft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Directory utilities for tests. */
public final class Directories {
  private Directories() {}

  /** Empties a directory, or creates it if it is missing. */
  public static void clear(Path directory) throws IOException {
    Files.createDirectories(directory);
    try (Stream<Path> found = Files.walk(directory)) {
      for (Path file : found.skip(1).sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
