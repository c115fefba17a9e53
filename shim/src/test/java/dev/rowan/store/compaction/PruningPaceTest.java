package dev.rowan.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PruningPaceTest {
  private static final Duration PAUSE_MIN = Duration.ofMillis(10);
  private static final int STEP_ROWS = 500;

  private long nanos;
  private long writtenRows;
  private boolean lacksSpace;
  private boolean awaited;
  private Duration step = Duration.ofMillis(10);
  private Duration sequencerWait = Duration.ZERO;
  private final PruningPace pace = new PruningPace(PAUSE_MIN, () -> lacksSpace, () -> nanos);

  /**
   * Simulates pruning concurrently with writes, and returns the last pause between pruning steps.
   */
  private Duration prune(long rows, int writesPerSecond) {
    Duration pause = Duration.ZERO;
    for (long left = rows; left > 0; left -= STEP_ROWS) {
      nanos += pause.plus(sequencerWait).plus(step).toNanos();
      long due = writesPerSecond * nanos / Duration.ofSeconds(1).toNanos();
      pace.written((int) (due - writtenRows));
      writtenRows = due;
      pause = pace.pauseAfter(STEP_ROWS, step, awaited);
    }
    return pause;
  }

  private Duration pauseAt(int writesPerSecond) {
    return prune(10 * STEP_ROWS, writesPerSecond);
  }

  @Test
  void storeWithoutWritersIsPrunedAtFullSpeed() {
    assertThat(pauseAt(0)).isEqualTo(PAUSE_MIN);
    assertThat(pace.hasWriters()).isFalse();
  }

  @Test
  void pruningRateIs25PercentAboveWriteRate() {
    sequencerWait = Duration.ofMillis(4);

    assertThat(pauseAt(4_000)).hasMillis(86);
    assertThat(pace.hasWriters()).isTrue();
  }

  @Test
  void pruningUsesFivePercentOfTimeAtLowWriteRate() {
    assertThat(pauseAt(100)).hasMillis(190);
  }

  @Test
  void highWriteRateReducesPauseToConfiguredMinimum() {
    assertThat(pauseAt(100_000)).isEqualTo(PAUSE_MIN);
  }

  @Test
  void pruningUses25PercentOfTimeWhileClientIsWaiting() {
    awaited = true;

    assertThat(pauseAt(100)).hasMillis(30);
  }

  @Test
  void storeNearItsQuotaIsPrunedAtFullSpeed() {
    lacksSpace = true;

    assertThat(pauseAt(100)).isEqualTo(PAUSE_MIN);
  }

  @Test
  void pauseAfterSlowStepIsCappedAtOneSecond() {
    step = Duration.ofSeconds(5);

    assertThat(pauseAt(5)).hasSeconds(1);
  }

  /** The rows written in one compaction interval are pruned before the next interval is over. */
  @ParameterizedTest
  @CsvSource({"3,0", "50,2", "1000,0", "4000,40", "15000,0", "15000,10"})
  void garbageNeverPilesUp(int writesPerSecond, int waitMillis) {
    Duration interval = Duration.ofMinutes(5);
    sequencerWait = Duration.ofMillis(waitMillis);

    prune(writesPerSecond * interval.toSeconds(), writesPerSecond);

    assertThat(Duration.ofNanos(nanos)).isLessThan(interval);
  }
}
