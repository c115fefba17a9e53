package dev.rowan.store.compaction;

import java.time.Duration;

/**
 * A schedule that retains a fixed number of recent revisions. It checks every five minutes whether
 * the store has more than that.
 */
final class RevisionSchedule implements Schedule {
  /** The same interval as in etcd. */
  private static final Duration STEP = Duration.ofMinutes(5);

  private final long kept;
  private long compactedRevision;

  RevisionSchedule(long kept) {
    this.kept = kept;
  }

  @Override
  public Duration step() {
    return STEP;
  }

  @Override
  public long dueRevision(long revision, long nanos) {
    long due = revision - kept;
    return due > 0 && due != compactedRevision ? due : NONE;
  }

  @Override
  public void compacted(long revision, long nanos) {
    compactedRevision = revision;
  }
}
