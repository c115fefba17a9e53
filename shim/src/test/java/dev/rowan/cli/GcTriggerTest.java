package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class GcTriggerTest {
  private static final long MB = 1L << 20;

  private final AtomicLong used = new AtomicLong();
  private final AtomicInteger collections = new AtomicInteger();
  private final GcTrigger trigger = new GcTrigger(used::get, collections::incrementAndGet);

  private int collectionsAt(long megabytes) {
    used.set(megabytes * MB);
    trigger.check();
    return collections.get();
  }

  @Test
  void garbageIsCollectedWhenHeapGrowsByOneThird() {
    assertThat(collectionsAt(300)).isZero();
    assertThat(collectionsAt(400)).isZero();
    assertThat(collectionsAt(401)).isEqualTo(1);
    assertThat(collectionsAt(420)).as("while it is collected").isEqualTo(1);
    assertThat(collectionsAt(330)).isEqualTo(1);
    assertThat(collectionsAt(441)).isEqualTo(2);
  }

  @Test
  void smallHeapIsCollectedOnlyAfterMinimumGrowth() {
    assertThat(collectionsAt(10)).isZero();
    assertThat(collectionsAt(26)).isZero();
    assertThat(collectionsAt(27)).isEqualTo(1);
  }

  /**
   * Memory that survives a garbage collection is still in use, so it must not trigger another
   * collection.
   */
  @Test
  void heapThatStaysLargeIsNotCollectedAgain() {
    assertThat(collectionsAt(100)).isZero();
    assertThat(collectionsAt(500)).isEqualTo(1);
    assertThat(collectionsAt(500)).isEqualTo(1);
    assertThat(collectionsAt(660)).isEqualTo(1);
    assertThat(collectionsAt(667)).isEqualTo(2);
  }

  @Test
  void heapIsCheckedMoreOftenWhileUsageChanges() {
    used.set(10 * MB);
    Duration busy = trigger.check();

    assertThat(trigger.check()).isGreaterThan(busy);
  }
}
