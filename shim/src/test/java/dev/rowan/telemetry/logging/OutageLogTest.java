package dev.rowan.telemetry.logging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.LogException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class OutageLogTest {
  private long now = 7;
  private final OutageLog outage = new OutageLog("reads", () -> now);
  private final LogException gone = new LogException.Unavailable("gone", new IOException());

  @Test
  void outageIsLoggedImmediatelyAndThenPeriodically() {
    assertThat(outage.failed(gone)).isTrue();
    now += OutageLog.INTERVAL.toNanos() - 1;
    assertThat(outage.failed(gone)).isFalse();
    now += 1;
    assertThat(outage.failed(gone)).isTrue();
  }

  @Test
  void recoveryIsLoggedOnceAndNextOutageIsLoggedImmediately() {
    assertThat(outage.succeeded()).isFalse();
    outage.failed(gone);
    assertThat(outage.succeeded()).isTrue();
    assertThat(outage.succeeded()).isFalse();
    assertThat(outage.failed(gone)).isTrue();
  }

  @Test
  void fullDiskIsLoggedOnlyAtIntervalsEvenIfWritesSucceedInBetween() {
    var full = new LogException.Full("full", new IOException());
    assertThat(outage.failed(full)).isTrue();
    assertThat(outage.succeeded()).isTrue();

    assertThat(outage.failed(full)).isFalse();
    assertThat(outage.succeeded()).isFalse();
    now += OutageLog.INTERVAL.toNanos();
    assertThat(outage.failed(full)).isTrue();
  }
}
