package dev.rowan.store.quota;

/** The shares of the quota at which the fair policy acts, in ascending order. */
enum Level {
  /** Below it, the baseline is removed. The gap to the next level absorbs errors of measurement. */
  RELAXED(0.68),

  /** The owners' sizes are recorded as the baseline. */
  BASELINE(0.7),

  /**
   * Below it, each compaction renews the baseline, so that a slow shift is not taken for a flood.
   */
  BASELINE_STAYS(0.75),

  /** Offenders are refused, and revisions older than five minutes are compacted. */
  NEAR(0.8),

  /** All but the newest revisions are compacted. A single flood stops before, at 82 to 85 %. */
  URGENT(0.875),

  /**
   * Many resources that grow together are refused. Cleanup waits if a compaction can make room, so
   * that it leaves the rest to other writes.
   */
  CROWDED(0.9),

  /**
   * An offender's objects with finalizers get no more deletion timestamps, until some of them are
   * gone. The distance to the next level exceeds the old revisions for which a compaction waits.
   */
  OFFENDER_GROWTH_ENDS(0.93),

  /** Ordinary writes are refused. */
  WRITES_END(0.95),

  /** Cleanup and new etcd leases are refused. */
  CLEANUP_ENDS(0.98),

  /** Kubernetes' leases are refused. */
  FULL(1);

  private final double share;

  Level(double share) {
    this.share = share;
  }

  /** The level in bytes. Without a quota, which is negative, no level is ever reached. */
  long of(long quotaBytes) {
    return quotaBytes < 0 ? Long.MAX_VALUE : (long) (share * quotaBytes);
  }
}
