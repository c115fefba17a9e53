package dev.rowan.features.history;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.features.history.HistoryShares.Cut;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.support.Throttle;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes history rows once the retention period has passed, or an operator has erased them. While
 * the history exceeds its quota, {@link HistoryShares} chooses further rows. If writes fail because
 * the database is out of space, a tenth of the history is deleted. A full disk would terminate a
 * quorum member, so a member's history shrinks before the disk fills up. The work is done in short
 * steps, so that writes can continue.
 *
 * <p>A thread that is allowed to block finds the rows to delete. With a shared log, that thread
 * also deletes them; otherwise the sequencer does.
 */
public final class HistoryExpiry {
  /** How often to check for rows to delete. */
  public static final Duration PERIOD = Duration.ofSeconds(10);

  private static final Logger log = LoggerFactory.getLogger(HistoryExpiry.class);

  /**
   * The limits that apply to an existing history if this instance was started with history
   * disabled. The history is retained for one day, so that the operator can enable it again.
   */
  private static final HistoryConfig DISABLED_LIMITS =
      new HistoryConfig(Duration.ofDays(1), Long.MAX_VALUE, new HistoryExclusions(List.of()));

  /** The number of rows that a non-urgent step deletes, which takes a few milliseconds. */
  private static final int ROWS_MAX = 250;

  /** The pause between non-urgent steps. */
  private static final Duration PAUSE = Duration.ofMillis(20);

  private final RevisionLog revisionLog;
  private final @Nullable HistoryConfig config;
  private final Sequencer sequencer;
  private final BooleanSupplier foundNoSpace;
  private final BooleanSupplier responsible;
  private final PacedJob job;
  private final SteadyClock clock;
  private final KeyIndex index;
  private final HistoryShares shares = new HistoryShares();
  private final Erasures erasures = new Erasures();

  /** Whether the next step is the first of a round. */
  private boolean beginning = true;

  private final Throttle quotaWarning = new Throttle(Duration.ofHours(1));
  private final Throttle spaceWarning = new Throttle(Duration.ofHours(1));
  private final Throttle failureWarning = new Throttle(Duration.ofHours(1));
  private final Throttle clockWarning = new Throttle(Duration.ofHours(1));

  /** Whether this instance has already warned that history recording is disabled. */
  private boolean warnedOfDisabledHistory;

  /** The last plan whose rows have all been deleted. */
  private volatile @Nullable Plan done;

  private volatile long bytes;

  private volatile HistoryReach reach = HistoryReach.UNKNOWN;

  /** The value of {@link History.State#unshortenedFrom} when {@link #reach} was measured. */
  private long measuredFrom;

  /**
   * The history's target size while it is being shrunk to free space for writes. The quota still
   * applies if it is lower.
   */
  private volatile long shrinkTargetBytes = Long.MAX_VALUE;

  /**
   * Describes the rows to delete.
   *
   * @param through the highest end revision of the rows
   * @param state the state of the history, which changes when rows are added
   * @param urgent whether the history is too large. Urgent steps run without pauses, and delete as
   *     many rows as pruning moves in one step, so that the history can't grow faster than it
   *     shrinks
   */
  private record Plan(long through, History.State state, boolean urgent) {
    int rowsMax() {
      return urgent ? History.ROWS_MAX : ROWS_MAX;
    }
  }

  /**
   * Creates the task. The caller must call {@link #check} once per {@link #PERIOD}.
   *
   * @param config null if this instance runs without a history, in which case any existing history
   *     expires
   * @param foundNoSpace whether an append has run out of space since the last call
   * @param responsible whether this instance deletes expired rows; true if it is the leader or has
   *     its own history
   * @param readers an executor whose threads may block on the database
   */
  public HistoryExpiry(
      RevisionLog revisionLog,
      KeyIndex index,
      @Nullable HistoryConfig config,
      Sequencer sequencer,
      BooleanSupplier foundNoSpace,
      BooleanSupplier responsible,
      Executor readers,
      ScheduledExecutorService timer) {
    this(
        revisionLog,
        index,
        config,
        sequencer,
        foundNoSpace,
        responsible,
        readers,
        timer,
        new SteadyClock(sequencer.clock()::millis, sequencer.clock()::nanoTime));
  }

  HistoryExpiry(
      RevisionLog revisionLog,
      KeyIndex index,
      @Nullable HistoryConfig config,
      Sequencer sequencer,
      BooleanSupplier foundNoSpace,
      BooleanSupplier responsible,
      Executor readers,
      ScheduledExecutorService timer,
      SteadyClock clock) {
    this.revisionLog = revisionLog;
    this.index = index;
    this.config = config;
    this.sequencer = sequencer;
    this.foundNoSpace = foundNoSpace;
    this.responsible = responsible;
    this.job = new PacedJob(this::step, readers, timer);
    this.clock = clock;
  }

  /** Starts deleting expired rows, unless a deletion is already in progress. Never blocks. */
  public void check() {
    job.start();
  }

  /** Returns the size of the history in bytes, as last measured. */
  public long bytes() {
    return bytes;
  }

  /** Returns how far back the history reaches, as last measured. */
  public HistoryReach reach() {
    return reach;
  }

