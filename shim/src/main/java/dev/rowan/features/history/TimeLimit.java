package dev.rowan.features.history;

import com.google.common.base.Stopwatch;
import java.time.Duration;

/** The deadline after which a search returns the results that it has found so far. */
record TimeLimit(Stopwatch stopwatch, Duration limit) {
  static TimeLimit of(Duration time) {
    return new TimeLimit(Stopwatch.createStarted(), time);
  }

  boolean over() {
    return stopwatch.elapsed().compareTo(limit) > 0;
  }
}
