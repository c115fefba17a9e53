package dev.rowan.store.commit;

import com.google.common.base.Stopwatch;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.NoMemory;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.store.apply.Applier;
import dev.rowan.store.apply.MirrorApplier;
import dev.rowan.store.apply.PendingBatch;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.LeaseExpiries;
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Forwarding;
import dev.rowan.store.request.QueuedCommand;
import dev.rowan.support.Memory;
import dev.rowan.telemetry.logging.OutageLog;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits a batch of commands: applies them to a {@link PendingBatch}, appends it in one
 * transaction, publishes it, and responds to the clients. If another instance appended first, it
 * reads that instance's changes and starts over. Runs on the sequencer's thread.
 */
final class BatchCommit {
  private static final Logger log = LoggerFactory.getLogger(BatchCommit.class);

  /**
   * The maximum size of a batch in bytes. The limit applies to both its requests and its rows. A
   * larger request gets a batch of its own.
   */
  static final long BATCH_BYTES_MAX = Memory.chunkBytes(4 << 20);

  /** The delay before retrying after a database failure. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  /** The number of conflicts after which a batch is retried under the write lock. */
  private static final int CONFLICTS_BEFORE_LOCK = 2;

  private final CommitLog revisionLog;
  private final StoreState state;
  private final LogReader reader;
  private final @Nullable Failover failover;
  private final @Nullable FairQuota quota;
  private final LeaseGrace grace;
  private final Identity identity;
  private final Metrics metrics;
  private final Clock hostClock;
  private final CommitClock clock;
  private final OutageLog outage;
  private final ExpiryBackoff backoff;
  private final AtomicBoolean foundNoSpace = new AtomicBoolean();
  private volatile Forwarding forwarding = Forwarding.NONE;
  private volatile LeaseExpiries expiries;
  private volatile boolean stopping;

  /**
   * When the first work that failed since the last successful append started, or null if none
   * failed. Out-of-space failures are excluded.
   */
  private volatile @Nullable Long failingSinceNanos;

  /** The store's revision when an append last ran out of space, or -1. */
  private volatile long outOfSpaceAtRevision = -1;

  /**
   * A position that includes every write acknowledged before the current batch's commands arrived,
   * or the maximum value if none is known.
   */
  private long currentAtPosition = Long.MAX_VALUE;

