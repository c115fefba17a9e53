package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RowLimitTest {
  private final RowLimit limit = new RowLimit(4_000_000);

  private int afterFullResult(long rowBytes) {
    limit.received(limit.rows(), limit.rows() * rowBytes);
    return limit.rows();
  }

  @Test
  void limitGrowsToItsMaximumWhileRowsAreSmall() {
    assertThat(afterFullResult(100)).isEqualTo(256);
    assertThat(afterFullResult(100)).isEqualTo(1_024);
    assertThat(afterFullResult(100)).isEqualTo(4_096);
    assertThat(afterFullResult(0)).isEqualTo(4_096);
  }

  @Test
  void limitFallsAfterOversizedResultAndRecovers() {
    assertThat(afterFullResult(1_000_000)).isEqualTo(6);
    assertThat(afterFullResult(5_000_000)).isEqualTo(2);
    assertThat(afterFullResult(100)).isEqualTo(64);
  }

  @Test
  void shortResultDoesNotLowerLimit() {
    int grown = afterFullResult(100);

    limit.received(0, 0);
    limit.received(1, 1_500_000);

    assertThat(limit.rows()).isEqualTo(grown);
  }
}
