package dev.rowan.follow.copy;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * How far the copy is behind the source. Each question for the source's revision is a sample. The
 * lag in time is the age of the oldest sample that the copy hasn't reached, or that has no answer.
 * Safe for any thread.
 */
public final class Lag {
  /** Samples that are kept. With more, the lag is overstated until the copy has caught up. */
  private static final int SAMPLES_MAX = 4096;

  /** Shortest time between two samples. */
  private static final Duration RESOLUTION = Duration.ofMillis(100);

  private final LongSupplier copied;
  private final LongSupplier nanoTime;
  private final Deque<Sample> samples = new ArrayDeque<>();
  private long sourceRevision;
  private OptionalLong askedNanos = OptionalLong.empty();
  private OptionalLong answeredNanos = OptionalLong.empty();

  private record Sample(long nanos, long revision) {}

  /**
   * Makes a lag of nothing.
   *
   * @param copied supplies the copy's revision
   */
  public Lag(LongSupplier copied, LongSupplier nanoTime) {
    this.copied = copied;
    this.nanoTime = nanoTime;
  }

  /** A question is sent. After one without an answer, the earlier time still counts. */
  synchronized void asked() {
    if (askedNanos.isEmpty()) {
      askedNanos = OptionalLong.of(nanoTime.getAsLong());
    }
  }

  synchronized void answered(long revision) {
    long asked = askedNanos.orElseGet(nanoTime);
    askedNanos = OptionalLong.empty();
    answeredNanos = OptionalLong.of(nanoTime.getAsLong());
    sourceRevision = revision;
    dropReached();
    Sample last = samples.peekLast();
    if (last != null
        && (samples.size() == SAMPLES_MAX || asked - last.nanos < RESOLUTION.toNanos())) {
      asked = samples.removeLast().nanos;
    }
    samples.add(new Sample(asked, revision));
  }

  /** The store doesn't follow. */
  synchronized void clear() {
    samples.clear();
    sourceRevision = 0;
    askedNanos = OptionalLong.empty();
    answeredNanos = OptionalLong.empty();
  }

  private void dropReached() {
    long revision = copied.getAsLong();
    while (!samples.isEmpty() && samples.getFirst().revision <= revision) {
      samples.removeFirst();
    }
  }

  /** Revisions of the source's last answer that the copy lacks. */
  public synchronized long revisions() {
    return Math.max(0, sourceRevision - copied.getAsLong());
  }

  public synchronized Duration time() {
    dropReached();
    long now = nanoTime.getAsLong();
    return Duration.ofNanos(
        now - (samples.isEmpty() ? askedNanos.orElse(now) : samples.getFirst().nanos));
  }

  /** How long the oldest question has been without an answer. */
  synchronized Duration unanswered() {
    long now = nanoTime.getAsLong();
    return Duration.ofNanos(now - askedNanos.orElse(now));
  }

  /** Says what the source answered last. */
  public synchronized String lastAnswer() {
    return answeredNanos.isEmpty()
        ? "The source has not answered since this server started"
        : "The source last answered %d s ago, at revision %d"
            .formatted(
                Duration.ofNanos(nanoTime.getAsLong() - answeredNanos.getAsLong()).toSeconds(),
                sourceRevision);
  }
}