  BatchCommit(
      CommitLog revisionLog,
      StoreState state,
      LogReader reader,
      @Nullable Failover failover,
      @Nullable FairQuota quota,
      LeaseGrace grace,
      Identity identity,
      Host host) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.reader = reader;
    this.failover = failover;
    this.quota = quota;
    this.grace = grace;
    this.identity = identity;
    this.metrics = host.metrics();
    this.hostClock = host.clock();
    this.clock = new CommitClock(hostClock::millis, hostClock::nanoTime);
    this.outage = new OutageLog("writes", hostClock::nanoTime);
    this.backoff = new ExpiryBackoff(hostClock);
    this.expiries = LeaseExpiries.in(state.backupNotes());
  }

  /** Enables timestamps on batches, which the history requires. */
  void enableTimestamps() {
    clock.switchOn();
  }

  /** May be called from any thread. */
  LeaseExpiries expiries() {
    return expiries;
  }

  /** Returns the logger for database outages that affect writes. */
  OutageLog outage() {
    return outage;
  }

  /**
   * Returns how long appends have been failing, or null if they aren't. Out-of-space failures are
   * excluded. May be called from any thread.
   */
  @Nullable Duration failingFor() {
    Long since = failingSinceNanos;
    return since == null ? null : hostClock.since(since);
  }

  /** Disables further retries after database failures. May be called from any thread. */
  void stopRetrying() {
    stopping = true;
  }

  /**
   * Sets the handler for commands that must be forwarded because another instance has to append
   * them.
   */
  void forwardTo(Forwarding there) {
    forwarding = there;
  }

  /**
   * Commits the batch, retrying until every command has an outcome or no client is waiting any
   * longer. Releases the write lock after each attempt.
   */
  void commit(List<QueuedCommand<?>> batch) throws LogException, InterruptedException {
    currentAtPosition = Long.MAX_VALUE;
    int conflicts = 0;
    boolean conflicted = false;
    boolean oneByOne = false;
    while (!batch.isEmpty()) {
      try {
        reader.recoverIfDue();
        if (conflicted) {
          reader.sync(true);
          conflicted = false;
          if (++conflicts >= CONFLICTS_BEFORE_LOCK) {
            reader.acquireWriteLockForRetry();
          }
        }
        reader.readUnderWriteLock();
        attempt(batch, oneByOne);
      } catch (LogException.Conflict | LogException.Pruned e) {
        conflicted = true;
        state.rollback();
        reader.noteContention();
        metrics.commitConflicted();
      } catch (LogException.ServerChanged | LogException.Rewound e) {
        reader.requireRecovery(e);
        awaitLog(batch, e);
      } catch (LogException.Full e) {
        rejectForSpace(batch, e);
      } catch (LogException.Rejected e) {
        oneByOne = isolateRejectedCommand(batch, oneByOne, e);
      } catch (LogException.Unavailable | LogException.UnknownOutcome e) {
        awaitLog(batch, e);
      } finally {
        reader.releaseWriteLock();
      }
    }
  }

  /**
   * Rejects a batch's writes because the database is out of space. If the batch has no writes,
   * rejects its lease renewals, which also need space.
   */
  private void rejectForSpace(List<QueuedCommand<?>> batch, LogException.Full e) {
    state.rollback();
    recordNoSpace(e);
    if (!reject(batch, command -> !Command.isIdempotent(command))
        && !reject(batch, Command::isRenewal)) {
      reject(batch, command -> true);
    }
  }

  /** Returns whether an append has run out of space since the last call. */
  boolean foundNoSpace() {
    return foundNoSpace.getAndSet(false);
  }

  /**
   * Returns whether an append has run out of space since the last write. May be called from any
   * thread.
   */
  boolean isOutOfSpace() {
    return outOfSpaceAtRevision == state.head().revision();
  }

  private void recordNoSpace(LogException.Full e) {
    foundNoSpace.set(true);
    outOfSpaceAtRevision = state.head().revision();
    failingSinceNanos = null;
    grace.failed();
    outage.failed(e);
  }

  /** Rejects the matching commands. Returns false if none matched. */
  private static boolean reject(List<QueuedCommand<?>> batch, Predicate<Command<?>> which) {
    List<QueuedCommand<?>> rejected =
        batch.stream().filter(queued -> which.test(queued.command())).toList();
    batch.removeIf(queued -> which.test(queued.command()));
    QueuedCommand.failAll(rejected, EtcdError.NO_SPACE);
    return !rejected.isEmpty();
  }

  /**
   * Narrows down which command the database rejected, and fails that command once it is identified.
   *
   * @param oneByOne whether the batch's first command was attempted on its own
   * @return whether to attempt the commands one at a time until the offending command is found
   */
  private boolean isolateRejectedCommand(
      List<QueuedCommand<?>> batch, boolean oneByOne, LogException.Rejected e) {
    state.rollback();
    if (!oneByOne && batch.size() > 1) {
      return true;
    }
    log.atWarn().addKeyValue("error", e.getMessage()).log("the database refuses a request");
    batch.removeFirst().fail(EtcdError.REFUSED.exception());
    return false;
  }

  /**
   * Pauses after a failed query, and drops the commands whose clients have stopped waiting. Appends
   * with an unknown outcome are handled separately, by {@link #appendUntilKnown}.
   */
  private void awaitLog(List<QueuedCommand<?>> batch, LogException e) throws InterruptedException {
    state.rollback();
    forwarding.forwardUnappended(batch);
    if (!batch.isEmpty()) {
      pauseAfter(e);
      batch.removeIf(QueuedCommand::closed);
    }
  }

  /**
   * Commits as many commands from the front of the batch as fit in one transaction.
   *
   * @param one whether to commit only the first command, in order to find the command that the
   *     database rejects
   */
  private void attempt(List<QueuedCommand<?>> batch, boolean one)
      throws LogException, InterruptedException {
    grace.extendLeases();
    grace.enterTerm(identity.term());
    try (PendingBatch pending = state.newBatch()) {
      if (backoff.needsProbe() && tryEmptyAppend(pending, batch.subList(0, 0))) {
        return;
      }
      Applier applier = new Applier(pending, identity, renewals(), quota, backoff.keysMax());
      List<Runnable> responses = apply(one ? batch.subList(0, 1) : batch, applier, pending);
      if (responses == null) {
        return;
      }
      List<QueuedCommand<?>> applied = batch.subList(0, responses.size());
      LeaseExpiries expired = expiries.plus(applier.expiries());
      if (!expired.equals(expiries) && !state.backupNotes().isEmpty()) {
        // Persist which revisions came from lease expiry, so that the backup can distinguish them
        // from client writes even after a crash.
        pending.addMeta(expired.row(StoreState.BACKUP_BUCKET));
      }
      if (pending.isEmpty()) {
        commitWithoutChanges(pending, applied);
      } else {
        append(pending, applied);
      }
      expiries = expired;
      applier.count(metrics);
      responses.forEach(Runnable::run);
      applied.clear();
    }
  }

  private Applier.Renewals renewals() {
    if (revisionLog instanceof FailoverLog) {
      return Applier.Renewals.NOTICE;
    }
    return revisionLog instanceof SharedLog ? Applier.Renewals.ROW : Applier.Renewals.PRIVATE;
  }

  /**
   * Applies commands until the pending batch reaches the transaction size limit. A compaction also
   * ends the batch, because the commit listener must see every compaction (M-5).
   *
   * @return an action for each applied command, which sends its response. Null if a command failed
   *     partway and was dropped; the remaining commands must then be applied again
   */
  private @Nullable List<Runnable> apply(
      List<QueuedCommand<?>> batch, Applier applier, PendingBatch pending) throws LogException {
    List<Runnable> responses = new ArrayList<>(batch.size());
    // Without this limit, queued expiries could add up to a size that has already failed.
    long changesMax = backoff.keysMax() / 2;
    for (QueuedCommand<?> queued : batch) {
      if (pending.heapBytes() > HeapCost.ofRevision(0, 0, BATCH_BYTES_MAX)
          || pending.changes().size() >= changesMax
          || pending.compactRevision() > state.head().compactRevision()) {
        break;
      }
      try {
        responses.add(applyOne(queued, applier));
      } catch (NoMemory e) {
        log.atWarn()
            .addKeyValue("error", e.getStatus().getDescription())
            .log("refused a write that needs too much memory");
        drop(
            batch,
            queued,
            e.temporary() ? EtcdError.TOO_MANY_REQUESTS : EtcdError.REQUEST_TOO_LARGE);
        return null;
      } catch (MirrorApplier.Mismatch e) {
        log.atError()
            .addKeyValue("error", e.getMessage())
            .log("the mirror differs from its source");
        drop(batch, queued, EtcdError.CORRUPT);
        return null;
      } catch (RuntimeException e) {
        log.atError().setCause(e).log("a request could not be evaluated");
        drop(batch, queued, EtcdError.INTERNAL);
        return null;
      }
    }
    return responses;
  }

  /**
   * Applies a command. Returns the action that responds to its client once the batch is committed.
   */
  private static <R> Runnable applyOne(QueuedCommand<R> queued, Applier applier)
      throws LogException {
    try {
      R response = applier.apply(queued.command(), queued.caller());
      return () -> queued.respond(response);
    } catch (EtcdException rejection) {
      return () -> queued.reject(rejection);
    }
  }

  /** Appends a batch and publishes it. */
  private void append(PendingBatch pending, List<QueuedCommand<?>> applied)
      throws LogException, InterruptedException {
    if (failover != null) {
      failover.rowsToAppend().forEach(pending::addMeta);
    }
    long time = pending.changes().isEmpty() ? 0 : clock.next();
    Batch batch = pending.batch(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), time);
    Stopwatch stopwatch = Stopwatch.createStarted();
    boolean published = appendUntilKnown(batch, applied);
    outage.succeeded();
    failingSinceNanos = null;
    grace.committed();
    backoff.appended(batch);
    metrics.committed(stopwatch.elapsed().toNanos(), applied.size(), batch.rows().size());
    clock.stored(time);
    if (!published) {
      Head before = state.head();
      if (failover != null) {
        failover.appended(before, batch);
      }
      state.meta().commit();
      state.publish(before.after(batch), pending.changes());
    }
  }

  /**
   * Appends a batch, retrying if the connection is lost during the commit. Retrying is safe because
   * the batch's token and the head's position show whether the batch is already in the log.
   *
   * @param waiting the batch's commands, which are failed and removed if the outcome can't be
   *     determined
   * @return true if a failover recovery ran between two attempts. The batch has then been read back
   *     from the log and published
   */
  private boolean appendUntilKnown(Batch batch, List<QueuedCommand<?>> waiting)
      throws LogException, InterruptedException {
    boolean unknown = false;
    boolean recovering = false;
    while (true) {
      try {
        if (recovering) {
          appendAfterRecovery(batch);
        } else {
          tryAppend(batch);
        }
        return recovering;
      } catch (LogException.UnknownOutcome e) {
        unknown = true;
        awaitRetry(e, waiting);
      } catch (LogException.ServerChanged | LogException.Rewound e) {
        if (!unknown) {
          throw e;
        }
        reader.requireRecovery(e);
        state.rollback();
        recovering = true;
        awaitRetry(e, waiting);
      } catch (LogException.Unavailable | LogException.Full | LogException.Rejected e) {
        if (!unknown) {
          throw e;
        }
        awaitRetry(e, waiting);
      } catch (LogException.Conflict | LogException.Pruned e) {
        boolean notAppended =
            e instanceof LogException.Conflict && revisionLog instanceof FailoverLog;
        if (unknown && !notAppended) {
          outcomeLost(waiting);
        }
        throw e;
      }
    }
  }

  private void tryAppend(Batch batch) throws LogException {
    try {
      revisionLog.append(batch);
    } catch (LogException.Unavailable | LogException.UnknownOutcome | LogException.Rejected e) {
      // Only a database server limits the size of a transaction.
      if (revisionLog instanceof FailoverLog) {
        backoff.failed(batch);
      }
      throw e;
    }
  }

  /**
   * Retries a batch that was sent to the database server before a failover. The batch may already
   * be in the log, because it was replicated or another instance replayed it. Otherwise the append
   * succeeds only if the head hasn't moved.
   */
  private void appendAfterRecovery(Batch batch) throws LogException, InterruptedException {
    reader.recoverIfDue();
    if (state.head().position() < batch.expectedPosition()) {
      throw new LogException.Conflict("the preceding batches were lost");
    }
    revisionLog.append(batch);
    reader.sync(false);
  }

  /**
   * Pauses before retrying a batch whose outcome is unknown, or gives up if no client is waiting.
   * An abandoned batch may still have reached the log. The next commit then treats it as another
   * instance's batch.
   */
  private void awaitRetry(LogException e, List<QueuedCommand<?>> waiting)
      throws LogException.Unavailable, InterruptedException {
    pauseAfter(e);
    if (waiting.stream().allMatch(QueuedCommand::closed)) {
      throw new LogException.Unavailable(
          "gave up on a batch with an unknown outcome because no client is waiting for it", e);
    }
  }

  /**
   * Fails the commands of a batch whose outcome can't be determined. Other instances have appended
   * since, and the log no longer shows whether this batch was committed (T-9).
   */
  private static void outcomeLost(List<QueuedCommand<?>> waiting) {
    log.atWarn()
        .addKeyValue("requests", waiting.size())
        .log("the connection was lost during a commit and its outcome cannot be found out");
    QueuedCommand.failAll(waiting, EtcdError.TIMED_OUT);
    waiting.clear();
  }

  /** Records a database failure, and pauses before the next attempt. */
  private void pauseAfter(LogException e) throws InterruptedException {
    metrics.commitFailed();
    if (failingSinceNanos == null) {
      failingSinceNanos = grace.workStartNanos();
    }
    outage.failed(e);
    if (failover != null) {
      failover.failed(e);
    }
    grace.failed();
    if (stopping) {
      throw new InterruptedException();
    }
    TimeUnit.MILLISECONDS.sleep(RETRY_AFTER.toMillis());
  }

  private void commitWithoutChanges(PendingBatch pending, List<QueuedCommand<?>> applied)
      throws LogException, InterruptedException {
    if (grace.inOutage()) {
      boolean appended = tryEmptyAppend(pending, applied);
      if (appended) {
        return;
      }
    }
    requireCurrentView(applied);
    state.meta().commit();
  }

  /**
   * Appends an empty batch, because only a successful append proves that an outage is over. Returns
   * false if the disk is still full, in which case reads continue to be served.
   */
  private boolean tryEmptyAppend(PendingBatch pending, List<QueuedCommand<?>> applied)
      throws LogException, InterruptedException {
    try {
      append(pending, applied);
      return true;
    } catch (LogException.Full e) {
      recordNoSpace(e);
      return false;
    }
  }

  /**
   * Rejects a command that failed partway, so that the rest of the batch can proceed without it.
   */
  private void drop(List<QueuedCommand<?>> batch, QueuedCommand<?> command, EtcdError error) {
    state.rollback();
    command.fail(error.exception());
    batch.remove(command);
  }

  /**
   * Checks that this instance's view is current. A batch without changes appends nothing, so a
   * stale view would otherwise go undetected and produce stale responses. Once the view has reached
   * the position that an earlier attempt found, it is current, even if a busy instance has appended
   * again since.
   */
  private void requireCurrentView(List<QueuedCommand<?>> batch) throws LogException {
    boolean answersClients =
        batch.stream().anyMatch(queued -> !(queued.command() instanceof Command.ExpireLeases));
    if (!answersClients || state.head().position() >= currentAtPosition) {
      return;
    }
    currentAtPosition = reader.positionToReach();
    if (state.head().position() < currentAtPosition) {
      throw new LogException.Conflict("another instance has appended to the log");
    }
  }
}
