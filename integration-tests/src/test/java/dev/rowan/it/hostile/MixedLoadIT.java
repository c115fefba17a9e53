package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Seed;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Launcher;
import dev.rowan.it.Members;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a {@link MixedLoad} against a whole server, which must neither run out of memory nor leak
 * any. Any 24 consecutive seeds cover each heap, backend and quota policy in every combination.
 *
 * <p>{@code -Drowan.memory.histories} sets the number of histories.
 */
@Suite.Limits
final class MixedLoadIT {
  private static final List<Integer> HEAPS_MIB = List.of(32, 96, 256);

  /** The manual asks for 256 MiB of memory for a member, whose Raft log the pool doesn't cover. */
  private static final List<Integer> MEMBER_HEAPS_MIB = List.of(128, 96, 256);

  private static final List<String> BACKENDS = List.of("sqlite", "postgres", "mariadb", "quorum");
  private static final List<String> TEMPORARY =
      List.of(
          "queues", "batches", "events", "responses", "bodies", "documents", "network", "watchers");

  static LongStream seeds() {
    long first = Seed.get();
    return LongStream.range(first, first + Integer.getInteger("rowan.memory.histories", 12));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Timeout(600)
  void serverSurvivesRestartsAndReturnsItsMemory(long seed) {
    String backend = BACKENDS.get(Math.floorMod(seed, 4));
    int heapMib =
        (backend.equals("quorum") ? MEMBER_HEAPS_MIB : HEAPS_MIB).get(Math.floorMod(seed, 3));
    String policy = Math.floorMod(seed + Math.floorDiv(seed, 4), 2) == 0 ? "alarm" : "fair";
    // With the smallest heap, the driver for MariaDB accepts no larger values.
    int valueBytesMax = heapMib == 32 && backend.equals("mariadb") ? 480_000 : 1_500_000;

    try (Server server = start(heapMib, backend, policy)) {
      try {
        new MixedLoad(server, new Random(seed), heapMib, valueBytesMax).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "%s MiB, %s, %s. Repeat with %s -Drowan.memory.histories=1. The log ends with:%n%s"
                .formatted(heapMib, backend, policy, Seed.option(seed), tail(server)),
            e);
      }

      await()
          .untilAsserted(() -> {
            Scrape metrics = Scrape.of(server.port());
            for (String account : TEMPORARY) {
              assertThat(metrics.value("rowan_memory_bytes{account=\"" + account + "\"}"))
                  .as(account)
                  .isZero();
            }
          });
      assertThat(server.process().log()).doesNotContain("OutOfMemoryError", "cut the connection");
    }
  }

  private static String tail(Server server) {
    String log = server.process().log();
    return log.substring(Math.max(0, log.length() - 1_000));
  }

  private static Server start(int heapMib, String backend, String policy) {
    Path directory = Server.newDirectory("mixed");
    int port = Ports.free();
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--listen-client-urls=" + Members.url(port),
                "--quota-policy=" + policy,
                // A slow machine must not look like a failed request.
                "--election-timeout=10000"));
    String peer = Members.url(Ports.free());
    flags.addAll(
        switch (backend) {
          case "postgres" ->
              List.of(
                  "--state-dir=" + directory,
                  "--endpoint=" + PostgresServer.shared().newDatabase());
          case "mariadb" ->
              List.of(
                  "--state-dir=" + directory, "--endpoint=" + MariaDbServer.shared().newDatabase());
          case "quorum" ->
              List.of(
                  "--data-dir=" + directory.resolve("data"),
                  "--initial-cluster=default=" + peer,
                  "--listen-peer-urls=" + peer,
                  "--initial-advertise-peer-urls=" + peer);
          default -> List.of("--data-dir=" + directory.resolve("data"));
        });
    List<String> command =
        new ArrayList<>(
            List.of(
                "env", "ROWAN_PROFILE=" + (heapMib == 32 || heapMib == 128 ? "small" : "default")));
    command.addAll(Launcher.command(List.of("-Xmx" + heapMib + "m"), flags));
    return new Server(
        "mixed",
        ServerProcess.start(command, directory.resolve("log")).awaitReady(),
        port,
        directory);
  }
}
