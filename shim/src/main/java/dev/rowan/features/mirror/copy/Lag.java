package dev.rowan.features.mirror.copy;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Tracks how far the mirror lags behind the source. Each poll of the source's revision is a sample.
 * A sample is outstanding until the source has responded and the mirror has reached the returned
 * revision. The time lag is the age of the oldest outstanding sample. Thread-safe.
 */
public final class Lag {
  /**
   * The maximum number of samples. Beyond this limit, the lag is overstated until the mirror has
   * caught up.
   */
  private static final int SAMPLES_MAX = 4096;

  /** The minimum interval between samples. */
  private static final Duration RESOLUTION = Duration.ofMillis(100);

  private final LongSupplier copied;
  private final LongSupplier nanoTime;
  private final Deque<Sample> samples = new ArrayDeque<>();
  private long sourceRevision;
  private boolean hasReachedSample;
  private OptionalLong pollSentNanos = OptionalLong.empty();
  private OptionalLong lastResponseNanos = OptionalLong.empty();

  private record Sample(long nanos, long revision) {}

  /**
   * Creates a tracker with zero lag.
   *
   * @param copied supplies the mirror's current revision
   */
  public Lag(LongSupplier copied, LongSupplier nanoTime) {
    this.copied = copied;
    this.nanoTime = nanoTime;
  }

  /**
   * Records that a poll was sent. If an earlier poll got no response, the lag is still measured
   * from that earlier poll.
   */
  synchronized void pollSent() {
    if (pollSentNanos.isEmpty()) {
      pollSentNanos = OptionalLong.of(nanoTime.getAsLong());
    }
  }

  synchronized void responseReceived(long revision) {
    long sentNanos = pollSentNanos.orElseGet(nanoTime);
    pollSentNanos = OptionalLong.empty();
    lastResponseNanos = OptionalLong.of(nanoTime.getAsLong());
    sourceRevision = revision;
    dropReached();
    Sample last = samples.peekLast();
    if (last != null
        && (samples.size() == SAMPLES_MAX || sentNanos - last.nanos < RESOLUTION.toNanos())) {
      sentNanos = samples.removeLast().nanos;
    }
    samples.add(new Sample(sentNanos, revision));
  }

  /** Resets the lag when the store isn't following a source. */
  synchronized void clear() {
    samples.clear();
    sourceRevision = 0;
    hasReachedSample = false;
    pollSentNanos = OptionalLong.empty();
    lastResponseNanos = OptionalLong.empty();
  }

  private void dropReached() {
    long revision = copied.getAsLong();
    while (!samples.isEmpty() && samples.getFirst().revision <= revision) {
      samples.removeFirst();
      hasReachedSample = true;
    }
  }

  /**
   * Returns the number of revisions that the mirror is missing, as of the source's last response.
   */
  public synchronized long revisions() {
    return Math.max(0, sourceRevision - copied.getAsLong());
  }

  public synchronized Duration time() {
    dropReached();
    long now = nanoTime.getAsLong();
    return Duration.ofNanos(
        now - (samples.isEmpty() ? pollSentNanos.orElse(now) : samples.getFirst().nanos));
  }

  /**
   * Returns whether the lag is known to be within a limit. A short {@link #time} alone doesn't
   * prove that, because the lag from before this process started is unknown.
   */
  synchronized boolean isWithin(Duration limit) {
    return time().compareTo(limit) <= 0 && hasReachedSample;
  }

  /** Returns how long the oldest outstanding poll has been waiting for a response. */
  synchronized Duration oldestPollAge() {
    long now = nanoTime.getAsLong();
    return Duration.ofNanos(now - pollSentNanos.orElse(now));
  }

  /** Describes the source's last response, for display to the operator. */
  public synchronized String describeLastResponse() {
    return lastResponseNanos.isEmpty()
        ? "The source has not responded since this server started"
        : "The source last responded %s s ago, at revision %s"
            .formatted(
                Duration.ofNanos(nanoTime.getAsLong() - lastResponseNanos.getAsLong()).toSeconds(),
                sourceRevision);
  }
}
