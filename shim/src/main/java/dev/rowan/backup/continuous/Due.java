package dev.rowan.backup.continuous;

import java.time.Duration;

/** The time of a task's next run. It is due at first. Any thread. */
final class Due {

  private final Clocks clocks;
  private volatile long millis;

  Due(Clocks clocks) {
    this.clocks = clocks;
    millis = clocks.millis();
  }

  boolean isDue() {
    return clocks.millis() >= millis;
  }

  void after(Duration pause) {
    millis = clocks.millis() + pause.toMillis();
  }
}
