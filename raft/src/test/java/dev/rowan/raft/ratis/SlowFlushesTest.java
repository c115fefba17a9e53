package dev.rowan.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlowFlushesTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "three slow flushes,            3 3 3,       true,  true",
    "a quick one in between,        3 3 1 3 3,   true,  false",
    "one flush that stalls,         30,          true,  false",
    "disks that are all as slow,    3 3 3 3 3,   false, false"
  })
  void leaderStepsDownIfOnlyItsOwnDiskStaysSlow(
      String description, String seconds, boolean othersAhead, boolean stepsDown) {
    var flushes = new SlowFlushes(Duration.ofSeconds(1));
    long index = 0;
    long now = 0;
    boolean found = false;

    for (String duration : seconds.split(" ", -1)) {
      index++;
      for (int second = 0; second < Integer.parseInt(duration); second++) {
        found |= flushes.check(index, othersAhead, TimeUnit.SECONDS.toNanos(now++));
      }
    }

    assertThat(found).isEqualTo(stepsDown);
  }
}
