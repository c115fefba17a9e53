package dev.rowan.store.compaction;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Keeps the revisions of a period (CFG-3). Each step notes the newest revision. Once the period has
 * passed, the oldest note is one period old, and the store is compacted there.
 *
 * <p>Example: with a period of 10 h there is a step every 6 minutes. The first compaction is due
 * after 100 steps, at the revision noted at the start, and then one each hour. A compaction that
 * fails is due again at the next step. If the revision hasn't changed, none is due until the oldest
 * note is a newer revision.
 */
final class PeriodicSchedule implements Schedule {
  /** Longest time between two compactions, as in etcd. */
  private static final Duration INTERVAL_MAX = Duration.ofHours(1);

  /** Steps between two compactions, as in etcd. */
  private static final int STEPS = 10;

  private final Duration step;
  private final long intervalNanos;
  private final int notesMax;
  private final Deque<Long> notes = new ArrayDeque<>();

  /** Time from the last compaction to the next one. Before the first, the whole period. */
  private long waitNanos;

  private long compactedNanos;
  private long compactedRevision;

  /**
   * Starts the first period.
   *
   * @param revision the newest revision
   * @param nanos the current time
   */
  PeriodicSchedule(Duration period, long revision, long nanos) {
    Duration interval = period.compareTo(INTERVAL_MAX) < 0 ? period : INTERVAL_MAX;
    this.step = interval.dividedBy(STEPS);
    this.intervalNanos = interval.toNanos();
    this.notesMax = Math.toIntExact(period.dividedBy(step)) + 1;
    this.waitNanos = period.toNanos();
    this.compactedNanos = nanos;
    notes.add(revision);
  }

  @Override
  public Duration step() {
    return step;
  }

  @Override
  public long dueRevision(long revision, long nanos) {
    long oldest = notes.getFirst();
    notes.addLast(revision);
    if (notes.size() > notesMax) {
      notes.removeFirst();
    }
    if (nanos - compactedNanos < waitNanos || oldest == compactedRevision) {
      return NONE;
    }
    waitNanos = intervalNanos;
    return oldest;
  }

  @Override
  public void compacted(long revision, long nanos) {
    compactedRevision = revision;
    compactedNanos = nanos;
  }
}
