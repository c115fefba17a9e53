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
  void timelyVoteChangesNothing() {
    timeout.granted(Duration.ofMillis(900));
    timeout.leaderKnown();

    assertThat(millis).isEmpty();
  }

  @Test
  void lateVotesLengthenTheTimeoutUpToALimitUntilThereIsALeader() {
    timeout.granted(Duration.ofSeconds(2));
    timeout.granted(Duration.ofSeconds(5));
    timeout.leaderKnown();

    assertThat(millis).containsExactly(6000L, 12_000L, 1500L);
  }
}
