package dev.rowan.features.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.net.grpc.TestCall;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that a slow client can't occupy its snapshot file indefinitely. */
final class SnapshotCallTest {
  private static final long FILE_BYTES = 256L << 20;

  private long now = Long.MAX_VALUE - 5;
  private final SnapshotCall call = new SnapshotCall(new TestCall<>(), () -> now);

  @Test
  void clientDeadlineIsFiveMinutesPlusOneSecondPer256KiB() throws InterruptedException {
    call.setDeadlineFor(FILE_BYTES);
    Duration time = Duration.ofSeconds(300 + 1024);

    assertThat(call.awaitReady()).isTrue();
    now += time.toNanos() - 1;
    assertThat(call.awaitReady()).as("just in time").isTrue();
    now += 1;
    assertThat(call.awaitReady()).as("too late, though it is ready").isFalse();
  }
}
