package dev.rowan.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class SteadyClockTest {
  private static final Duration YEARS = Duration.ofDays(3_650);

  private long millis = 5_000;
  private long nanos;
  private final SteadyClock clock = new SteadyClock(() -> millis, () -> nanos);

  private void pass(Duration time) {
    millis += time.toMillis();
    nanos += time.toNanos();
  }

  @Test
  void timeIsUnknownUntilTheClockHasRunForAWhile() {
    assertThat(clock.now()).isNull();
    pass(Duration.ofMinutes(9));
    assertThat(clock.now()).isNull();
    pass(Duration.ofMinutes(1));

    assertThat(clock.now()).isEqualTo(Instant.ofEpochMilli(605_000));
  }

  /** A suspended machine resumes with the wrong time, which is later corrected. */
  @Test
  void timeIsUnknownAfterEachClockJump() {
    pass(SteadyClock.STEADY_AFTER);
    assertThat(clock.now()).isNotNull();

    millis += YEARS.toMillis();
    assertThat(clock.now()).isNull();
    pass(Duration.ofMinutes(9));
    millis -= YEARS.toMillis();
    assertThat(clock.now()).isNull();
    pass(Duration.ofMinutes(9));
    assertThat(clock.now()).isNull();
    pass(Duration.ofMinutes(1));

    assertThat(clock.now()).isNotNull();
  }

  @Test
  void smallCorrectionsAreNotTreatedAsClockJumps() {
    pass(SteadyClock.STEADY_AFTER);
    for (int i = 0; i < 100; i++) {
      millis += 1_000;
      assertThat(clock.now()).isNotNull();
    }
  }
}
