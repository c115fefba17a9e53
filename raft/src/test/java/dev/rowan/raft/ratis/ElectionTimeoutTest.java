package dev.rowan.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ElectionTimeoutTest {
  private final List<Long> millis = new ArrayList<>();
  private final ElectionTimeout timeout =
      new ElectionTimeout(Duration.ofSeconds(1), max -> millis.add(max.toMillis()));

  @Test
  void timelyVoteLeavesTimeoutUnchanged() {
    assertThat(timeout.allowFor(Duration.ofMillis(900))).isFalse();
    timeout.leaderKnown();

    assertThat(millis).isEmpty();
  }

  @Test
  void timeoutIsExtendedByLateVotesAndResetOnceLeaderIsKnown() {
    assertThat(timeout.allowFor(Duration.ofSeconds(2))).isTrue();
    assertThat(timeout.allowFor(Duration.ofSeconds(5))).isTrue();
    timeout.leaderKnown();

    assertThat(millis).containsExactly(6000L, 12_000L, 1500L);
  }
}
