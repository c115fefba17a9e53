package dev.rowan.dialects;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Contract tests for the timestamps of revisions. */
public interface HistoryTimesContract extends LogFixture {
  Instant NOON = Instant.parse("2025-06-01T12:00:00Z");

  @Test
  default void revisionsMapToTimestampsAndBack() throws LogException {
    log().append(batches().next(batches().put("a", "2")));
    History history = log().keepHistory(List.of());
    log().append(batches().at(NOON, batches().put("a", "3"), batches().put("a", "4")));
    log().append(batches().next(batches().put("a", "5")));
    Instant later = NOON.plusSeconds(60);
    log().append(batches().at(later, batches().put("a", "6")));
    log().append(batches().at(NOON, batches().delete("a"))); // The clock has gone backwards.
    long noon = NOON.toEpochMilli();

    assertThat(history.times(new long[] {7, 2, 3, 5}))
        .containsExactly(noon + 60_000, 0, noon, noon);
    assertThat(history.times(new long[1000])).hasSize(1000).containsOnly(0);
    assertThat(history.revisionAt(NOON.minusMillis(1))).isZero();
    assertThat(history.revisionAt(NOON)).isEqualTo(5);
    assertThat(history.revisionAt(later.minusMillis(1))).isEqualTo(5);
    assertThat(history.revisionAt(later.plus(Duration.ofDays(1)))).isEqualTo(7);

    assertThat(history.expire(6, 10)).isEqualTo(1);
    assertThat(history.expire(6, 10)).isZero();
    assertThat(history.times(new long[] {5, 6})).containsExactly(0, noon + 60_000);
  }

  /**
   * Expiring timestamps must also advance the start of the history. If only excluded keys were
   * written, there are no rows whose expiry would advance it.
   */
  @Test
  default void historyStartsAtOldestRemainingTimestamp() throws LogException {
    History history = log().keepHistory(List.of());
    for (int i = 0; i < 4; i++) {
      log().append(batches().at(NOON.plusSeconds(i), batches().put("a", "")));
    }

    while (history.expire(4, 1) > 0) {}

    assertThat(history.state().completeFrom()).isEqualTo(4);
    assertThat(history.times(new long[] {3, 4}))
        .containsExactly(0, NOON.plusSeconds(2).toEpochMilli());
  }

  /** Simulates a period in which the store was served without history retention. */
  @Test
  default void revisionsWrittenWithoutRetentionHaveUnknownTimestamps() throws LogException {
    log().keepHistory(List.of());
    log().append(batches().at(NOON, batches().put("a", "2")));
    reopen();
    assertThat(log().head()).isEqualTo(batches().head());
    log().append(batches().atUnknownTime(batches().put("a", "3")));
    log().append(batches().atUnknownTime(batches().put("a", "4")));
    reopen();
    assertThat(log().head()).isEqualTo(batches().head());

    History history = log().keepHistory(List.of());
    Instant later = NOON.plus(Duration.ofDays(3));
    log().append(batches().at(later, batches().put("a", "5")));

    assertThat(history.times(new long[] {2, 3, 4, 5}))
        .containsExactly(NOON.toEpochMilli(), 0, 0, later.toEpochMilli());
    assertThat(history.revisionAt(NOON.minusMillis(1))).isZero();
    assertThat(history.revisionAt(NOON)).isEqualTo(2);
    // Revisions 3 and 4 may also be earlier than this time, but their timestamps are unknown.
    assertThat(history.revisionAt(later.minusMillis(1))).isEqualTo(2);
    assertThat(history.revisionAt(later)).isEqualTo(5);
  }

  @Test
  default void expiryMarksFutureTimestampsAsUnknown() throws LogException {
    History history = log().keepHistory(List.of());
    log().append(batches().at(NOON, batches().put("a", "2")));
    Instant wrong = Instant.now().plus(Duration.ofDays(3_650));
    log().append(batches().at(wrong, batches().put("a", "3")));
    log().append(batches().at(NOON.plusSeconds(9), batches().put("a", "4")));
    assertThat(history.times(new long[] {4})).containsExactly(wrong.toEpochMilli());

    assertThat(history.expire(0, 10)).isZero();
    log().append(batches().at(NOON.plusSeconds(60), batches().put("a", "5")));

    long noon = NOON.toEpochMilli();
    assertThat(history.times(new long[] {2, 3, 4, 5})).containsExactly(noon, 0, 0, noon + 60_000);
    assertThat(history.revisionAt(NOON.plusSeconds(60))).isEqualTo(5);
  }

  @Test
  default void timestampsFromJustBeforeRestartArePreserved() throws LogException {
    log().keepHistory(List.of());
    log().append(batches().at(NOON, batches().put("a", "2")));
    log().append(batches().next(batches().put("a", "3")));
    reopen();
    assertThat(log().head()).isEqualTo(batches().head());

    History history = log().keepHistory(List.of());
    long noon = NOON.toEpochMilli();
    assertThat(history.times(new long[] {2, 3})).containsExactly(noon, noon);
    log().append(batches().at(NOON.plusSeconds(60), batches().put("a", "4")));

    assertThat(history.times(new long[] {2, 3, 4})).containsExactly(noon, noon, noon + 60_000);
    assertThat(history.revisionAt(NOON)).isEqualTo(3);
  }

  @Test
  default void timestampIsIgnoredForEmptyBatchOrDisabledHistory() throws LogException {
    log().append(batches().at(NOON, batches().put("a", "2")));
    log().append(batches().atUnknownTime(batches().put("a", "3")));
    History history = log().keepHistory(List.of());
    log().append(batches().at(NOON));
    log().append(batches().atUnknownTime(batches().put("a", "4")));

    assertThat(history.times(new long[] {2, 3, 4})).containsExactly(0, 0, 0);
    assertThat(log().head()).isEqualTo(batches().head());
  }
}
