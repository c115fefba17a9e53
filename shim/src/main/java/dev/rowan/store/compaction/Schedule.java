package dev.rowan.store.compaction;

import java.time.Duration;

/** Decides when to compact, and at which revision. Used by one thread at a time. */
sealed interface Schedule permits PeriodicSchedule, RevisionSchedule {
  /** No compaction is due. */
  long NONE = 0;

  /** Time between two steps. */
  Duration step();

  /**
   * Takes a step. A revision stays due until {@link #compacted} reports it.
   *
   * @param revision the newest revision
   * @param nanos the current time, of a clock that never goes back
   * @return the revision to compact at, or {@link #NONE}
   */
  long dueRevision(long revision, long nanos);

  /**
   * Reports that the store was compacted.
   *
   * @param revision as a step returned it
   * @param nanos the time of that step
   */
  void compacted(long revision, long nanos);
}
