package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs seeded scenarios of runaway clients against complete servers. {@link SimulatedFloods} lists
 * the invariants.
 *
 * <p>{@code -Drowan.flood.histories} sets the number of scenarios.
 */
@Suite.Ci
@Suite.Seeds
class FloodSimulationTest {
  private static final int SCENARIOS = Integer.getInteger("rowan.flood.histories", 8);

  /**
   * The number of scenarios that run concurrently. Each one spends most of its time waiting for
   * compactions.
   */
  private static final int PARALLEL = 8;

  @TempDir Path directory;

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void onlyRunawayClientIsRefusedAndStoreRecovers() {
    long first = Seed.get();
    Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(PARALLEL)) {
      LongStream.range(first, first + SCENARIOS)
          .forEach(seed -> threads.execute(() -> run(seed, failures)));
    }
    assertAll(
        failures.stream()
            .map(failure ->
                () -> {
                  throw failure;
                }));
  }

  private void run(long seed, Queue<AssertionError> failures) {
    String repeat = Seed.option(seed) + " -Drowan.flood.histories=1";
    try (var history = new SimulatedFloods(seed, directory.resolve("" + seed), "fair")) {
      try {
        history.run();
      } catch (RuntimeException | Error e) {
        failures.add(new AssertionError(repeat + ": " + history, e));
      }
    } catch (Exception e) {
      failures.add(new AssertionError(repeat, e));
    }
  }

  /** With this seed, the pods are as large as each of the resources that the cleanup rewrites. */
  @Test
  void cleanupOfManyResourcesDoesNotGetSmallNamespaceRefused() throws Exception {
    try (var history = new SimulatedFloods(544143399, directory, "fair")) {
      history.run();
    }
  }

  @Test
  void simulationDetectsThatAlarmPolicyStopsTheCluster() throws Exception {
    try (var history = new SimulatedFloods(0, directory, "alarm")) {
      assertThatThrownBy(history::run).hasMessageContaining("database space exceeded");
    }
  }
}
