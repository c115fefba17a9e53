package dev.rowan.store.compaction;

import java.time.Duration;

/** Decides when to compact, and at which revision. Used by one thread at a time. */
sealed interface Schedule permits PeriodicSchedule, RevisionSchedule {
  /** Indicates that no compaction is due. */
  long NONE = 0;

  /** Returns the interval between steps. */
  Duration step();

  /**
   * Advances the schedule by one step. A compaction remains due until it is reported through {@link
   * #compacted}.
   *
   * @param revision the current revision
   * @param nanos the current time, from a monotonic clock
   * @return the revision to compact at, or {@link #NONE}
   */
  long dueRevision(long revision, long nanos);

  /**
   * Records that the store was compacted.
   *
   * @param revision the revision that a step returned
   * @param nanos the time of that step
   */
  void compacted(long revision, long nanos);
}
