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
 * Random sequences against a real etcd and the server that a subclass starts. {@code -Drowan.seed}
 * sets the seed of the first, and each name shows one; {@code -Drowan.sequences} and {@code
 * -Drowan.steps} set how many and how long.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class SequenceContract {
  private static final int STEPS = Integer.getInteger("rowan.steps", 200);

  private @Nullable Pair shared;
  private int compared;

  /** Starts the server under test, empty. */
  protected abstract Server startSubject();

  /** How many sequences run, unless {@code -Drowan.sequences} sets the number. */
  protected int usualSequences() {
    return 20;
  }

  private int sequences() {
    return Integer.getInteger("rowan.sequences", usualSequences());
  }

  @TestFactory
  Stream<DynamicTest> everyAnswerEqualsEtcds() {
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

  /** A pair that has differed is replaced: the next sequence must start with equal sides. */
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
