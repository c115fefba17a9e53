package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how {@code rowan kine} finds its store. The command searches two databases, each with and
 * without libpq's connection settings, such as a service file.
 */
@Suite.Backup
final class StrayServiceIT {
  @Test
  void kineCommandFindsStoreDespiteUnreachableLibpqService(@TempDir Path directory)
      throws Exception {
    Path services = Files.writeString(directory.resolve("services"), "[s]\nhost=" + directory);
    try (PostgresServer postgres = PostgresServer.start()) {
      String endpoint = "postgres://postgres@:" + postgres.port();
      startupLog(endpoint);

      String log = startupLog(endpoint + "?service=s&servicefile=" + services);

      assertThat(log)
          .contains("the store is at postgres://localhost:" + postgres.port() + "/kubernetes");
    }
  }

  private static String startupLog(String endpoint) {
    int port = Ports.free();
    ServerProcess process =
        Rowan.command(
            List.of(
                "kine",
                "--endpoint=" + endpoint,
                "--listen-address=127.0.0.1:" + port,
                "--metrics-bind-address=0"));
    try (Server rowan =
        new Server("kine", process.awaitReady(), port, Server.newDirectory("kine"))) {
      return rowan.process().log();
    }
  }
}
