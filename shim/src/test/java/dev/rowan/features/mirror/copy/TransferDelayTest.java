package dev.rowan.features.mirror.copy;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TransferDelayTest {
  private static final Duration ATTEMPT = Duration.ofMillis(100);

  private long copied = 10;
  private long nanos;
  private final Lag lag = new Lag(() -> copied, () -> nanos);
  private final TransferDelay delay =
      new TransferDelay(lag, MirrorTiming.of(() -> nanos, Duration.ofSeconds(7)));

  @BeforeEach
  void fallBehind() {
    lag.responseReceived(11);
  }

  private void attempt(int times, Duration waited, boolean arrived) {
    for (int i = 0; i < times; i++) {
      nanos += ATTEMPT.toNanos();
      delay.add(waited, arrived);
    }
  }

  @Test
  void transferIsTooLongBeforeHalfOfTheRequestTimeout() {
    attempt(20, ATTEMPT, true);
    assertThat(delay.isTooLong()).isFalse();

    attempt(10, ATTEMPT, true);
    assertThat(delay.isTooLong()).isTrue();
  }

  @Test
  void shortGapsBetweenBurstsAreCounted() {
    for (int burst = 0; burst < 6; burst++) {
      attempt(4, ATTEMPT, false);
      attempt(1, ATTEMPT, true);
    }

    assertThat(delay.isTooLong()).isTrue();
  }

  @Test
  void silenceIsNotCountedEvenIfDataFollows() {
    attempt(300, ATTEMPT, false);
    attempt(1, ATTEMPT, true);

    assertThat(delay.isTooLong()).isFalse();
  }

  @Test
  void lagBehindSlowDatabaseIsNotCounted() {
    attempt(300, Duration.ZERO, true);

    assertThat(delay.isTooLong()).isFalse();
  }

  @Test
  void steadyFlowOfEventsIsNotCounted() {
    for (int i = 0; i < 300; i++) {
      lag.responseReceived(++copied + 1);
      attempt(1, ATTEMPT, true);
    }

    assertThat(delay.isTooLong()).isFalse();
  }

  @Test
  void separateTransfersAreNotAddedUp() {
    attempt(20, ATTEMPT, true);
    lag.responseReceived(++copied + 1);

    attempt(20, ATTEMPT, true);

    assertThat(delay.isTooLong()).isFalse();
  }
}
