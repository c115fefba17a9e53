package dev.rowan.store.compaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.store.index.Garbage;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.model.PruningHold;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the rows that compaction has made unreadable, or moves them into the history. The key
 * index identifies these rows. The pruner works in short steps, so that writes can proceed in
 * between. It resumes after a restart, because the index still lists the remaining rows.
 *
 * <p>The pruner's thread finds the rows for each step, and the sequencer deletes them. The {@link
 * PruningPace} determines the pauses between steps.
 */
public final class Pruner {
  private static final Logger log = LoggerFactory.getLogger(Pruner.class);

  /**
   * The maximum number of rows to collect at a time. Their IDs occupy 8 MB, and are sorted in
   * database order.
   */
  private static final int COLLECTED_ROWS_MAX = 1_000_000;

  /**
   * The maximum number of rows to collect at a time when history is enabled, because each row then
   * needs four times as much memory.
   */
  private static final int COLLECTED_ROWS_WITH_HISTORY_MAX = COLLECTED_ROWS_MAX / 4;

  /**
   * The maximum number of keys to drop from the index in one step after their rows have been moved.
   * This takes about 3 ms.
   */
  private static final int DROPPED_KEYS_MAX = 5_000;

  /** Pause before a failed step is retried. */
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /** How long a {@link PruningHold} that yields to urgent pruning may still delay it. */
  private static final Duration URGENT_MAX = Duration.ofSeconds(2);

  private final KeyIndex index;
  private final RowRemoval removal;
  private final ScheduledExecutorService thread;
  private final StepSize size;
  private final PruningPace pace;
  private final Delay delay;
  private final LongSupplier prunableTo;
  private final @Nullable Predicate<byte[]> kept;

  /** The clients that are waiting for all garbage below their compact revision to be deleted. */
  private final List<Waiting> waiting = new ArrayList<>();

  private final Set<Hold> holds = new HashSet<>();
  private long prunedTo = -1;

  /** The compact revision of the run that is scheduled or in progress, or -1 if there is none. */
  private long pruningTo = -1;

  /** The compact revision of the most recently started run. */
  private long startedTo = -1;

  /**
   * The value of {@link RowRemoval#reloads}, read just before the current garbage was collected.
   */
  private volatile int reloads;

  /** Decides how long to wait before the first step. */
  @FunctionalInterface
  public interface Delay {
    Duration of(boolean awaited);
  }

  private record Waiting(long compactRevision, Runnable done) {}

  /**
   * Creates a pruner.
   *
   * @param thread the executor for pruning, which may block on disk I/O
   * @param rowsMax the maximum number of rows per step ({@code --compaction-batch-limit})
   * @param delay computes the delay before the first step, given whether a client is waiting for
   *     the pruning
   * @param prunableTo the compact revision up to which rows may be deleted; call {@link #compacted}
   *     when it increases
   * @param kept tests whether a key's rows move into the history; null to delete all rows
   */
  public Pruner(
      KeyIndex index,
      RowRemoval removal,
      ScheduledExecutorService thread,
      int rowsMax,
      PruningPace pace,
      Delay delay,
      LongSupplier prunableTo,
      @Nullable Predicate<byte[]> kept) {
    this.index = index;
    this.removal = removal;
    this.thread = thread;
    this.size = new StepSize(Math.min(rowsMax, LogMaintenance.PRUNE_ROWS_MAX));
    this.pace = pace;
    this.delay = delay;
    this.prunableTo = prunableTo;
    this.kept = kept;
  }

  /** Starts pruning if the store has been compacted beyond the last pruned revision. */
  public synchronized void compacted() {
    long to = prunableTo.getAsLong();
    for (Hold hold : holds) {
      to = Math.min(to, hold.revision());
    }
    if (pruningTo < 0 && to > prunedTo) {
      pruningTo = to;
      long target = to;
      schedule(() -> begin(target), delay.of(hasWaitingClients()));
    }
  }

  /**
   * Starts a pruning run, unless one has already been started for this revision. A duplicate run
   * would overlap with later runs, and the index would then drop rows that are still in the log.
   */
  private synchronized void begin(long to) {
    if (to > startedTo) {
      startedTo = to;
      schedule(() -> pruneAfter(null), Duration.ZERO);
    }
  }