  private @Nullable Duration step() {
    if (beginning) {
      erasures.begin();
    }
    try {
      Duration pause = erase() ? PAUSE : expire();
      beginning = pause == null;
      return pause;
    } catch (LogException | EtcdException e) {
      warnOfFailure(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    beginning = true;
    return null;
  }

  /** Deletes some erased rows, and returns whether there was anything to do. */
  private boolean erase() throws LogException, InterruptedException {
    History history = revisionLog.history();
    Cut cut =
        history == null || !responsible.getAsBoolean()
            ? null
            : erasures.next(history, history.state(), index.view());
    if (cut != null) {
      delete(cut);
    }
    return cut != null;
  }

  /** Deletes some old rows, and returns the pause before the next step, or null if none is due. */
  private @Nullable Duration expire() throws LogException, InterruptedException {
    Plan due = due();
    if (due == null) {
      return null;
    }
    if (due.urgent ? shrink(due) : delete(due) > 0) {
      return due.urgent ? Duration.ZERO : PAUSE;
    }
    done = due;
    return null;
  }

  /** Deletes some rows early, and returns whether there were any. */
  private boolean shrink(Plan due) throws LogException, InterruptedException {
    History history = Objects.requireNonNull(revisionLog.history());
    Cut cut = shares.next(history, due.state, index.view());
    boolean found = cut == null ? delete(due) > 0 : cut.rows().ids().length > 0;
    if (cut != null && found) {
      delete(cut);
    }
    shares.deleted(cut, Math.max(0, due.state.bytes() - history.state().bytes()));
    return found;
  }

  private void delete(Cut cut) throws LogException, InterruptedException {
    var _ =
        sequencer.runMaintenance(() -> {
          Objects.requireNonNull(revisionLog.history()).delete(cut.gap(), cut.rows().ids());
          return cut;
        });
  }

  /** Deletes some rows, and returns how many were deleted. */
  private int delete(Plan due) throws LogException, InterruptedException {
    Sequencer.Task<Integer> expire =
        () -> {
          History history = revisionLog.history();
          return history == null ? 0 : history.expire(due.through, due.rowsMax());
        };
    return sequencer.runMaintenance(expire);
  }

  /** Returns the rows to delete, or null if there are none. */
  private @Nullable Plan due() throws LogException {
    History history = revisionLog.history();
    if (history == null) {
      return null;
    }
    History.State state = history.state();
    bytes = state.bytes();
    boolean settled =
        reach.startMillis() > 0 && !reach.shortened() && measuredFrom == state.unshortenedFrom();
    if (config != null && !settled) {
      reach = new RevisionTimes(revisionLog, config, sequencer.clock()).reach(sequencer.head());
      measuredFrom = state.unshortenedFrom();
    }
    Instant now = clock.now();
    boolean nothingToExpire = config == null && bytes == 0;
    if (nothingToExpire || !responsible.getAsBoolean()) {
      return null;
    }
    HistoryConfig limits = config == null ? disabledLimits() : config;
    if (isTooLarge(history, limits)) {
      return new Plan(sequencer.head().revision(), state, true);
    }
    if (now == null) {
      return null;
    }
    Plan due = new Plan(history.revisionAt(now.minus(limits.retention())), state, false);
    return due.equals(done) && !timesAreWrong(history, now) ? null : due;
  }

  private boolean isTooLarge(History history, HistoryConfig limits) throws LogException {
    // With a database server, shrinking the history wouldn't help, because the log can't reuse the
    // freed space.
    boolean found = foundNoSpace.getAsBoolean() && !(revisionLog instanceof SharedLog);
    if (found && shrinkTargetBytes == Long.MAX_VALUE) {
      shrinkTargetBytes = bytes - (bytes + 9) / 10;
    }
    if (bytes > shrinkTargetBytes || (bytes > 0 && history.isLowOnSpace())) {
      warnOfSpace();
      return true;
    }
    shrinkTargetBytes = Long.MAX_VALUE;
    if (bytes > limits.quotaBytes()) {
      warnOfQuota(limits);
      return true;
    }
    return false;
  }

  /**
   * Returns whether the latest timestamp came from a clock that was set too far ahead. Such
   * timestamps are cleared after the expired rows have been deleted.
   */
  private boolean timesAreWrong(History history, Instant now) throws LogException {
    long newest = history.times(new long[] {sequencer.head().revision()})[0];
    boolean wrong = newest > now.plus(History.CLOCK_SKEW_MAX).toEpochMilli();
    if (wrong && clockWarning.tryAcquire()) {
      log.atWarn()
          .addKeyValue("time", Instant.ofEpochMilli(newest))
          .log(
              "the latest changes have timestamps in the future because a clock was wrong; "
                  + "discarding those timestamps");
    }
    return wrong;
  }

  private HistoryConfig disabledLimits() {
    if (!warnedOfDisabledHistory) {
      warnedOfDisabledHistory = true;
      log.warn(
          "the store has a history, but this instance runs without --history-retention: "
              + "no new history is recorded, and the existing history is deleted after a day");
    }
    return DISABLED_LIMITS;
  }

  private void warnOfSpace() {
    if (spaceWarning.tryAcquire()) {
      log.atWarn()
          .addKeyValue("bytes", bytes)
          .log("little or no disk space is left: deleting the oldest part of the history early");
    }
  }

  private void warnOfQuota(HistoryConfig limits) {
    if (quotaWarning.tryAcquire()) {
      log.atWarn()
          .addKeyValue("bytes", bytes)
          .addKeyValue("quota", limits.quotaBytes())
          .log(
              "the history is larger than --history-quota-bytes: deleting its oldest part "
                  + "early");
    }
  }

  private void warnOfFailure(Throwable failure) {
    boolean stops =
        failure instanceof EtcdException rejection && rejection.error() == EtcdError.STOPPED;
    if (!stops && failureWarning.tryAcquire()) {
      log.atWarn()
          .addKeyValue("error", failure.getMessage())
          .log("cannot delete old history rows; will retry");
    }
  }
}
