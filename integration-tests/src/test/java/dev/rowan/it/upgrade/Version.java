package dev.rowan.it.upgrade;

import dev.rowan.harness.Exec;
import dev.rowan.it.Launcher;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The version that a member runs. */
enum Version {
  /** Commit 5028e516. {@code -Drowan.released} names a built checkout, which saves the build. */
  RELEASED,
  TODAY;

  /** Returns the command that starts a server, which may put temporary files in the directory. */
  List<String> command(Path folder, List<String> flags) {
    return switch (this) {
      case RELEASED -> released(folder, flags);
      case TODAY -> Launcher.command(List.of(), flags);
    };
  }

  /** Without the launcher, which would train a class cache first. */
  private static List<String> released(Path folder, List<String> flags) {
    Path dist = checkout().resolve("shim/target/dist");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + dist.resolve("jvm.options"),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + folder,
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
