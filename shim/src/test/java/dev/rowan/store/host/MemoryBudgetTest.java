package dev.rowan.store.host;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryBudgetTest {
  /** All sizes are in MiB. The budgets are those of heaps of 256 MiB and 32 MiB. */
  @ParameterizedTest
  @CsvSource({
    "64, 128, 142, 94, 128",
    "64, 128, 142, 142, 80",
    "64, 128, 142, 250, 32",
    "2, 14, 8, 2, 14",
    "2, 14, 8, 8, 8"
  })
  void onlyLargeIndexLowersTheResponseLimit(
      long cache, long responses, long index, long indexUsed, long limit) {
    var budget = new MemoryBudget(cache << 20, 0, responses << 20, 0, index << 20);

    assertThat(budget.responseBytesThatFit(indexUsed << 20)).isEqualTo(limit << 20);
  }

  @Test
  void fullIndexLeavesRoomForTheLargestWatchEvent() {
    var budget = new MemoryBudget(2 << 20, 0, 8 << 20, 0, 8 << 20);

    assertThat(budget.responseBytesThatFit(8 << 20)).isEqualTo((6 << 20) + (4 << 10));
  }
}
