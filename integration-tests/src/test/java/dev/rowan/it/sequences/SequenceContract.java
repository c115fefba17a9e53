package dev.rowan.it.sequences;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Seed;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Pair;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * Runs random request sequences against a real etcd server and against the server that a subclass
 * starts. {@code -Drowan.seed} sets the seed of the first sequence, and each test's name shows its
 * seed. {@code -Drowan.sequences} and {@code -Drowan.steps} set the number of sequences and their
 * length.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class SequenceContract {
  private static final int STEPS = Integer.getInteger("rowan.steps", 200);

  private @Nullable Pair shared;
  private int compared;

  /** Starts the server under test with an empty store. */
  protected abstract Server startSubject();

  /** Returns the number of sequences to run if {@code -Drowan.sequences} is not set. */
  protected int defaultSequenceCount() {
    return 20;
  }

  private int sequences() {
    return Integer.getInteger("rowan.sequences", defaultSequenceCount());
  }

  @TestFactory
  Stream<DynamicTest> everyResponseMatchesEtcd() {
    long first = Seed.get();
    return IntStream.range(0, sequences())
        .mapToObj(i -> first + i)
        .map(seed -> DynamicTest.dynamicTest(Seed.option(seed), () -> run(seed)));
  }

  @AfterAll
  void stop() {
    if (shared != null) {
      shared.close();
      shared = null;
    }
    assertThat(compared).as("sequences that etcd survived").isGreaterThan(sequences() / 2);
  }

  /**
   * Runs one sequence. If the two servers diverge, they are replaced, because the next sequence
   * must start from identical stores.
   */
  private void run(long seed) {
    Pair pair = shared == null ? Pair.start(Etcd::start, this::startSubject) : shared;
    shared = null;
    try (Sequence sequence = new Sequence(seed, pair)) {
      String difference = sequence.difference(STEPS).orElse("");
      Assumptions.assumeFalse(pair.etcdFailed(), "etcd ended itself: nothing to compare with");
      compared++;
      assertThat(difference).as(Seed.option(seed)).isEmpty();
      pair.align();
      shared = pair;
    } finally {
      if (shared == null) {
        pair.close();
      }
    }
  }
}
