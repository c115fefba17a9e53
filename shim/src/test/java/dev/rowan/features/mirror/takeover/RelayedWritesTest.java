package dev.rowan.features.mirror.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.store.host.Clock;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RelayedWritesTest {
  private final RelayedWrites relayed = new RelayedWrites(Clock.SYSTEM);

  @Test
  void relayedRevisionsInRangeAreReturnedAsBitSet() {
    LongStream.of(9, 4, 5, 12, 13).forEach(relayed::add);

    assertThat(relayed.between(5, 12).stream()).containsExactly(0, 4, 7);
  }

  @Test
  void oldRevisionsAreDiscardedAndRecentOnesRetained() {
    long large = 5_000_000_000L;
    LongStream.of(7, large, large - 1, large + 8_000_000, large + 9_000_000, 8)
        .forEach(relayed::add);

    assertThat(relayed.between(1, 100).isEmpty()).isTrue();
    assertThat(relayed.between(large + 8_000_000, large + 9_000_000).stream())
        .containsExactly(0, 1_000_000);
  }
}
