package dev.rowan.it.packaging;

import dev.rowan.harness.RequiredPrograms;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Locates the packages that the build produced, and runs external programs on them. */
final class Packages {
  private static final Path DIRECTORY =
      Path.of(System.getProperty("rowan.packages", "../packaging/target"))
          .toAbsolutePath()
          .normalize();

  private Packages() {}

  static Path distribution() {
    return find("-linux-" + architecture() + ".tar.gz");
  }

  static Path debian() {
    return find("_" + architecture() + ".deb");
  }

  static Path image() {
    return find("-linux-" + architecture() + "-image.tar");
  }

  /** Returns this machine's CPU architecture, as it appears in package names. */
  static String architecture() {
    return System.getProperty("os.arch", "").equals("aarch64") ? "arm64" : "amd64";
  }

  private static Path find(String end) {
    List<Path> found = List.of();
    if (Files.exists(DIRECTORY)) {
      try (Stream<Path> files = Files.list(DIRECTORY)) {
        found = files.filter(file -> file.toString().endsWith(end)).toList();
      } catch (IOException e) {
        throw new IllegalStateException(e);
      }
    }
    if (found.size() != 1) {
      throw RequiredPrograms.missing(
          "not packaged, as without -Ppackages: " + DIRECTORY + "/*" + end);
    }
    return found.getFirst();
  }

  static void unpack(Path tar, Path directory) throws IOException {
    run(List.of("tar", "-xpf", tar.toString(), "-C", directory.toString()));
  }

  /**
   * Deletes a directory tree. Relative paths are ignored, because a test that found no package
   * passes an empty path, which means the working directory.
   */
  static void delete(Path directory) throws IOException {
    if (!directory.isAbsolute() || !Files.exists(directory)) {
      return;
    }
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /** Runs a program to completion and returns its output. Throws if the exit status isn't zero. */
  static String run(List<String> command) throws IOException {
    return run(Path.of("."), command);
  }

  static String run(Path directory, List<String> command) throws IOException {
    return run(directory, new ProcessBuilder(command));
  }

  private static String run(Path directory, ProcessBuilder command) throws IOException {
    Process process = command.directory(directory.toFile()).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int status = process.onExit().join().exitValue();
    if (status != 0) {
      throw new IOException(command.command() + " ended with " + status + "\n" + output);
    }
    return output;
  }

  /** Runs etcdctl to completion and returns its output. Throws if the exit status isn't zero. */
  static String etcdctl(Path where, String endpoint, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(GoBinaries.path(GoProgram.ETCDCTL).toString());
    command.add("--endpoints=" + endpoint);
    command.addAll(List.of(arguments));
    return run(where, Etcdctl.prepare(new ProcessBuilder(command)));
  }

  /**
   * Wraps a command so that its environment contains only a minimal PATH and the given variables.
   */
  static List<String> withCleanEnvironment(List<String> variables, List<String> command) {
    List<String> all = new ArrayList<>(List.of("env", "-i", "PATH=/usr/bin:/bin"));
    all.addAll(variables);
    all.addAll(command);
    return all;
  }
}
