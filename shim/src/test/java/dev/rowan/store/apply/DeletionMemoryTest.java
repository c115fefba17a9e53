package dev.rowan.store.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.rowan.dialects.DeletionCost;
import dev.rowan.store.apply.ChangeLimit.Keys;
import dev.rowan.store.apply.ResponseRows.NoMemory;
import dev.rowan.store.host.MemoryBudget;
import dev.rowan.store.host.ResponseMemory;
import org.junit.jupiter.api.Test;

class DeletionMemoryTest {
  /** With keys of 100 bytes, a deletion needs 1,000 bytes for each, and a revocation 900. */
  private static final DeletionCost COST = new DeletionCost(800, 2, 1);

  private static final long FREE_BYTES = 90_000_000;

  private final ResponseMemory memory =
      new ResponseMemory(
          new MemoryBudget(64 << 20, 0, 128 << 20, 0, 142 << 20),
          Caffeine.newBuilder().maximumSize(1).build().policy().eviction().orElseThrow());
  private final DeletionMemory deletions = new DeletionMemory(COST, memory, FREE_BYTES);

  private static Keys keys(long count) {
    return new Keys(count, 100 * count);
  }

  @Test
  void deletionsOfOneBatchShareTheFreeMemoryUntilItIsClosed() {
    deletions.reserve(keys(60_000), false, 0);

    assertThatThrownBy(() -> deletions.reserve(keys(30_001), false, 0))
        .isInstanceOfSatisfying(NoMemory.class, e -> assertThat(e.temporary()).isFalse())
        .hasMessageContaining("room to delete 30000 keys");
    deletions.reserve(keys(30_000), false, 0);
    assertThat(memory.add(0)).isEqualTo(FREE_BYTES);

    deletions.close();
    assertThat(memory.add(0)).isZero();
  }

  @Test
  void previousValuesLeaveLessMemoryForTheDeletion() {
    assertThatThrownBy(() -> deletions.reserve(keys(90_000), false, 40_000_000))
        .hasMessageContaining("room to delete 50000 keys");
  }

  @Test
  void revocationHasItsOwnCost() {
    deletions.reserve(keys(100_000), true, 0);

    assertThat(deletions.bytes()).isEqualTo(FREE_BYTES);
  }

  @Test
  void deletionThatCompetesWithOtherResponsesIsRefusedTemporarily() {
    var _ = memory.add(1);

    assertThatThrownBy(() -> deletions.reserve(keys(90_000), false, 0))
        .isInstanceOfSatisfying(NoMemory.class, e -> assertThat(e.temporary()).isTrue());
    assertThat(memory.add(-1)).isZero();
  }

  @Test
  void expiryLeavesRoomForOtherResponsesAndForAMargin() {
    var _ = memory.add(1_000);

    assertThat(deletions.tryReserveExpiry(keys(76_500))).isFalse();
    assertThat(deletions.tryReserveExpiry(keys(76_499))).isTrue();
    assertThat(memory.add(0)).isEqualTo(76_500_000);

    deletions.close();
    assertThat(memory.add(0)).isEqualTo(1_000);
  }

  @Test
  void emptyDeletionIsAllowedAfterLargeOne() {
    deletions.reserve(keys(90_000), false, 0);

    deletions.reserve(keys(0), false, 1);

    assertThat(deletions.bytes()).isEqualTo(FREE_BYTES);
  }

  @Test
  void smallDeletionIsAllowedWithoutFreeMemory() {
    var exhausted = new DeletionMemory(COST, memory, -1);

    exhausted.reserve(keys(8_000), false, 0);

    assertThat(exhausted.bytes()).isEqualTo(8_000_000);
  }
}
