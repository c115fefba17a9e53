package dev.rowan.store.compaction;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A schedule that retains revisions for a fixed period (CFG-3). Each step samples the current
 * revision. Once the oldest sample is one period old, the store is compacted at the sampled
 * revision.
 *
 * <p>For example, a period of 10 h has a step every 6 minutes. The first compaction is due after
 * 100 steps, at the revision sampled at startup. Further compactions follow every hour. A failed
 * compaction is retried at the next step. No compaction is due while the oldest sample equals the
 * last compacted revision.
 */
final class PeriodicSchedule implements Schedule {
  /** The maximum interval between compactions, as in etcd. */
  private static final Duration INTERVAL_MAX = Duration.ofHours(1);

  /** The number of steps between compactions, as in etcd. */
  private static final int STEPS = 10;

  private final Duration step;
  private final long intervalNanos;
  private final int samplesMax;
  private final Deque<Long> samples = new ArrayDeque<>();

  /**
   * The time from the last compaction to the next. Before the first compaction, this is the whole
   * period.
   */
  private long waitNanos;

  private long compactedNanos;
  private long compactedRevision;

  /**
   * Starts the first period.
   *
   * @param revision the current revision
   * @param nanos the current time
   */
  PeriodicSchedule(Duration period, long revision, long nanos) {
    Duration interval = period.compareTo(INTERVAL_MAX) < 0 ? period : INTERVAL_MAX;
    this.step = interval.dividedBy(STEPS);
    this.intervalNanos = interval.toNanos();
    this.samplesMax = Math.toIntExact(period.dividedBy(step)) + 1;
    this.waitNanos = period.toNanos();
    this.compactedNanos = nanos;
    samples.add(revision);
  }

  @Override
  public Duration step() {
    return step;
  }

  @Override
  public long dueRevision(long revision, long nanos) {
    long oldest = samples.getFirst();
    samples.addLast(revision);
    if (samples.size() > samplesMax) {
      samples.removeFirst();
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
