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
  private static final long STANDSTILL = MysqlLag.STANDSTILL_MAX.toNanos();
  private static final long LAG = MysqlLag.LAG_MAX.toNanos();

  private final MysqlLag lag = new MysqlLag();

  private void assertAwaited(long read, long nanos) {
    assertThatThrownBy(() -> lag.check(90, read, nanos))
        .isInstanceOf(LogException.Unavailable.class);
  }

  private void assertHandedOn(long read, long nanos) {
    assertThatCode(() -> lag.check(90, read, nanos)).doesNotThrowAnyException();
  }

  @Test
  void staleHeadIsAcceptedAfterTimeoutIfServerMakesNoProgress() {
    for (long nanos = 0; nanos < STANDSTILL; nanos += SECOND) {
      assertAwaited(70, nanos);
    }
    assertHandedOn(70, STANDSTILL);
  }

  @Test
  void timeoutRestartsAfterLongGapBetweenChecks() {
    assertAwaited(70, 0);
    assertAwaited(70, STANDSTILL);
  }

  @Test
  void longerTimeoutAppliesWhileServerIsCatchingUp() {
    for (long nanos = 0; nanos < LAG; nanos += SECOND) {
      assertAwaited(nanos / (STANDSTILL - SECOND), nanos);
    }
    assertHandedOn(80, LAG);
  }

  @Test
  void timeoutRestartsAfterServerCatchesUp() {
    assertAwaited(70, 0);
    assertHandedOn(90, STANDSTILL);
    assertAwaited(70, 2 * STANDSTILL);
  }
}
