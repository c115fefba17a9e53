package dev.rowan.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;

/** Builds the Go programs that the tests run. Thread-safe. */
public final class GoBinaries {
  private static final Path BUILD = Path.of("go", "build").toAbsolutePath();
  private static final Path BINARIES = Path.of("target", "go-bin").toAbsolutePath();
  private static final Set<GoProgram> BUILT = EnumSet.noneOf(GoProgram.class);

  private GoBinaries() {}

  /**
   * Returns the path of a program, after building it or waiting for a background build to finish.
   */
  public static synchronized Path path(GoProgram program) {
    if (!BUILT.contains(program)) {
      build(program);
      BUILT.add(program);
    }
    return BINARIES.resolve(program.file);
  }

  private static void build(GoProgram program) {
    try {
      Process process =
          new ProcessBuilder(BUILD.toString(), program.file).redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.onExit().join().exitValue() != 0) {
        throw new IllegalStateException("Go must build " + program.file + ":\n" + output);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
