package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Launcher;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that Maven can run in a clone while a server is running from the same clone. */
@Suite.Packages
final class RebuildIT {
  @Test
  void serverKeepsRunningWhileMavenPackagesItAgain(@TempDir Path clone) throws IOException {
    Path script = Launcher.unbuilt(clone);
    assertThat(Exec.output(script.toString(), "--help")).contains("rowan: building");
    // Holding the launcher's lock keeps it from training a class cache in the background.
    Path lock = Files.createDirectory(clone.resolve(".mvn/building"));
    Files.writeString(lock.resolve("pid"), Long.toString(ProcessHandle.current().pid()));

    try (Server server = Launcher.start(script);
        Client client = server.client()) {
      Files.writeString(clone.resolve("shim/src/main/resources/added"), "This changes the jar.");
      var maven = new ProcessBuilder("./mvnw", "-q", "-B", "-Dmaven.test.skip=true", "package");

      var _ = Exec.output(maven.directory(clone.toFile()));

      assertThat(client.kv().put(Requests.put("a", "1").build()).getHeader().getRevision())
          .isEqualTo(2);
      assertThat(server.process().terminate()).isZero();
    }
  }
}
