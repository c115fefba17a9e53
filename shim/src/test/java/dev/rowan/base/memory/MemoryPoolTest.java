package dev.rowan.base.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MemoryPoolTest {
  private static final long MIB = 1 << 20;

  private final MemoryPool pool = new MemoryPool(new PoolSize(200 * MIB, 64 * MIB, 64 * MIB));

  private static long usedOnHeap(MemoryPool pool) {
    return Arrays.stream(Account.values()).filter(Account::isOnHeap).mapToLong(pool::used).sum();
  }

  @ParameterizedTest
  @CsvSource({"128, 0", "128, 4", "192, 1", "256, 7", "384, 0", "512, 4", "8192, 0"})
  void accountsThatTakeAllTheyCanStayWithinThePool(long containerMib, int features) {
    MemoryPool sized = Pools.ofContainer(containerMib, features);
    sized.set(Account.INDEX, sized.indexBytesMax());

    for (Account account : Account.values()) {
      assertThat(sized.tryAdd(account, sized.free(account))).isTrue();
      assertThat(sized.used(account)).isGreaterThanOrEqualTo(sized.min(account));
    }

    assertThat(sized.indexBytesMax()).isGreaterThan(3 * MIB);
    assertThat(usedOnHeap(sized)).isEqualTo(sized.size().heapBytes());
  }

  @Test
  void accountKeepsItsMinimumWhileAnotherBorrowsTheRest() {
    assertThat(pool.tryAdd(Account.RESPONSES, pool.free(Account.RESPONSES))).isTrue();

    assertThat(pool.tryAdd(Account.QUEUES, pool.min(Account.QUEUES))).isTrue();
    assertThat(pool.tryAdd(Account.QUEUES, 1)).isFalse();
    assertThat(pool.max(Account.QUEUES)).isGreaterThan(64 * MIB);
  }

  @Test
  void minimumsHoldNextToAnIndexThatExceedsThePool() {
    pool.set(Account.INDEX, 300 * MIB);

    assertThat(pool.tryAdd(Account.BATCHES, pool.min(Account.BATCHES))).isTrue();
    assertThat(pool.responses().bytesMax()).isEqualTo(pool.min(Account.RESPONSES));
  }

  @Test
  void cacheYieldsToOtherAccountsAndGrowsAgain() {
    var limit = new AtomicLong();
    pool.limitCache(limit::set);
    assertThat(limit).hasValue(48 * MIB);

    try (Reservation batch = pool.reservation(Account.BATCHES)) {
      assertThat(batch.tryResize(pool.max(Account.BATCHES))).isTrue();
      assertThat(limit).hasValueBetween(1, pool.min(Account.CACHE));
    }

    assertThat(limit).hasValue(48 * MIB);
  }

  /** A key of 36 bytes takes 120, and is charged 140. */
  @ParameterizedTest
  @CsvSource({"256, 0", "256, 1", "384, 1", "512, 0", "512, 5", "1024, 7"})
  void keysThatTakeHalfOfTheHeapFit(long containerMib, int features) {
    long keys = (containerMib << 20) / 4 / 120;

    assertThat(Pools.ofContainer(containerMib, features).indexBytesMax()).isGreaterThan(keys * 140);
  }
}
