package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GoDurationTest {
  @ParameterizedTest
  @CsvSource({
    "0, PT0S",
    "5s, PT5S",
    "100ms, PT0.1S",
    "1h30m, PT1H30M",
    "1.5s, PT1.5S",
    ".5m, PT30S",
    "2us, PT0.000002S",
    "2µs, PT0.000002S",
    "-3s, PT-3S",
    "7d, PT168H",
    "1d12h, PT36H",
    "4w, PT672H",
    "7ns, PT0.000000007S"
  })
  void goDurationsAndDaysAndWeeksAreParsed(String text, Duration expected) {
    assertThat(GoDuration.parse(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "s", "5 s", "5S", "1h x", "1y", "-", "9999999h"})
  void invalidDurationsAreRejected(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> GoDuration.parse(text));
  }
}
