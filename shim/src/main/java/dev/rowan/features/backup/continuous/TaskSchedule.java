package dev.rowan.features.backup.continuous;

import java.time.Duration;

/** Tracks when a task should run next. The task is due immediately after creation. Thread-safe. */
final class TaskSchedule {

  private final Clocks clocks;
  private volatile long millis;

  TaskSchedule(Clocks clocks) {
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
