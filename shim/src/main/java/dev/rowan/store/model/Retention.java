package dev.rowan.store.model;

import java.time.Duration;

/** Specifies how many old revisions auto-compaction retains (CFG-3). */
public sealed interface Retention {
  /** Retains all revisions. */
  record Everything() implements Retention {}

  /**
   * Retains revisions for a period of time.
   *
   * @param period the retention period, which is at least a tenth of a second
   */
  record Period(Duration period) implements Retention {}

  /**
   * Retains a fixed number of the most recent revisions.
   *
   * @param revisions the number of revisions, which is positive
   */
  record Revisions(long revisions) implements Retention {}
}
