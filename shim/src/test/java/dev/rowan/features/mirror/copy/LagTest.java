package dev.rowan.features.mirror.copy;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LagTest {
  private long copied = 10;
  private Duration now = Duration.ZERO;
  private final Lag lag = new Lag(() -> copied, () -> now.toNanos());

  private void answerAt(int second, long revision) {
    now = Duration.ofSeconds(second);
    lag.pollSent();
    lag.responseReceived(revision);
  }

  @Test
  void mirrorAtLastPolledRevisionHasNoLag() {
    answerAt(1, 10);
    now = Duration.ofSeconds(2);

    assertThat(lag.revisions()).isZero();
    assertThat(lag.time()).isZero();
  }

  @Test
  void lagAfterStartupIsUnknownUntilMirrorReachesPolledRevision() {
    Duration limit = Duration.ofSeconds(1);
    answerAt(1, 20);
    assertThat(lag.isWithin(limit)).isFalse();

    copied = 20;
    answerAt(2, 30);
    assertThat(lag.isWithin(limit)).isTrue();

    now = Duration.ofSeconds(4);
    assertThat(lag.isWithin(limit)).isFalse();
  }

  @Test
  void timeLagIsAgeOfOldestRevisionNotYetCopied() {
    answerAt(1, 20);
    answerAt(2, 30);
    answerAt(5, 40);
    assertThat(lag.time()).hasSeconds(4);

    copied = 25;

    assertThat(lag.revisions()).isEqualTo(15);
    assertThat(lag.time()).hasSeconds(3);
  }

  @Test
  void lagOfUnresponsiveSourceIsMeasuredFromFirstUnansweredPoll() {
    answerAt(1, 10);
    now = Duration.ofSeconds(2);
    lag.pollSent();
    now = Duration.ofSeconds(9);
    lag.pollSent();

    assertThat(lag.revisions()).isZero();
    assertThat(lag.time()).hasSeconds(7);
    assertThat(lag.describeLastResponse())
        .isEqualTo("The source last responded 8 s ago, at revision 10");
  }
}
