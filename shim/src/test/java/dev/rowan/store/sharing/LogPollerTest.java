package dev.rowan.store.sharing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class LogPollerTest {
  @Test
  void pollIntervalIsOneTwentiethOfTimeSinceLastAppend() {
    assertThat(pauseAfter(Duration.ofSeconds(3))).isEqualTo(Duration.ofMillis(150));
  }

  @Test
  void pollIntervalStaysWithinMinimumAndMaximum() {
    assertThat(pauseAfter(Duration.ZERO)).isEqualTo(Duration.ofMillis(10));
    assertThat(pauseAfter(Duration.ofDays(300))).isEqualTo(LogPoller.PAUSE_MAX);
  }

  private static Duration pauseAfter(Duration sinceFound) {
    return LogPoller.pause(sinceFound.toNanos());
  }
}
