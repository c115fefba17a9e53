package dev.rowan.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Runs the Go tests of the benchmark and its load generator. */
@Suite.Packages
final class BenchmarkProgramsIT {
  @Test
  void goTestsOfBenchmarkAndLoadGeneratorPass() throws IOException {
    // Use the same settings as the go/build script, so that the libraries it compiled can be
    // reused.
    ProcessBuilder command =
        new ProcessBuilder(
                "go",
                "test",
                "-trimpath",
                "-gcflags=all=-dwarf=0",
                "-vet=off",
                "./cmd/bench",
                "./cmd/load")
            .directory(Path.of("go").toFile())
            .redirectErrorStream(true);
    command.environment().put("CGO_ENABLED", "0");
    command.environment().put("GOTOOLCHAIN", "auto");
    Process process = command.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.onExit().join().exitValue()).as(output).isZero();
  }
}
