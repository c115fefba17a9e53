package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.server.SimulatedFailovers.Fault;
import dev.rowan.server.config.UsageException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs seeded scenarios of failovers, restores, crashes and former primaries that come back online,
 * using complete servers over a simulated database. {@link SimulatedFailovers} lists the
 * invariants.
 *
 * <p>{@code -Drowan.failover.histories} sets the number of scenarios.
 */
@Suite.Ci
@Suite.Seeds
class FailoverSimulationTest {
  private static final int SCENARIOS = Integer.getInteger("rowan.failover.histories", 40);

  /** The number of scenarios that run concurrently. Each one spends most of its time waiting. */
  private static final int PARALLEL = 4;

  /** With at least this many scenarios, every kind of event must occur at least once. */
  private static final int FULL_COVERAGE_SCENARIOS = 200;

  @TempDir Path directory;

  private final Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();
  private final Set<String> seen = ConcurrentHashMap.newKeySet();

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void noRevisionIsReusedAndSurvivingInstancesLoseNoWrite() {
    long first = Seed.get();
    try (ExecutorService threads = Executors.newFixedThreadPool(PARALLEL)) {
      LongStream.range(first, first + SCENARIOS).forEach(seed -> threads.execute(() -> run(seed)));
    }
    if (!failures.isEmpty()) {
      throw failures.element();
    }
    System.out.println(SCENARIOS + " histories: " + new TreeSet<>(seen));
    if (SCENARIOS >= FULL_COVERAGE_SCENARIOS) {
      assertThat(seen)
          .containsAll(Stream.of(Fault.values()).map(Fault::name).toList())
          .contains("loss", "replay without a skip", "switchover", "former primary rejected");
    }
  }

  private void run(long seed) {
    if (!failures.isEmpty()) {
      return;
    }
    String repeat = Seed.option(seed) + " -Drowan.failover.histories=1";
    try (var history = new SimulatedFailovers(seed, directory.resolve("" + seed), seen, true)) {
      try {
        history.run();
      } catch (RuntimeException | Error e) {
        failures.add(new AssertionError(repeat + ": " + history, e));
      }
    } catch (UsageException | RuntimeException e) {
      failures.add(new AssertionError(repeat, e));
    }
  }

  /**
   * With recovery disabled, a server exits when the database loses committed writes, and its
   * supervisor restarts it.
   */
  @Test
  void simulationDetectsReusedRevisionsWhenRecoveryIsDisabled() throws Exception {
    try (var history = new SimulatedFailovers(1, directory, seen, false)) {
      assertThatThrownBy(history::loseWriteAndContinue).hasMessageContaining("has two meanings");
    }
  }

  @Test
  void deletedKeyDoesNotReappearWhenPromotedStandbyMissedPruning() throws Exception {
    try (var history = new SimulatedFailovers(68606659, directory, seen, true)) {
      history.pruneDeletionAfterPromotion();
    }
  }
}