  /**
   * Protects the given revision and all later revisions from pruning. Compactions continue, but
   * their garbage stays in the log until the hold advances or is released.
   *
   * @param holder the name to log if the hold times out
   * @param atMost the time after which the hold expires
   * @return the hold. It is already released if some of the rows to protect may have been pruned
   */
  public synchronized PruningHold hold(String holder, long revision, Duration atMost) {
    Hold hold = new Hold(holder, revision, atMost);
    if (Math.max(prunedTo, pruningTo) <= revision) {
      holds.add(hold);
      hold.renew();
    }
    return hold;
  }

  /**
   * Prevents pruning of the rows that the current view of the index, or any later view, can read.
   */
  public synchronized PruningHold hold(String holder, Duration atMost) {
    return hold(holder, index.view().compactRevision(), atMost);
  }

  /**
   * Gives each hold that delays pruning two seconds to advance, provided that it {@linkplain
   * PruningHold#yieldTo yields}.
   */
  public synchronized void shortenHolds() {
    holds.forEach(Hold::shorten);
  }

  private final class Hold implements PruningHold {
    private final String holder;
    private final Duration atMost;

    @GuardedBy("Pruner.this")
    private long revision;

    @GuardedBy("Pruner.this")
    private @Nullable Future<?> timeout;

    @GuardedBy("Pruner.this")
    private @Nullable Runnable whenUrgent;

    @GuardedBy("Pruner.this")
    private boolean urgent;

    private Hold(String holder, long revision, Duration atMost) {
      this.holder = holder;
      this.revision = revision;
      this.atMost = atMost;
    }

    @Override
    public boolean isHeld() {
      synchronized (Pruner.this) {
        return holds.contains(this);
      }
    }

    @Override
    public void advance(long later) {
      synchronized (Pruner.this) {
        if (isHeld()) {
          revision = Math.max(revision, later);
          renew();
          compacted();
        }
      }
    }

    @Override
    public void yieldTo(Runnable moveOn) {
      synchronized (Pruner.this) {
        whenUrgent = moveOn;
        if (!waiting.isEmpty()) {
          shorten();
        }
      }
    }

    private void shorten() {
      synchronized (Pruner.this) {
        if (whenUrgent != null
            && !urgent
            && isHeld()
            && revision < index.view().compactRevision()) {
          urgent = true;
          expireAfter(URGENT_MAX);
          whenUrgent.run();
        }
      }
    }

    private long revision() {
      synchronized (Pruner.this) {
        return revision;
      }
    }

    private void renew() {
      synchronized (Pruner.this) {
        urgent = false;
        expireAfter(atMost);
        if (!waiting.isEmpty()) {
          shorten();
        }
      }
    }

    @GuardedBy("Pruner.this")
    private void expireAfter(Duration time) {
      cancelTimeout();
      try {
        timeout = thread.schedule(this::timeOut, time.toNanos(), TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        log.trace("the store is closed, so nothing is pruned");
      }
    }

    @GuardedBy("Pruner.this")
    private void cancelTimeout() {
      if (timeout != null) {
        timeout.cancel(false);
      }
    }

    private void timeOut() {
      log.atWarn()
          .addKeyValue("holder", holder)
          .log(
              "a reader has delayed the deletion of compacted rows for too long; resuming the deletion");
      close();
    }

    @Override
    public void close() {
      synchronized (Pruner.this) {
        cancelTimeout();
        holds.remove(this);
        compacted();
      }
    }
  }

