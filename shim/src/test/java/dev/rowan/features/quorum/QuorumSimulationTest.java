package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Directories;
import dev.rowan.harness.Seed;
import dev.rowan.harness.SmallDisk;
import dev.rowan.harness.Suite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that random scenarios uphold the guarantees listed in {@link SimulatedQuorum}. */
@Suite.Ci
@Suite.Seeds
final class QuorumSimulationTest {

  private static final int SCENARIOS = Integer.getInteger("rowan.quorum.histories", 8) / 2;

  /** Several scenarios run concurrently because they spend most of their time waiting. */
  private static final int PARALLELISM = Integer.getInteger("rowan.quorum.parallel", 4);

  @TempDir Path directory;

  /** Half of the scenarios run on small disks that can fill up. Only root can mount such disks. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void randomScenariosViolateNoGuarantee(boolean fillsDisks) throws InterruptedException {
    // Initialize logging up front. Otherwise, while one thread initializes it, the other threads
    // would get a substitute logger.
    new Runbooks().close();
    if (fillsDisks) {
      SmallDisk.mount(1).close();
    }
    long first = Seed.get() + (fillsDisks ? SCENARIOS : 0);
    List<Future<Integer>> scenarios = new ArrayList<>();
    List<String> broken = new ArrayList<>();
    int runbooks = 0;
    try (ExecutorService threads = Executors.newFixedThreadPool(PARALLELISM)) {
      for (int i = 0; i < SCENARIOS; i++) {
        long seed = first + i;
        scenarios.add(threads.submit(() -> run(seed, fillsDisks)));
      }
      for (Future<Integer> history : scenarios) {
        try {
          runbooks += history.get();
        } catch (ExecutionException e) {
          System.out.println(e.getCause().getMessage());
          broken.add(e.getCause().getMessage());
        }
      }
    }

    System.out.printf(
        "%s histories, %s broke a promise, %s runbooks%n", SCENARIOS, broken.size(), runbooks);
    assertThat(broken).isEmpty();
  }

  private int run(long seed, boolean fillsDisks) throws Exception {
    Path own = directory.resolve("history-" + seed);
    int runbooks = SimulatedQuorum.run(seed, Files.createDirectory(own), fillsDisks);
    Directories.delete(own);
    return runbooks;
  }
}
