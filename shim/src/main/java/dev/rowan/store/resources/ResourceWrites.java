package dev.rowan.store.resources;

import com.google.protobuf.ByteString;
import dev.rowan.store.apply.Change;
import dev.rowan.store.model.ResourceName;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;

/**
 * Counts the writes to each resource and to its parts, such as namespaces. The sequencer thread
 * increments the counters, and the timer thread samples them to compute rates. Any thread may read
 * them.
 */
public final class ResourceWrites {
  /** The interval between samples. */
  public static final Duration PERIOD = Duration.ofSeconds(10);

  /** The number of samples per minute. */
  private static final int SAMPLES = 6;

  /**
   * The maximum number of namespaces, or similar parts of a resource, that are tracked. Each uses
   * about 200 bytes.
   */
  private static final int PARTS_MAX = 10_000;

  private final Map<ByteString, Count> parts = new ConcurrentHashMap<>();

  /** Whether parts may have become idle since they were last merged into their resources. */
  private volatile boolean sampled;

  /** The write counter for one part of a resource. */
  static final class Count {
    private final AtomicLong writes = new AtomicLong();
    private final long[] samples = new long[SAMPLES];
    private int next;

    /** Returns the total number of writes so far. */
    long writes() {
      return writes.get();
    }

    /** Returns the writes per second, averaged over the last minute. */
    synchronized double rate() {
      return (writes.get() - samples[next]) / (double) (SAMPLES * PERIOD.toSeconds());
    }

    /** Adds earlier writes, which don't affect the rate. */
    private synchronized void addPast(long past) {
      writes.addAndGet(past);
      Arrays.setAll(samples, i -> samples[i] + past);
    }

    private synchronized void sample() {
      samples[next] = writes.get();
      next = (next + 1) % SAMPLES;
    }
  }

  /** Counts the changes in a commit. */
  public void committed(List<Change> changes) {
    if (sampled && parts.size() >= PARTS_MAX) {
      sampled = false;
      mergeIdleParts();
    }
    for (Change change : changes) {
      AtomicLong writes = countOf(change.key()).writes;
      writes.lazySet(writes.get() + 1);
    }
  }

  /**
   * Makes room for new namespaces by adding the counts of idle ones to their resources, whose
   * totals must never decrease.
   */
  private synchronized void mergeIdleParts() {
    parts.forEach((part, count) -> {
      int resource = ResourceName.length(part);
      if (resource < part.size() && count.rate() == 0) {
        parts.remove(part);
        countOf(part.substring(0, resource)).addPast(count.writes());
      }
    });
  }

  private Count countOf(ByteString key) {
    ByteString part = ResourceName.countingPrefix(key, parts.keySet(), PARTS_MAX);
    Count count = parts.get(part);
    if (count == null) {
      // Copy the prefix, because a substring would keep the whole key in memory.
      count = parts.computeIfAbsent(ByteString.copyFrom(part.toByteArray()), _ -> new Count());
    }
    return count;
  }

  /** Samples the counters. Must be called once per {@link #PERIOD}. */
  public void sample() {
    parts.values().forEach(Count::sample);
    sampled = true;
  }

  synchronized void forEach(BiConsumer<ByteString, Count> visitor) {
    parts.forEach(visitor);
  }
}
