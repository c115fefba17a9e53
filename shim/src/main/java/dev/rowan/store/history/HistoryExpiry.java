package dev.rowan.store.history;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogUpkeep;
import dev.rowan.dialects.SharedLog;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.support.Throttle;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the history's rows after the retention, and its oldest rows while it exceeds its quota.
 * If writes find no space in the database, a tenth of the history is deleted. A full disk would end
 * a quorum's member, so its history shrinks earlier. Works in short steps, so that writes continue.
 *
 * <p>A thread that may block finds the due rows. That thread also deletes them from a shared log.
 * Otherwise the sequencer deletes them.
 */
public final class HistoryExpiry {
  /** How often to look for rows that are due. */
  public static final Duration PERIOD = Duration.ofSeconds(10);

  private static final Logger log = LoggerFactory.getLogger(HistoryExpiry.class);

  /**
   * The limits if the store has a history, but this instance runs without the option. The operator
   * has a day to restart with it.
   */
  private static final HistoryConfig LEFT_BEHIND =
      new HistoryConfig(Duration.ofDays(1), Long.MAX_VALUE, new HistoryExclusions(List.of()));

  /** Rows that a step deletes unless it is urgent. Takes a few milliseconds. */
  private static final int ROWS_MAX = 250;

  /** Pause between two such steps. */
  private static final Duration PAUSE = Duration.ofMillis(20);

  private final LogUpkeep revisionLog;
  private final @Nullable HistoryConfig config;
  private final Sequencer sequencer;
  private final BooleanSupplier responsible;
  private final PacedJob job;
  private final SteadyClock clock;
  private final Throttle quotaWarning = new Throttle(Duration.ofHours(1));
  private final Throttle spaceWarning = new Throttle(Duration.ofHours(1));
  private final Throttle failureWarning = new Throttle(Duration.ofHours(1));
  private final Throttle clockWarning = new Throttle(Duration.ofHours(1));

  /** Whether the warning was logged that the history gets no more rows. */
  private boolean warnedOfLeftBehind;

  /** The last work that was completed. */
  private volatile @Nullable Due done;

  private volatile long bytes;

  /** Size to which the history shrinks so that writes find space; the quota may be lower. */
  private volatile long makingRoomTo = Long.MAX_VALUE;

  /**
   * Rows to delete.
   *
   * @param through newest end of the rows
   * @param state of the history, which changes when it gets more rows
   * @param urgent whether the history is too large. Urgent steps have no pauses, and delete as many
   *     rows as pruning moves in a step. So the history can't grow faster than it shrinks
   */
  private record Due(long through, History.State state, boolean urgent) {
    int rowsMax() {
      return urgent ? History.ROWS_MAX : ROWS_MAX;
    }
  }

  /**
   * Creates the task. The caller calls {@link #check} once a {@link #PERIOD}.
   *
   * @param config null if this instance runs without a history. An existing history then expires
   * @param responsible whether this instance deletes: it leads, or it has a history of its own
   * @param readers may block on the database
   */
  public HistoryExpiry(
      LogUpkeep revisionLog,
      @Nullable HistoryConfig config,
      Sequencer sequencer,
      BooleanSupplier responsible,
      Executor readers,
      ScheduledExecutorService timer) {
    this(
        revisionLog,
        config,
        sequencer,
        responsible,
        readers,
        timer,
        new SteadyClock(System::currentTimeMillis, System::nanoTime));
  }

  HistoryExpiry(
      LogUpkeep revisionLog,
      @Nullable HistoryConfig config,
      Sequencer sequencer,
      BooleanSupplier responsible,
      Executor readers,
      ScheduledExecutorService timer,
      SteadyClock clock) {
    this.revisionLog = revisionLog;
    this.config = config;
    this.sequencer = sequencer;
    this.responsible = responsible;
    this.job = new PacedJob(this::step, readers, timer);
    this.clock = clock;
  }

  /** Starts to delete the due rows, unless that is in progress. Never waits. */
  public void check() {
    job.start();
  }

