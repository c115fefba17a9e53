package dev.rowan.store.compaction;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Keeps a number of the newest revisions. Checks every five minutes whether there are more. A full
 * store keeps none, because it gets no further revisions that would displace them.
 */
final class RevisionSchedule implements Schedule {
  /** etcd's. */
  private static final Duration STEP = Duration.ofMinutes(5);

  private final long kept;
  private final BooleanSupplier full;
  private long compactedRevision;

  RevisionSchedule(long kept, BooleanSupplier full) {
    this.full = full;
    this.kept = kept;
  }

  @Override
  public Duration step() {
    return STEP;
  }

  @Override
  public long dueRevision(long revision, long nanos) {
    long due = full.getAsBoolean() ? revision : revision - kept;
    return due > 0 && due != compactedRevision ? due : NONE;
  }

  @Override
  public void compacted(long revision, long nanos) {
    compactedRevision = revision;
  }
}
