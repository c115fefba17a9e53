package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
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
  private static final List<Integer> MEMORY_MIB = List.of(128, 256, 512);

  /** A member refuses to start with 128 MiB, so it gets the smallest heap that it accepts. */
  private static final int MEMBER_MIB_MIN = 156;

  private static final List<String> BACKENDS = List.of("sqlite", "postgres", "mariadb", "quorum");
  private static final List<String> TEMPORARY =
      List.of(
          "queues",
          "batches",
          "events",
          "responses",
          "bodies",
          "documents",
          "requests",
          "network",
          "watchers");

  static LongStream seeds() {
    long first = Seed.get();
    return LongStream.range(first, first + Integer.getInteger("rowan.memory.histories", 12));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Timeout(600)
  void serverSurvivesRestartsAndReturnsItsMemory(long seed) {
    String backend = BACKENDS.get(Math.floorMod(seed, 4));
    int mib =
        Math.max(
            MEMORY_MIB.get(Math.floorMod(seed, 3)), backend.equals("quorum") ? MEMBER_MIB_MIN : 0);
    int heapMib = Rowan.heapMib(mib);
    String policy = Math.floorMod(seed + Math.floorDiv(seed, 4), 2) == 0 ? "alarm" : "fair";
    // With the smallest heap, the driver for MariaDB accepts no larger values.
    int valueBytesMax = mib == 128 && backend.equals("mariadb") ? 480_000 : 1_500_000;

    try (Server server = start(mib, backend, policy).awaitReady()) {
      try {
        new MixedLoad(server, new Random(seed), heapMib, valueBytesMax).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "%s MiB, %s, %s. Repeat with %s -Drowan.memory.histories=1. The log ends with:%n%s"
                .formatted(mib, backend, policy, Seed.option(seed), tail(server)),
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

  private static Server start(int mib, String backend, String policy) {
    // A slow machine must not look like a failed request.
    var flags = new ArrayList<>(List.of("--quota-policy=" + policy, "--election-timeout=10000"));
    if (backend.equals("quorum")) {
      int peer = Ports.free();
      flags.addAll(Members.flags("default", peer, "default=" + Members.url(peer)));
    }
    String endpoint =
        switch (backend) {
          case "postgres" -> PostgresServer.shared().newDatabase();
          case "mariadb" -> MariaDbServer.shared().newDatabase();
          default -> Rowan.newFile();
        };
    return Rowan.startingWithMemory(mib, endpoint, flags.toArray(String[]::new));
  }

  @Test
  void memberWithTooLittleMemoryRefusesToStart() {
    try (Server server = start(128, "quorum", "alarm")) {
      assertThat(server.process().awaitExit()).isEqualTo(1);
      assertThat(server.process().log()).contains("a quorum member needs more memory");
    }
  }
}
