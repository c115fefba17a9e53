package dev.rowan.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PaceTest {
  private static final Duration PAUSE_MIN = Duration.ofMillis(10);
  private static final Duration STEP = Duration.ofMillis(10);
  private static final int STEP_ROWS = 500;

  private long nanos;
  private boolean lacksSpace;
  private final Pace pace = new Pace(PAUSE_MIN, () -> lacksSpace, () -> nanos);

  private Duration pauseAfterASecondWith(int writtenRows, boolean awaited) {
    nanos += Duration.ofSeconds(1).toNanos();
    pace.written(writtenRows);
    return pace.pauseAfter(STEP_ROWS, STEP, awaited);
  }

  @Test
  void storeWithoutWritersIsPrunedAtFullSpeed() {
    assertThat(pauseAfterASecondWith(0, false)).isEqualTo(PAUSE_MIN);
    assertThat(pace.hasWriters()).isFalse();
  }

  @Test
  void pruningIsAQuarterFasterThanTheWriters() {
    assertThat(pauseAfterASecondWith(4_000, false)).hasMillis(90);
    assertThat(pace.hasWriters()).isTrue();
  }

  @Test
  void fewWritesLeavePruningATwentiethOfTheTime() {
    assertThat(pauseAfterASecondWith(1, false)).hasMillis(190);
  }

  @Test
  void manyWritesLeaveTheConfiguredPause() {
    assertThat(pauseAfterASecondWith(100_000, false)).isEqualTo(PAUSE_MIN);
  }

  @Test
  void clientThatWaitsGetsAQuarterOfTheTime() {
    assertThat(pauseAfterASecondWith(1, true)).hasMillis(30);
  }

  @Test
  void storeNearItsQuotaGetsAQuarterOfTheTime() {
    lacksSpace = true;

    assertThat(pauseAfterASecondWith(1, false)).hasMillis(30);
  }

  /** The rows of one interval between compactions are gone before the next one ends. */
  @ParameterizedTest
  @ValueSource(ints = {3, 50, 1_000, 4_000, 15_000})
  void garbageNeverPilesUp(int rowsPerSecond) {
    Duration interval = Duration.ofMinutes(5);
    long written = 0;
    Duration pause = Duration.ZERO;

    for (long left = rowsPerSecond * interval.toSeconds(); left > 0; left -= STEP_ROWS) {
      nanos += pause.plus(STEP).toNanos();
      long due = rowsPerSecond * nanos / Duration.ofSeconds(1).toNanos();
      pace.written((int) (due - written));
      written = due;
      pause = pace.pauseAfter(STEP_ROWS, STEP, false);
    }

    assertThat(Duration.ofNanos(nanos)).isLessThan(interval);
  }
}
