package dev.rowan.store.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StallWatchdogTest {
  private static final int LIMIT_SECONDS = 7;

  private long nanos;
  private long rounds;
  private long cpuNanos;
  private boolean commandsWait = true;
  private final StallWatchdog watch =
      new StallWatchdog(
          () -> nanos,
          Duration.ofSeconds(LIMIT_SECONDS),
          () -> rounds,
          () -> commandsWait,
          () -> cpuNanos);

  private void pass(int seconds, Runnable eachSecond) {
    for (int i = 0; i < seconds; i++) {
      nanos += StallWatchdog.PERIOD.toNanos();
      eachSecond.run();
      watch.check();
    }
  }

  @Test
  void stallIsReportedAfterTimeoutAndClearedOnProgress() {
    pass(LIMIT_SECONDS - 1, () -> {});
    assertThat(watch.isStalled()).isFalse();

    pass(1, () -> {});
    assertThat(watch.isStalled()).isTrue();

    rounds++;
    assertThat(watch.isStalled()).isFalse();
  }

  @Test
  void idleSequencerIsNotStalled() {
    commandsWait = false;

    pass(2 * LIMIT_SECONDS, () -> {});

    assertThat(watch.isStalled()).isFalse();
  }

  @Test
  void longComputationIsNotReportedAsStall() {
    pass(2 * LIMIT_SECONDS, () -> cpuNanos += Duration.ofMillis(200).toNanos());

    assertThat(watch.isStalled()).isFalse();
  }
}
