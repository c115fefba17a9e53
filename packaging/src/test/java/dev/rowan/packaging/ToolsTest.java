package dev.rowan.packaging;

import dev.rowan.harness.Suite;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs the tests of the image's static binary, which is written in Go. */
@Suite.Packages
class ToolsTest {
  @Test
  void goTestSuitePasses() throws IOException, InterruptedException {
    Command.run(
        Path.of("tools"),
        Map.of("CGO_ENABLED", "0"),
        List.of("go", "test", "-trimpath", "-gcflags=all=-dwarf=0", "-vet=all", "."));
  }
}
