package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LogException;
import dev.rowan.harness.Suite;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@Suite.Databases
final class MysqlLagTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final long STANDSTILL = MysqlLag.STALL_TIMEOUT.toNanos();
  private static final long LAG = MysqlLag.LAG_MAX.toNanos();

  private final MysqlLag lag = new MysqlLag();

  private void assertUnavailable(long read, long nanos) {
    assertThatThrownBy(() -> lag.check(90, read, nanos))
        .isInstanceOf(LogException.Unavailable.class);
  }

  private void assertAccepted(long read, long nanos) {
    assertThatCode(() -> lag.check(90, read, nanos)).doesNotThrowAnyException();
  }

  @Test
  void staleHeadIsAcceptedAfterTimeoutIfServerMakesNoProgress() {
    for (long nanos = 0; nanos < STANDSTILL; nanos += SECOND) {
      assertUnavailable(70, nanos);
    }
    assertAccepted(70, STANDSTILL);
  }

  @Test
  void timeoutRestartsAfterLongGapBetweenChecks() {
    assertUnavailable(70, 0);
    assertUnavailable(70, STANDSTILL);
  }

  @Test
  void longerTimeoutAppliesWhileServerIsCatchingUp() {
    for (long nanos = 0; nanos < LAG; nanos += SECOND) {
      assertUnavailable(nanos / (STANDSTILL - SECOND), nanos);
    }
    assertAccepted(80, LAG);
  }

  @Test
  void timeoutRestartsAfterServerCatchesUp() {
    assertUnavailable(70, 0);
    assertAccepted(90, STANDSTILL);
    assertUnavailable(70, 2 * STANDSTILL);
  }
}
