package dev.rowan.store.host;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import org.junit.jupiter.api.Test;

/** Uses the budget of a heap of 256 MiB. */
class ResponseMemoryTest {
  private final Cache<String, String> cache =
      Caffeine.newBuilder()
          .maximumWeight(32 << 20)
          .weigher((_, _) -> 1000)
          .executor(Runnable::run)
          .build();
  private final ResponseMemory memory =
      new ResponseMemory(
          new MemoryBudget(64 << 20, 0, 128 << 20, 0, 142 << 20),
          cache.policy().eviction().orElseThrow());

  @Test
  void cacheIsEmptyOnlyWhileResponsesNeedItsMemory() {
    memory.shareWithIndex(() -> 122 << 20);
    cache.put("key", "value");

    var _ = memory.add(68 << 20);
    assertThat(cache.asMap()).hasSize(1);
    var _ = memory.add(1);
    assertThat(cache.asMap()).isEmpty();

    var _ = memory.add(-1);
    cache.put("key", "value");
    assertThat(cache.asMap()).hasSize(1);
  }

  @Test
  void onlyLargeResponseEmptiesTheCacheIfNoHeapIsLeft() {
    memory.shareWithIndex(() -> 200 << 20);
    cache.put("key", "value");

    var _ = memory.add(2 << 20);
    assertThat(cache.asMap()).hasSize(1);
    var _ = memory.add(1);
    assertThat(cache.asMap()).isEmpty();
  }

  @Test
  void oversizedResponseKeepsTheCacheIfTheIndexIsSmall() {
    cache.put("key", "value");

    var _ = memory.add(memory.bytesMax() + 1);

    assertThat(cache.asMap()).hasSize(1);
  }

  @Test
  void refusedReservationTakesNoMemoryAndKeepsTheCache() {
    memory.shareWithIndex(() -> 122 << 20);
    cache.put("key", "value");
    assertThat(memory.tryAdd(60 << 20)).isTrue();

    assertThat(memory.tryAdd((40 << 20) + 1)).isFalse();

    assertThat(cache.asMap()).hasSize(1);
    assertThat(memory.tryAdd(40 << 20)).isTrue();
    assertThat(cache.asMap()).isEmpty();
  }

  @Test
  void unreadJsonLowersTheTotalButNotTheSizeLimit() {
    memory.shareWithIndex(() -> 122 << 20);
    memory.shareWithGateway(memory::jsonBytesMax);

    assertThat(memory.totalBytesMax()).isEqualTo(32 << 20);
    assertThat(memory.bytesMax()).isEqualTo(100 << 20);
  }
}
