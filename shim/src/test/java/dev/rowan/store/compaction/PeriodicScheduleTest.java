package dev.rowan.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the periodic schedule (CFG-3). Each step increments the revision, so a revision number
 * shows when that revision was written.
 */
class PeriodicScheduleTest {
  private long revision = 1;
  private long nanos = -5;
  private final PeriodicSchedule schedule =
      new PeriodicSchedule(Duration.ofMinutes(10), revision, nanos);

  private List<Long> due(int steps) {
    List<Long> due = new ArrayList<>();
    for (int i = 0; i < steps; i++) {
      revision++;
      due.add(step());
    }
    return due;
  }

  private long step() {
    nanos += schedule.step().toNanos();
    return schedule.dueRevision(revision, nanos);
  }

  @ParameterizedTest
  @CsvSource({"PT24H,PT6M", "PT1H,PT6M", "PT10M,PT1M", "PT5S,PT0.5S"})
  void checkIntervalIsOneTenthOfPeriodButAtMostSixMinutes(Duration period, Duration step) {
    assertThat(new PeriodicSchedule(period, 1, 0).step()).isEqualTo(step);
  }

  @Test
  void initialRevisionIsDueForCompactionAfterOnePeriod() {
    assertThat(due(9)).containsOnly(Schedule.NONE);
    assertThat(due(1)).containsExactly(1L);
  }

  @Test
  void compactionRemainsDueUntilStoreIsCompacted() {
    assertThat(due(11)).endsWith(1L, 1L);

    schedule.compacted(1, nanos);

    assertThat(due(9)).containsOnly(Schedule.NONE);
    assertThat(due(1)).containsExactly(11L);
  }

  @Test
  void unchangedRevisionIsNotCompactedAgain() {
    assertThat(due(10)).endsWith(1L);
    schedule.compacted(1, nanos);
    assertThat(due(10)).endsWith(10L);
    schedule.compacted(21, nanos);

    for (int i = 0; i < 30; i++) {
      assertThat(step()).isNotEqualTo(21);
    }
  }
}
