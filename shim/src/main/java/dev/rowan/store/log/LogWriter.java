package dev.rowan.store.log;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.proto.rowanpb.Ownership.Phase;
import dev.rowan.store.apply.Applier;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Host;
import dev.rowan.store.log.LogHealth.Call;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the log despite other instances, lost connections and failovers. It owns the write lock,
 * the retries and the recovery, and turns each failure into an {@link Outcome}. A {@link
 * LogException} that it throws must stop the store. Runs on the sequencer's thread, unless a method
 * says otherwise.
 */
public final class LogWriter {
  private static final Logger log = LoggerFactory.getLogger(LogWriter.class);

  /** The delay before retrying after a database failure. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  /** The number of conflicts after which a batch is retried under the write lock. */
  private static final int CONFLICTS_BEFORE_LOCK = 2;

  /** How long this instance keeps using the write lock after another instance has appended. */
  private static final Duration CONTENDED = Duration.ofSeconds(1);

  private final RevisionLog revisionLog;
  private final StoreState state;
  private final LogHealth health;
  private final LogReader reader;
  private final Host host;

  /** Null if no other instance can append. */
  private final @Nullable SharedLog shared;

  /** Null if the log cannot lose writes. */
  private final @Nullable Failover failover;

  private volatile boolean stopping;

  /** Whether the database server has ever changed, or the log has lost writes. */
  private boolean disrupted;

  /** When an append by another instance was last detected. */
  private long contendedNanos;

  /** What others appended before this instance got the write lock, until it has been applied. */
  private CommitLog.@Nullable Changes unread;

  /** Whether the current batch's last attempt was stale. */
  private boolean stale;

  private int conflicts;

  /** The log's {@link CommitLog#leaderTerm} when the current attempt began. */
  private long attemptTerm;

  /** The {@link #attemptTerm} of the latest append. */
  private long appendedTerm;

  /**
   * A position that includes every write acknowledged before the current batch's commands arrived,
   * or the maximum value if none is known.
   */
  private long currentAtPosition;

  /** Work that reads the store's state, and may change the log. */
  public interface Attempt {
    Outcome run() throws LogException, InterruptedException;
  }

