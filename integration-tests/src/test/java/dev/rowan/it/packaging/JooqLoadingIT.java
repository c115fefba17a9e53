package dev.rowan.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Launcher;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DefragmentRequest;
import dev.rowan.proto.etcdserverpb.SnapshotRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Tests that jOOQ isn't loaded unless history retention is enabled. Without retention, the server
 * runs only SQL that was generated at build time.
 */
@Suite.Databases
final class JooqLoadingIT {
  @Test
  void sqliteServerLoadsJooqOnlyWithHistoryRetention() throws IOException {
    assertThat(loadedClasses(Rowan.newFile())).doesNotContain("org.jooq.");
    assertThat(loadedClasses(Rowan.newFile(), "--history-retention=1h")).contains("org.jooq.");
  }

  @Test
  void postgresServerDoesNotLoadJooq() throws IOException {
    assertThat(loadedClasses(PostgresServer.shared().newDatabase())).doesNotContain("org.jooq.");
  }

  @Test
  void mariaDbServerDoesNotLoadJooq() throws IOException {
    assertThat(loadedClasses(MariaDbServer.shared().newDatabase())).doesNotContain("org.jooq.");
  }

  @Test
  void backupToDirectoryDoesNotLoadJooqAwsOrTink() throws IOException {
    String url = "--backup-url=file://" + Server.newDirectory("archive");

    assertThat(loadedClasses(Rowan.newFile(), url)).isEmpty();
  }

  /**
   * Runs a server through startup, writes, maintenance and shutdown. Returns the classes that it
   * loaded from optional libraries.
   */
  private static String loadedClasses(String endpoint, String... flags) throws IOException {
    Path directory = Server.newDirectory("jooq");
    Path classes = directory.resolve("classes");
    int port = Ports.free();
    List<String> arguments =
        new ArrayList<>(
            List.of("--endpoint=" + endpoint, "--listen-client-urls=http://127.0.0.1:" + port));
    arguments.addAll(List.of(flags));
    List<String> jvm =
        List.of(
            "-XX:TieredStopAtLevel=1", "-Xlog:class+load:file=" + classes + ":none:filecount=0");
    try (ServerProcess server =
            ServerProcess.start(Launcher.command(jvm, arguments), directory.resolve("log"))
                .awaitReady();
        Client client = Client.connect(port)) {
      client.kv().put(Requests.put("a", "1").build());
      long revision = client.kv().put(Requests.put("a", "2").build()).getHeader().getRevision();
      client
          .kv()
          .compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
      client.maintenance().defragment(DefragmentRequest.getDefaultInstance());
      client.maintenance().snapshot(SnapshotRequest.getDefaultInstance()).forEachRemaining(_ -> {});
      await()
          .until(() ->
              Scrape.of(port).series().entrySet().stream()
                  .anyMatch(each ->
                      each.getKey().startsWith("rowan_resource_keys") && each.getValue() > 0));
      assertThat(server.terminate()).isZero();
    }
    return Files.readString(classes)
        .lines()
        .filter(line -> line.matches("(org.jooq|software.amazon|com.google.crypto.tink)\\..*"))
        .collect(Collectors.joining("\n"));
  }
}
