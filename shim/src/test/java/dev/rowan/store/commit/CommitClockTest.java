package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.Batch;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CommitClockTest {
  private long millis = 5_000;
  private long nanos;
  private final CommitClock clock = new CommitClock(() -> millis, () -> nanos);

  private long commitAfter(Duration time) {
    millis += time.toMillis();
    nanos += time.toNanos();
    long stamp = clock.next();
    clock.stored(stamp);
    return stamp;
  }

  @Test
  void batchTimeIsUnknownWhenHistoryIsDisabled() {
    assertThat(commitAfter(Duration.ofSeconds(9))).isEqualTo(Batch.UNKNOWN_TIME);
    assertThat(commitAfter(Duration.ofMillis(999))).isZero();
    assertThat(commitAfter(Duration.ofMillis(1))).isEqualTo(Batch.UNKNOWN_TIME);
  }

  @Test
  void onlyOneBatchPerSecondGetsTimestamp() {
    clock.switchOn();

    assertThat(commitAfter(Duration.ZERO)).isEqualTo(5_000);
    assertThat(commitAfter(Duration.ofMillis(999))).isZero();
    assertThat(commitAfter(Duration.ofMillis(1))).isEqualTo(6_000);
  }

  @Test
  void nextBatchGetsTimestampIfPreviousBatchFailed() {
    clock.switchOn();

    assertThat(clock.next()).isEqualTo(5_000);
    assertThat(clock.next()).isEqualTo(5_000);
  }
}