  public LogWriter(
      RevisionLog revisionLog,
      StoreState state,
      @Nullable Failover failover,
      LogHealth health,
      Host host) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.failover = failover;
    this.health = health;
    this.host = host;
    reader = new LogReader(revisionLog, state, failover, health, host);
    shared = revisionLog instanceof SharedLog others ? others : null;
    contendedNanos = host.clock().nanoTime() - CONTENDED.toNanos() - 1;
  }

  public LogHealth health() {
    return health;
  }

  public LogReader reader() {
    return reader;
  }

  /** Returns whether other instances also append. May be called from any thread. */
  public boolean isShared() {
    return shared != null;
  }

  public Applier.Renewals renewals() {
    if (revisionLog instanceof FailoverLog) {
      return Applier.Renewals.NOTICE;
    }
    // A leader keeps renewals to itself, because its successor resets all leases. It must first
    // have appended in its term, so that an expiry which a former leader has prepared can only
    // conflict.
    boolean soleWriter = attemptTerm > CommitLog.NOT_LEADING && attemptTerm == appendedTerm;
    return isShared() && !soleWriter ? Applier.Renewals.ROW : Applier.Renewals.PRIVATE;
  }

  /** Returns the meta rows that the next batch must include. */
  public List<MetaRow> requiredRows() {
    return failover == null ? List.of() : failover.rowsToAppend();
  }

  /**
   * Returns how often the database server may have been restarted or replaced. Each outage counts,
   * because a restart of MySQL can't be detected. May be called from any thread.
   */
  public int serverChanges() {
    return failover == null ? 0 : failover.serverChanges() + health.returns();
  }

  /**
   * Acquires the write lock if other instances are also appending, and returns whether it did.
   * Without the lock, conflicts would waste work. The next {@link #attempt} releases it.
   */
  public boolean acquireWriteLock() {
    if (shared != null && shared.bypassedWriteLock()) {
      noteContention();
    }
    if (shared != null && host.clock().nanoTime() - contendedNanos <= CONTENDED.toNanos()) {
      unread = shared.acquireWriteLock(state.head(), LogReader.PAGE_ROWS_MAX);
    }
    return unread != null;
  }

  private void noteContention() {
    contendedNanos = host.clock().nanoTime();
  }

  private void releaseWriteLock() {
    unread = null;
    if (shared != null) {
      shared.releaseWriteLock();
    }
  }

  /** Begins the attempts to commit another batch. */
  public void beginBatch() {
    stale = false;
    conflicts = 0;
    currentAtPosition = Long.MAX_VALUE;
  }

  /**
   * Brings the store's state up to date, and makes one attempt to commit a batch. Unless the
   * outcome is committed, the attempt's changes to the state are rolled back.
   */
  public Outcome attempt(Attempt attempt) throws LogException, InterruptedException {
    Outcome outcome;
    try {
      recoverIfDue();
      readOtherBatches();
      attemptTerm = revisionLog.leaderTerm();
      health.protectLeases(attemptTerm);
      outcome = attempt.run();
    } catch (LogException e) {
      outcome = notAppended(e);
    } finally {
      releaseWriteLock();
    }
    if (!(outcome instanceof Outcome.Committed)) {
      state.rollback();
    }
    return outcome;
  }

  private void readOtherBatches() throws LogException {
    if (stale) {
      sync(true);
      stale = false;
      // Without the lock, a busy instance that is closer to the database would win every race.
      if (++conflicts >= CONFLICTS_BEFORE_LOCK && shared != null) {
        unread = shared.acquireWriteLockForRetry(state.head(), LogReader.PAGE_ROWS_MAX);
      }
    }
    CommitLog.Changes changes = unread;
    unread = null;
    if (changes != null && changes.head().position() != state.head().position()) {
      noteContention();
      reader.applyFrom(changes);
    }
  }

  /** Reacts to a failure that has appended nothing. */
  private Outcome notAppended(LogException e) throws LogException {
    return switch (LogFailure.of(e)) {
      case STALE -> {
        stale = true;
        noteContention();
        host.metrics().commitConflicted();
        yield new Outcome.Stale();
      }
      case DISRUPTED -> {
        requireRecovery(e);
        yield new Outcome.Unavailable(e);
      }
      case UNAVAILABLE, UNKNOWN -> new Outcome.Unavailable(e);
      case FULL -> {
        health.failed(Call.WRITE, e);
        yield new Outcome.Full();
      }
      case REFUSED -> new Outcome.Refused(String.valueOf(e.getMessage()));
      case FATAL -> throw fatal(e);
    };
  }

  private LogException fatal(LogException e) {
    health.failed(Call.WRITE, e);
    return e;
  }

  /**
   * Appends a batch as part of an {@link #attempt}, and retries if the connection is lost during
   * the commit. That is safe because the batch's token and the head's position show whether the
   * batch is already in the log.
   *
   * @param abandoned tells whether no client waits any longer. An abandoned batch may still have
   *     reached the log, and is then read like another instance's
   */
  public Outcome append(Batch batch, BooleanSupplier abandoned)
      throws LogException, InterruptedException {
    boolean unknown = false;
    boolean recovering = false;
    while (true) {
      try {
        if (recovering) {
          appendAfterRecovery(batch);
        } else {
          appendDirectly(batch);
        }
        health.appended(batch);
        appendedTerm = attemptTerm;
        return new Outcome.Committed(recovering);
      } catch (LogException e) {
        LogFailure failure = LogFailure.of(e);
        unknown |= failure == LogFailure.UNKNOWN;
        if (!unknown || failure == LogFailure.FATAL) {
          return notAppended(e);
        }
        if (failure == LogFailure.STALE) {
          Outcome conflict = notAppended(e);
          return provesAbsence(e) ? conflict : new Outcome.Unknown();
        }
        if (failure == LogFailure.DISRUPTED) {
          requireRecovery(e);
          state.rollback();
          recovering = true;
        }
        pauseAfter(e);
        if (abandoned.getAsBoolean()) {
          return new Outcome.Unavailable(e);
        }
      }
    }
  }

  /** A database server remembers the tokens of its batches, until they are pruned. */
  private boolean provesAbsence(LogException e) {
    return e instanceof LogException.Conflict && revisionLog instanceof FailoverLog;
  }

  private void appendDirectly(Batch batch) throws LogException {
    try {
      revisionLog.append(batch);
    } catch (LogException e) {
      LogFailure failure = LogFailure.of(e);
      if (!failure.isResolvedByReading() && failure != LogFailure.FULL) {
        health.suspect(batch);
      }
      throw e;
    }
    if (failover != null) {
      failover.appended(state.head(), batch);
    }
  }

  /**
   * Retries a batch that was sent to the database server before a failover. The batch may already
   * be in the log, because it was replicated or another instance replayed it. Otherwise the append
   * succeeds only if the head hasn't moved.
   */
  private void appendAfterRecovery(Batch batch) throws LogException, InterruptedException {
    recoverIfDue();
    if (state.head().position() < batch.expectedPosition()) {
      throw new LogException.Conflict("the preceding batches were lost");
    }
    revisionLog.append(batch);
    sync(false);
  }

  /**
   * Checks that this instance's view is current, as part of an {@link #attempt} that appends
   * nothing. Once the view has reached the position that an earlier attempt found, it is current,
   * even if a busy instance has appended again since.
   */
  public void requireCurrentView() throws LogException {
    if (shared != null && state.head().position() < currentAtPosition) {
      currentAtPosition = LogReader.positionToReach(state.head(), shared.head());
      if (state.head().position() < currentAtPosition) {
        throw new LogException.Conflict("another instance has appended to the log");
      }
    }
    // A follower can read the head too, but only a leader may confirm a private renewal.
    if (revisionLog.leaderTerm() != attemptTerm) {
      throw new LogException.Unavailable(
          "the leader has changed", new IllegalStateException("term " + attemptTerm));
    }
  }

  /** Records that a write has failed, and pauses before it is retried. */
  public void pauseAfter(LogException e) throws InterruptedException {
    host.metrics().commitFailed();
    health.failed(Call.WRITE, e);
    if (stopping) {
      throw new InterruptedException();
    }
    Thread.sleep(RETRY_AFTER);
  }

  /** Disables further retries. May be called from any thread. */
  public void stopRetrying() {
    stopping = true;
  }

  /**
   * Runs work between two batches, and once more if it needed a recovery. Further retries are left
   * to the caller, so that commands can run in the meantime.
   *
   * @return committed, full or unavailable
   */
  public Outcome run(Attempt task) throws LogException, InterruptedException {
    for (boolean first = true; ; first = false) {
      try {
        recoverBeforeTask();
        return task.run();
      } catch (LogException e) {
        LogFailure failure = LogFailure.of(e);
        if (failure == LogFailure.DISRUPTED) {
          requireRecovery(e);
        }
        if (failure != LogFailure.DISRUPTED || !first) {
          return switch (failure) {
            case FULL -> new Outcome.Full();
            case DISRUPTED, UNAVAILABLE, UNKNOWN -> new Outcome.Unavailable(e);
            case STALE, REFUSED, FATAL -> throw fatal(e);
          };
        }
      }
    }
  }

  /** Until the recovery has succeeded, nothing can be read or written. */
  private void recoverBeforeTask() throws LogException, InterruptedException {
    try {
      recoverIfDue();
    } catch (LogException e) {
      if (LogFailure.of(e) != LogFailure.FATAL) {
        health.failed(Call.READ, e);
        health.failed(Call.WRITE, e);
      }
      throw e;
    }
  }

  /** Runs one step of the log's maintenance, and returns whether more remains. */
  public boolean idle() throws LogException {
    try {
      return revisionLog.idle();
    } catch (LogException e) {
      if (LogFailure.of(e) == LogFailure.FATAL) {
        throw fatal(e);
      }
      log.atDebug().setCause(e).log("postponed maintenance of the log");
      return true;
    }
  }

  /**
   * Reads and publishes the batches that other instances appended.
   *
   * @param changesExpected whether the log is known to contain new batches. A recovery may have
   *     read them in the meantime
   */
  public void sync(boolean changesExpected) throws LogException {
    long before = state.head().position();
    reader.catchUp();
    if (changesExpected && !disrupted && state.head().position() == before) {
      throw new LogException.Corrupt("an expected row is missing from the log", null);
    }
  }

  /** Fails if a shared log has lost writes. */
  public void checkNotRewound() throws LogException {
    if (shared != null) {
      sync(false);
    }
  }

  private void requireRecovery(LogException e) throws LogException {
    if (failover == null) {
      throw fatal(e);
    }
    disrupted = true;
    failover.requestRecovery();
  }

  /** Recovers the log if that is due, and brings the store in line with the log's contents. */
  public void recoverIfDue() throws LogException, InterruptedException {
    if (failover == null || !failover.isDue()) {
      return;
    }
    releaseWriteLock();
    // Treat a takeover in progress as complete, because its final step may be among the lost
    // writes.
    Phase phase = state.ownership().committed().ownership().getPhase();
    failover.recover(state.head(), phase == Phase.OWN || phase == Phase.SWITCHING);
    if (failover.hasSkipped(state.head())) {
      disrupted = true;
      state.values().clear();
      reader.reload(false);
    } else if (shared != null) {
      reader.catchUp();
    }
    failover.recovered();
  }
}
