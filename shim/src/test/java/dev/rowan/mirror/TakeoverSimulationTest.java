package dev.rowan.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.nio.file.Path;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs seeded simulations of writes, leases, compactions, dropped connections, switches, rollbacks
 * and the actions of a {@link SimulatedOperator}, with a fault or a crash at any step of a switch.
 * {@link TakeoverPromises} lists the invariants.
 *
 * <p>{@code -Drowan.takeover.histories} sets the number of runs.
 */
@Suite.Ci
@Suite.Seeds
class TakeoverSimulationTest {
  private static final int RUNS = Integer.getInteger("rowan.takeover.histories", 24);

  /** The number of concurrent runs. Each run spends most of its time waiting. */
  private static final int PARALLEL = 6;

  /** With at least this many runs, every kind of event is expected to occur. */
  private static final int FULL_COVERAGE_RUNS = 200;

  @TempDir Path directory;
  private final Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void atMostOneStoreIsWritableAndNoAcknowledgedWriteIsLost() {
    long first = Seed.get();
    Set<String> seen = ConcurrentHashMap.newKeySet();
    try (ExecutorService threads = Executors.newFixedThreadPool(PARALLEL)) {
      for (long seed = first; seed < first + RUNS; seed++) {
        long own = seed;
        threads.execute(() -> run(own, seen));
      }
    }
    if (!failures.isEmpty()) {
      throw failures.element();
    }
    System.out.println(RUNS + " histories: " + new TreeSet<>(seen));
    if (RUNS >= FULL_COVERAGE_RUNS) {
      assertThat(seen)
          .containsAll(Stream.of(Faults.Kind.values()).map(Faults.Kind::toString).toList())
          .contains("SWITCHING to OWN", "SWITCHING to FOLLOWING", "FROZEN to FOLLOWING")
          .contains("compaction", "direct compaction", "force")
          .contains("new copy", "replaced member", "many renewals", "mistaken force")
          .contains("disarmed fence", "lock holders");
    }
  }

  private void run(long seed, Set<String> seen) {
    if (!failures.isEmpty()) {
      return;
    }
    try (var simulation = new SimulatedTakeover(seed, directory.resolve("" + seed), seen)) {
      simulation.run();
    } catch (Exception | Error e) {
      failures.add(new AssertionError(Seed.option(seed) + " -Drowan.takeover.histories=1", e));
    }
  }
}
