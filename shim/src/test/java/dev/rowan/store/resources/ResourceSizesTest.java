package dev.rowan.store.resources;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ResourceSizesTest {
  @Test
  void noRestTakesMoreThanAnHour() {
    long minute = Duration.ofMinutes(1).toNanos();

    assertThat(ResourceSizes.restNanos(true, minute)).isEqualTo(60 * minute);
    assertThat(ResourceSizes.restNanos(true, minute / 100)).isEqualTo(10 * minute);
    assertThat(ResourceSizes.restNanos(false, 1)).isEqualTo(minute / 4);
  }
}
