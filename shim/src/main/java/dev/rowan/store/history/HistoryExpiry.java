package dev.rowan.store.history;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.History;
import dev.rowan.dialects.HourlyWarning;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.host.PacedJob;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes what has been in the history for longer than its retention, and the oldest rows while it
 * is larger than its quota. If the database has no space left for writes, a tenth of the history
 * makes room for them. A quorum's member would end then, so its history makes room earlier. It
 * works in short steps, between which writes go on.
 *
 * <p>A thread that may block finds out what is due. It also deletes it if the log is shared; else
 * the sequencer does.
 */
public final class HistoryExpiry {
  /** How often to look for rows that are due. */
  public static final Duration PERIOD = Duration.ofSeconds(10);

  private static final Logger log = LoggerFactory.getLogger(HistoryExpiry.class);

  /**
   * For an instance that keeps no history, over a store that has one. It leaves a day to start
   * again with the option.
   */
  private static final HistoryConfig LEFT_BEHIND =
      new HistoryConfig(Duration.ofDays(1), Long.MAX_VALUE, new HistoryExclusions(List.of()));

  /** Rows that one step deletes, in a few milliseconds, while there is time. */
  private static final int ROWS_MAX = 250;

  /** Pause between two such steps. */
  private static final Duration PAUSE = Duration.ofMillis(20);

  private final RevisionLog revisionLog;
  private final @Nullable HistoryConfig config;
  private final Sequencer sequencer;
  private final BooleanSupplier responsible;
  private final PacedJob job;
  private final SteadyClock clock;
  private final HourlyWarning quotaWarning = new HourlyWarning();
  private final HourlyWarning spaceWarning = new HourlyWarning();
  private final HourlyWarning failureWarning = new HourlyWarning();
  private final HourlyWarning clockWarning = new HourlyWarning();

  /** Whether the log says that the history gets no more rows. */
  private boolean warnedOfLeftBehind;

  /** What was due when nothing was left of it. */
  private volatile @Nullable Due done;

  private volatile long bytes;

  /** Size to which the history shrinks so that writes find space; the quota may be lower. */
  private volatile long makingRoomTo = Long.MAX_VALUE;

  /**
   * Rows to delete.
   *
   * @param through newest end of the rows
   * @param state of the history, which changes when it gets more rows
   * @param urgent whether the history is too large. Then steps are as long as those that fill it,
   *     and have no pauses, so that it can't grow faster than it shrinks
   */
  private record Due(long through, History.State state, boolean urgent) {
    int rowsMax() {
      return urgent ? History.ROWS_MAX : ROWS_MAX;
    }
  }

  /**
   * Creates the task. The caller calls {@link #check} once a {@link #PERIOD}.
   *
   * @param config null if this instance keeps no history. What the store has of one then expires
   * @param responsible whether this instance deletes: it leads, or it has a history of its own
   * @param readers may block on the database
   */
  public HistoryExpiry(
      RevisionLog revisionLog,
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
      RevisionLog revisionLog,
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

  /** Starts to delete what is due, unless that is in progress. Never waits. */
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
    } catch (LogException e) {
      warnOfFailure(e);
    } catch (CompletionException e) {
      warnOfFailure(Objects.requireNonNullElse(e.getCause(), e));
    }
    return null;
  }

  /** Deletes some rows, and returns their number. */
  private int delete(Due due) throws LogException {
    Sequencer.Task<Integer> expire =
        () -> {
          History history = revisionLog.history();
          return history == null ? 0 : history.expire(due.through, due.rowsMax());
        };
    return revisionLog.shared() ? expire.run() : sequencer.runBetweenBatches(expire).join();
  }

  /** Finds out what is to be deleted; null if that is nothing. */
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
    // A database server doesn't give the log what the history leaves.
    boolean found = sequencer.foundNoSpace() && !revisionLog.shared();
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

  /** Whether the newest time is of a clock that was ahead. The last step makes it unknown. */
  private boolean timesAreWrong(History history, Instant now) throws LogException {
    long newest = history.times(new long[] {sequencer.head().revision()})[0];
    boolean wrong = newest > now.plus(History.CLOCKS_DIFFER_MAX).toEpochMilli();
    if (wrong && clockWarning.due()) {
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
    if (spaceWarning.due()) {
      log.atWarn()
          .addKeyValue("bytes", bytes)
          .log("little or no disk space is left: the oldest part of the history goes early");
    }
  }

  private void warnOfQuota(HistoryConfig limits) {
    if (quotaWarning.due()) {
      log.atWarn()
          .addKeyValue("bytes", bytes)
          .addKeyValue("quota", limits.quotaBytes())
          .log("the history is larger than --history-quota-bytes: its oldest part goes early");
    }
  }

  private void warnOfFailure(Throwable failure) {
    boolean stops =
        failure instanceof EtcdException rejection && rejection.error() == EtcdError.STOPPED;
    if (!stops && failureWarning.due()) {
      log.atWarn()
          .addKeyValue("error", failure.getMessage())
          .log("old rows of the history can't be deleted; it is tried again");
    }
  }
}
