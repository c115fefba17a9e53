package dev.rowan.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the revision-based compaction schedule (CFG-3). */
class RevisionScheduleTest {
  private final RevisionSchedule schedule = new RevisionSchedule(100);

  @ParameterizedTest
  @CsvSource({"1,0", "100,0", "101,1", "5000,4900"})
  void dueRevisionIsCurrentRevisionMinusRetention(long newest, long due) {
    assertThat(schedule.dueRevision(newest, 0)).isEqualTo(due);
  }

  @Test
  void compactionRemainsDueUntilStoreIsCompacted() {
    assertThat(schedule.dueRevision(300, 0)).isEqualTo(200);
    assertThat(schedule.dueRevision(300, 1)).isEqualTo(200);

    schedule.compacted(200, 1);

    assertThat(schedule.dueRevision(300, 2)).isEqualTo(Schedule.NONE);
    assertThat(schedule.dueRevision(301, 3)).isEqualTo(201);
  }
}
