package dev.rowan.store.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.MetaRow;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ExpiryBackoffTest {
  private static final long NO_LIMIT = Long.MAX_VALUE;

  private long nanos;
  private final ExpiryBackoff backoff = new ExpiryBackoff(() -> nanos);

  private static Batch deleting(int rows) {
    var deletion = new MetaRow("lease", ByteString.EMPTY, null);
    return new Batch(1, 1, 1, 1, 0, List.of(), Collections.nCopies(rows, deletion));
  }

  private void failBetweenProbes(int times, int deletions) {
    for (int i = 0; i < times; i++) {
      backoff.failed(deleting(deletions));
      assertThat(backoff.needsProbe()).isTrue();
      backoff.appended(deleting(0));
      assertThat(backoff.needsProbe()).isFalse();
    }
  }

  @Test
  void thirdFailureHalvesTheExpiry() {
    failBetweenProbes(2, 40_000);
    assertThat(backoff.keysMax()).isEqualTo(NO_LIMIT);

    failBetweenProbes(1, 40_000);
    assertThat(backoff.keysMax()).isEqualTo(20_000);
  }

  @Test
  void limitFollowsTheSmallestFailure() {
    failBetweenProbes(3, 40_000);

    failBetweenProbes(1, 20_000);
    failBetweenProbes(1, 80_000);

    assertThat(backoff.keysMax()).isEqualTo(10_000);
  }

  @Test
  void longOutageSetsNoLimit() {
    for (int i = 0; i < 10; i++) {
      backoff.failed(deleting(40_000));
      backoff.failed(deleting(0));
    }

    backoff.appended(deleting(0));

    assertThat(backoff.keysMax()).isEqualTo(NO_LIMIT);
  }

  @Test
  void failureOfSmallBatchIsIgnored() {
    backoff.failed(deleting(2_000));

    assertThat(backoff.needsProbe()).isFalse();
  }

  @Test
  void successfulRetryIsNotCountedAsFailure() {
    failBetweenProbes(2, 40_000);

    backoff.failed(deleting(10_000));
    backoff.appended(deleting(10_000));

    assertThat(backoff.keysMax()).isEqualTo(NO_LIMIT);
  }

  @Test
  void limitIsLiftedOnlyBySuccessOfTheSizeThatFailed() {
    failBetweenProbes(3, 40_000);

    backoff.appended(deleting(39_999));
    assertThat(backoff.keysMax()).isEqualTo(20_000);

    backoff.appended(deleting(40_000));
    assertThat(backoff.keysMax()).isEqualTo(NO_LIMIT);
  }

  @Test
  void failuresAreForgottenAfterTenMinutes() {
    failBetweenProbes(3, 40_000);

    nanos += Duration.ofMinutes(10).toNanos();
    assertThat(backoff.keysMax()).isEqualTo(NO_LIMIT);

    failBetweenProbes(2, 40_000);
    assertThat(backoff.keysMax()).isEqualTo(NO_LIMIT);
  }
}
