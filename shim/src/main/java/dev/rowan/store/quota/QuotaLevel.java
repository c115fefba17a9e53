package dev.rowan.store.quota;

/**
 * The thresholds at which the fair policy takes action, as fractions of the quota in ascending
 * order.
 */
enum QuotaLevel {
  /**
   * Below this level, the {@link Baseline} is removed. The gap between this level and the next
   * absorbs measurement errors.
   */
  RELAXED(0.68),

  /** At this level, the size of each key owner is recorded as a baseline for measuring growth. */
  BASELINE(0.7),

  /**
   * Below this level, each compaction records a new baseline, so that a gradual shift in usage is
   * not mistaken for a flood.
   */
  BASELINE_STAYS(0.75),

  /**
   * At this level, writes to key prefixes that have grown too much are refused, and revisions older
   * than five minutes are compacted.
   */
  NEAR(0.8),

  /**
   * At this level, all but the most recent revisions are compacted. A flood of writes to a single
   * key prefix is stopped earlier, at 82% to 85% of the quota.
   */
  URGENT(0.875),

  /**
   * At this level, writes to several resources can be refused if together they have grown too much.
   * Updates that are needed to delete objects wait if a compaction can free space, which leaves the
   * remaining space for other writes.
   */
  CROWDED(0.9),

  /**
   * At this level, a key owner that has filled the store must finish some pending deletions before
   * it deletes more objects with finalizers. The gap to the next level lets enough old revisions
   * accumulate to trigger a compaction.
   */
  OFFENDER_GROWTH_ENDS(0.93),

  /** At this level, ordinary writes are refused. */
  WRITES_END(0.95),

  /**
   * At this level, new etcd leases and the updates that are needed to delete objects are refused.
   */
  CLEANUP_ENDS(0.98),

  /** At this level, even writes to Kubernetes Lease objects are refused. */
  FULL(1);

  private final double share;

  QuotaLevel(double share) {
    this.share = share;
  }

  /**
   * Returns this level in bytes. A negative quota means no limit, in which case no level is ever
   * reached.
   */
  long of(long quotaBytes) {
    return quotaBytes < 0 ? Long.MAX_VALUE : (long) (share * quotaBytes);
  }
}
