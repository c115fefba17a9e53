package dev.rowan.store.model;

import java.time.Duration;

/** How many old revisions auto-compaction keeps (CFG-3). */
public sealed interface Retention {
  /** Keeps all revisions. */
  record Everything() implements Retention {}

  /**
   * Keeps the revisions of a period.
   *
   * @param period at least a tenth of a second
   */
  record Period(Duration period) implements Retention {}

  /**
   * Keeps a number of the newest revisions.
   *
   * @param revisions above 0
   */
  record Revisions(long revisions) implements Retention {}
}