  /** Bytes of the history, as last measured. */
  public long bytes() {
    return bytes;
  }

  private @Nullable Duration step() {
    try {
      Due due = due();
      if (due == null) {
        return null;
      }
      if (delete(due) > 0) {
        return due.urgent ? Duration.ZERO : PAUSE;
      }
      done = due;
    } catch (LogException | EtcdException e) {
      warnOfFailure(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return null;
  }

  /** Deletes some rows, and returns their number. */
  private int delete(Due due) throws LogException, InterruptedException {
    Sequencer.Task<Integer> expire =
        () -> {
          History history = revisionLog.history();
          return history == null ? 0 : history.expire(due.through, due.rowsMax());
        };
    return sequencer.runUpkeep(expire);
  }

  /** Finds the rows to delete; null if there are none. */
  private @Nullable Due due() throws LogException {
    History history = revisionLog.history();
    if (history == null) {
      return null;
    }
    History.State state = history.state();
    bytes = state.bytes();
    Instant now = clock.now();
    boolean nothingToExpire = config == null && bytes == 0;
    if (nothingToExpire || !responsible.getAsBoolean()) {
      return null;
    }
    HistoryConfig limits = config == null ? leftBehind() : config;
    if (isTooLarge(history, limits)) {
      return new Due(sequencer.head().revision(), state, true);
    }
    if (now == null) {
      return null;
    }
    Due due = new Due(history.revisionAt(now.minus(limits.retention())), state, false);
    return due.equals(done) && !timesAreWrong(history, now) ? null : due;
  }

  private boolean isTooLarge(History history, HistoryConfig limits) throws LogException {
    // On a database server, the log can't reuse the space that the history frees.
    boolean found = sequencer.foundNoSpace() && !(revisionLog instanceof SharedLog);
    if (found && makingRoomTo == Long.MAX_VALUE) {
      makingRoomTo = bytes - (bytes + 9) / 10;
    }
    if (bytes > makingRoomTo || (bytes > 0 && history.lacksSpace())) {
      warnOfSpace();
      return true;
    }
    makingRoomTo = Long.MAX_VALUE;
    if (bytes > limits.quotaBytes()) {
      warnOfQuota(limits);
      return true;
    }
    return false;
  }

  /**
   * Whether the newest time came from a clock that was ahead. The last step of an expiry clears
   * such times.
   */
  private boolean timesAreWrong(History history, Instant now) throws LogException {
    long newest = history.times(new long[] {sequencer.head().revision()})[0];
    boolean wrong = newest > now.plus(History.CLOCKS_DIFFER_MAX).toEpochMilli();
    if (wrong && clockWarning.passes()) {
      log.atWarn()
          .addKeyValue("time", Instant.ofEpochMilli(newest))
          .log("the last changes have times in the future, of a wrong clock: these are forgotten");
    }
    return wrong;
  }

  private HistoryConfig leftBehind() {
    if (!warnedOfLeftBehind) {
      warnedOfLeftBehind = true;
      log.warn(
          "the store has a history, but this instance runs without --history-retention: it keeps"
              + " nothing more, and deletes what is there after a day");
    }
    return LEFT_BEHIND;
  }

  private void warnOfSpace() {
    if (spaceWarning.passes()) {
      log.atWarn()
          .addKeyValue("bytes", bytes)
          .log("little or no disk space is left: the oldest part of the history goes early");
    }
  }

  private void warnOfQuota(HistoryConfig limits) {
    if (quotaWarning.passes()) {
      log.atWarn()
          .addKeyValue("bytes", bytes)
          .addKeyValue("quota", limits.quotaBytes())
          .log("the history is larger than --history-quota-bytes: its oldest part goes early");
    }
  }

  private void warnOfFailure(Throwable failure) {
    boolean stops =
        failure instanceof EtcdException rejection && rejection.error() == EtcdError.STOPPED;
    if (!stops && failureWarning.passes()) {
      log.atWarn()
          .addKeyValue("error", failure.getMessage())
          .log("old rows of the history can't be deleted; it is tried again");
    }
  }
}