  private void schedule(Runnable step, Duration delay) {
    Runnable guarded =
        () -> {
          try {
            step.run();
          } catch (RuntimeException e) {
            if (!thread.isShutdown()) {
              log.atError().setCause(e).log("a pruning step failed and will be retried");
              schedule(step, RETRY_AFTER);
            }
          }
        };
    try {
      var _ = thread.schedule(guarded, delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      log.atDebug().log("pruning will resume at the next startup");
    }
  }

  /** Prunes the compacted rows of the keys after the given key, or of all keys if it is null. */
  private void pruneAfter(byte @Nullable [] after) {
    int most = kept == null ? COLLECTED_ROWS_MAX : COLLECTED_ROWS_WITH_HISTORY_MAX;
    reloads = removal.reloads();
    Garbage garbage = index.view().garbage(pruningTo(), after, most, kept);
    if (garbage.keys().length == 0) {
      finish();
    } else {
      prepare(garbage, 0, removal.clock().nanoTime());
    }
  }

  /**
   * Prefetches the rows for the next step, starting at the given index into the garbage. Old rows
   * may have been evicted from the page cache, and reading them from disk on the sequencer's thread
   * would block writers.
   *
   * @param dueNanos the earliest time at which the step may start
   */
  private void prepare(Garbage garbage, int from, long dueNanos) {
    int rows = garbage.ids().length;
    int to = Math.min(garbage.units(), from + (from < rows ? size.rows() : DROPPED_KEYS_MAX));
    if (pace.hasWriters()) {
      try {
        removal.readAhead(garbage.ids(from, to));
      } catch (LogException e) {
        log.atDebug().setCause(e).log("cannot prefetch the rows to be pruned");
      }
    }
    schedule(
        () -> delete(garbage, from, to), Duration.ofNanos(dueNanos - removal.clock().nanoTime()));
  }

  private void delete(Garbage garbage, int from, int to) {
    var _ =
        removal
            .prune(garbage, from, to, pruningTo(), reloads)
            .whenComplete((pruned, failure) -> {
              if (RowRemoval.Pruned.OUTDATED.equals(pruned)) {
                schedule(() -> pruneAfter(null), RETRY_AFTER);
              } else if (failure == null) {
                continueAfter(garbage, from, pruned);
              } else {
                size.failed();
                schedule(() -> prepare(garbage, from, removal.clock().nanoTime()), RETRY_AFTER);
              }
            });
  }

  private void continueAfter(Garbage garbage, int from, RowRemoval.Pruned pruned) {
    byte[] next = garbage.next();
    int removed = Math.max(0, Math.min(pruned.to(), garbage.ids().length) - from);
    size.recordStep(removed, pruned.took());
    boolean behind = prunableTo.getAsLong() > pruningTo();
    Duration pause = pace.pauseAfter(removed, pruned.took(), behind || hasWaitingClients());
    if (pruned.to() < garbage.units()) {
      long dueNanos = removal.clock().nanoTime() + pause.toNanos();
      schedule(() -> prepare(garbage, pruned.to(), dueNanos), Duration.ZERO);
    } else if (next == null) {
      finish();
    } else {
      schedule(() -> pruneAfter(next), pause);
    }
  }

  private synchronized boolean hasWaitingClients() {
    return !waiting.isEmpty();
  }

  private synchronized long pruningTo() {
    return pruningTo;
  }

  private void finish() {
    List<Waiting> done = new ArrayList<>();
    synchronized (this) {
      prunedTo = pruningTo;
      pruningTo = -1;
      waiting.removeIf(w -> w.compactRevision <= prunedTo && done.add(w));
    }
    done.forEach(Pruner::respond);
    compacted();
  }

  /**
   * Responds to a waiting client. Exceptions are caught here, because they would cause the pruning
   * step to be retried, which would start a second run.
   */
  private static void respond(Waiting client) {
    try {
      client.done.run();
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("cannot respond to a compaction request");
    }
  }

  /** Delays the reply to a compaction until all its garbage is deleted (KV-61). */
  public <R> StreamObserver<R> afterPruning(StreamObserver<R> reply) {
    return Replies.of(
        response -> whenPruned(() -> Replies.respond(reply, response)),
        t -> {
          if (t instanceof EtcdException rejection && rejection.error() == EtcdError.COMPACTED) {
            whenPruned(() -> reply.onError(t));
          } else {
            reply.onError(t);
          }
        });
  }

  /**
   * Prunes all compacted rows as soon as possible, and then runs the given action, which must not
   * block.
   */
  public void whenPruned(Runnable done) {
    long compactRevision = index.view().compactRevision();
    synchronized (this) {
      if (prunedTo < compactRevision) {
        waiting.add(new Waiting(compactRevision, done));
        shortenHolds();
        long scheduledTo = pruningTo;
        if (scheduledTo > startedTo) {
          schedule(() -> begin(scheduledTo), delay.of(true));
        }
        compacted();
        return;
      }
    }
    done.run();
  }
}
