package dev.rowan.it.upgrade;

import dev.rowan.harness.Exec;
import dev.rowan.it.Launcher;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The version that a member runs. */
enum Version {
  /**
   * The released version, built from commit ff004070. To skip building it, set {@code
   * -Drowan.released} to a checkout that is already built.
   */
  RELEASED,
  TODAY;

  /**
   * Returns the command that starts a server. The server may create temporary files in the given
   * directory.
   */
  List<String> command(Path directory, List<String> flags) {
    return switch (this) {
      case RELEASED -> released(directory, flags);
      case TODAY -> Launcher.command(List.of(), flags);
    };
  }

  /** Runs the JAR directly, because the launcher would first spend time building a class cache. */
  private static List<String> released(Path directory, List<String> flags) {
    Path dist = checkout().resolve("shim/target/dist");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + dist.resolve("jvm.options"),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory,
                "-jar",
                dist.resolve("rowan.jar").toString()));
    command.addAll(flags);
    return command;
  }

  private static Path checkout() {
    String named = System.getProperty("rowan.released");
    if (named != null) {
      return Path.of(named);
    }
    Exec.output(Path.of("released", "build").toAbsolutePath().toString());
    return Path.of("target", "released").toAbsolutePath();
  }
}
