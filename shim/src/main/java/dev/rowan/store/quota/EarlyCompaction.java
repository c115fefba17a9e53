package dev.rowan.store.quota;

import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.CommandQueue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts a store that is near its quota, without waiting for kube-apiserver or an operator to do
 * so. Cleaning up after a flood of writes needs space, because deleting an object that has a
 * finalizer rewrites the object. Without early compaction, those rewrites would exhaust the space
 * that is reserved for them above {@link QuotaLevel#WRITES_END}. The timer thread calls {@link
 * #step}.
 */
public final class EarlyCompaction {
  /**
   * How long revisions are retained at {@link QuotaLevel#NEAR}. This matches the minimum that
   * kube-apiserver retains.
   */
  private static final Duration RETENTION = Duration.ofMinutes(5);

  /** The minimum interval between two non-urgent compactions. */
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  /**
   * How long revisions are retained at {@link QuotaLevel#URGENT}, for the benefit of watchers that
   * lag slightly.
   */
  private static final Duration URGENT_RETENTION = Duration.ofSeconds(1);

  /**
   * The normal interval between steps. Near the quota, {@code NEAR_PERIOD} is used instead, because
   * writes may be waiting for a compaction.
   */
  private static final Duration PERIOD = Duration.ofSeconds(1);

  private static final Duration NEAR_PERIOD = Duration.ofMillis(100);

  private static final Logger log = LoggerFactory.getLogger(EarlyCompaction.class);

  private final FairQuota quota;
  private final KeyIndex index;
  private final CommandQueue sequencer;
  private final Consumer<Runnable> prune;
  private final Clock clock;

  /**
   * The time at which each revision was first seen, oldest first. At most one element is older than
   * {@code RETENTION}.
   */
  private final Deque<RevisionSample> seen = new ArrayDeque<>();

  private final AtomicLong count = new AtomicLong();
  private long compactedNanos;
  private long prunedTo = -1;

  /** Whether a compaction or its pruning is in progress. */
  private volatile boolean busy;

  private record RevisionSample(long revision, long nanos) {}

  /**
   * Creates the compactor.
   *
   * @param prune prunes all compacted rows immediately, and then runs the action passed to it
   */
  public EarlyCompaction(
      FairQuota quota,
      KeyIndex index,
      CommandQueue sequencer,
      Consumer<Runnable> prune,
      Clock clock) {
    this.quota = quota;
    this.index = index;
    this.sequencer = sequencer;
    this.prune = prune;
    this.clock = clock;
    this.compactedNanos = clock.nanoTime();
  }

  /**
   * Starts a compaction or the pruning that follows it, if either is due. Returns the delay before
   * the next step.
   *
   * @param leads whether this instance is responsible for compacting; every instance prunes
   *     regardless
   */
  public Duration step(boolean leads) {
    KeyIndexView view = index.view();
    recordRevision(view);
    boolean near = quota.hasReached(QuotaLevel.NEAR);
    // Approaching a prefix limit doesn't trigger a compaction. It does trigger pruning, because
    // compacted rows count towards the limit until this instance has pruned them.
    if (!busy && (near || quota.isNearALimit(view))) {
      makeRoom(view, near && leads);
    }
    return near ? NEAR_PERIOD : PERIOD;
  }

  private void makeRoom(KeyIndexView view, boolean mayCompact) {
    if (view.compactRevision() != prunedTo) {
      prunedTo = view.compactRevision();
      busy = true;
      boolean urgent = quota.hasReached(QuotaLevel.URGENT);
      prune.accept(() -> {
        if (urgent) {
          quota.prunedUrgently();
        }
        busy = false;
      });
    } else if (mayCompact && quota.canMakeRoom(QuotaLevel.NEAR, view)) {
      long revision = dueRevision(quota.canMakeRoom(QuotaLevel.URGENT, view));
      if (revision > view.compactRevision()) {
        compact(revision);
      }
    }
  }

  private void recordRevision(KeyIndexView view) {
    if (seen.isEmpty() || seen.getLast().revision != view.revision()) {
      seen.addLast(new RevisionSample(view.revision(), clock.nanoTime()));
    }
    RevisionSample oldest = seen.removeFirst();
    while (!seen.isEmpty() && isOlder(seen.getFirst().nanos, RETENTION)) {
      oldest = seen.removeFirst();
    }
    seen.addFirst(oldest);
  }

  /** Returns the revision to compact at, or -1 if no compaction is due. */
  private long dueRevision(boolean urgent) {
    if (urgent || isOlder(compactedNanos, INTERVAL)) {
      for (RevisionSample each : seen.reversed()) {
        if (isOlder(each.nanos, urgent ? URGENT_RETENTION : RETENTION)) {
          return each.revision;
        }
      }
    }
    return -1;
  }

  private boolean isOlder(long nanos, Duration age) {
    return clock.since(nanos).compareTo(age) >= 0;
  }

  private void compact(long revision) {
    busy = true;
    compactedNanos = clock.nanoTime();
    var _ =
        sequencer
            .submit(
                new Command.Compact(CompactionRequest.newBuilder().setRevision(revision).build()))
            .whenComplete((_, rejection) -> {
              if (rejection == null) {
                count.incrementAndGet();
                log.atInfo()
                    .addKeyValue("revision", revision)
                    .log("compacted early, because the store is near its quota");
              }
              busy = false;
            });
  }

  /**
   * Returns the number of early compactions that this instance has performed. May be called from
   * any thread.
   */
  public long count() {
    return count.get();
  }
}
