package dev.rowan.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StepSizeTest {
  private final StepSize size = new StepSize(1_000);

  private int rowsAfter(int removed, int millis) {
    size.recordStep(removed, Duration.ofMillis(millis));
    return size.rows();
  }

  @Test
  void stepSizeGrowsUntilTargetDurationIsReached() {
    assertThat(size.rows()).isEqualTo(50);
    assertThat(rowsAfter(50, 2)).isEqualTo(250);
    assertThat(rowsAfter(250, 10)).isEqualTo(250);
    assertThat(rowsAfter(250, 1)).isEqualTo(1_000);
  }

  /** Without a minimum size, a slow disk would reduce each commit to one or two rows. */
  @Test
  void slowCommitsDoNotShrinkStepsBelowMinimum() {
    assertThat(rowsAfter(50, 1)).isEqualTo(500);
    for (int i = 0; i < 20; i++) {
      assertThat(rowsAfter(size.rows(), 30)).isGreaterThanOrEqualTo(50);
    }
  }

  @Test
  void largeValuesReduceRowsPerStepBelowUsualMinimum() {
    assertThat(rowsAfter(50, 1)).isEqualTo(500);

    assertThat(rowsAfter(50, 5_000)).isEqualTo(5);
  }

  /** A step without rows only drops keys from the index, and takes almost no time. */
  @Test
  void stepWithoutRowsDoesNotChangeStepSize() {
    assertThat(rowsAfter(50, 20)).isEqualTo(100);

    size.recordStep(0, Duration.ZERO);

    assertThat(size.rows()).isEqualTo(100);
    assertThat(rowsAfter(100, 20)).isEqualTo(200);
  }

  @Test
  void repeatedFailuresReduceStepSizeToOneRow() {
    for (int i = 0; i < 3; i++) {
      size.failed();
    }

    assertThat(size.rows()).isEqualTo(1);
    assertThat(rowsAfter(1, 5)).isEqualTo(50);
  }
}
