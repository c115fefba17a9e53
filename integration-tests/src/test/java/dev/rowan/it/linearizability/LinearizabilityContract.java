package dev.rowan.it.linearizability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Seed;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs concurrent clients with random requests while injecting random faults, and checks the
 * recorded history. Each run starts with an empty store.
 *
 * <ul>
 *   <li>{@code -Drowan.linearizability.seconds} sets the total duration.
 *   <li>{@code -Drowan.seed} repeats the random choices, but not their timing.
 *   <li>{@code -Drowan.linearizability.compact=true} adds compactions.
 * </ul>
 */
abstract class LinearizabilityContract {
  /**
   * The small request size limit makes the server send fragmented responses to watchers that are
   * catching up.
   */
  static final String[] FLAGS = {
    "--max-request-bytes=65536", "--watch-progress-notify-interval=200ms"
  };

  /**
   * The maximum duration of a single run. The limit bounds memory use, because all recorded
   * operations stay in memory.
   */
  private static final int RUN_SECONDS_MAX = 90;

  static final String SECONDS_PROPERTY = "rowan.linearizability.seconds";

  private static final int FINDINGS_SHOWN_MAX = 20;

  /**
   * Returns how long the clients and faults run by default. Setup and the final checks take
   * additional time.
   */
  abstract int defaultSeconds();

  /** Returns whether a run must continue until every fault has occurred at least once. */
  boolean eachFault() {
    return false;
  }

  /** Starts the system under test with an empty store. */
  abstract Subject start();

  @TestFactory
  Stream<DynamicTest> historiesAreLinearizableAndWatchersMissNoEvents() {
    long seed = Seed.get();
    SplittableRandom random = new SplittableRandom(seed);
    int seconds = Integer.getInteger(SECONDS_PROPERTY, defaultSeconds());
    int runs = Math.ceilDiv(seconds, RUN_SECONDS_MAX);
    return IntStream.range(0, runs)
        .mapToObj(i ->
            DynamicTest.dynamicTest(
                "run " + i + " of " + Seed.option(seed),
                () -> run(seed, random.split(), Duration.ofSeconds(seconds).dividedBy(runs))));
  }

  private void run(long seed, SplittableRandom random, Duration time)
      throws InterruptedException, ExecutionException, IOException {
    boolean compacting = Boolean.getBoolean("rowan.linearizability.compact");
    try (Subject subject = start()) {
      RandomRun run = new RandomRun(subject, random, compacting);
      List<String> findings = run.run(time, eachFault());
      if (!findings.isEmpty()) {
        Path directory = Server.newDirectory("linearizability");
        Files.write(directory.resolve("findings"), findings);
        Files.write(
            directory.resolve("operations"),
            run.operations().stream().map(Operation::toString).toList());
        assertThat(findings.subList(0, Math.min(findings.size(), FINDINGS_SHOWN_MAX)))
            .as("%s, details in %s", Seed.option(seed), directory)
            .isEmpty();
      }
    }
  }
}
