package dev.rowan.store.failover;

import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.dialects.failover.RewindableLog.Inspected;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.store.host.Clock;
import dev.rowan.store.model.FailoverConfig;
import dev.rowan.store.model.KnownState;
import dev.rowan.store.model.RevisionSkip;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the state needed to recover from a database failover or lost writes: this instance's
 * registration, its most recent batches, and its current database server. Methods are called on the
 * sequencer's thread unless documented otherwise.
 */
public final class Failover {
  private static final Logger LOG = LoggerFactory.getLogger(Failover.class);

  /**
   * How often the timestamp in the failover rows is refreshed. A stale timestamp is harmless,
   * because it only makes a recovery skip more revisions.
   */
  private static final Duration TIMESTAMP_REFRESH_PERIOD = Duration.ofMinutes(10);

  /** The maximum number of keys listed in the log message about lost writes. */
  private static final int LOGGED_KEYS = 20;

  /**
   * The number of epochs that {@link #bump} skips. The database server that the operator keeps must
   * end up with a higher epoch than any abandoned server. The epochs of those servers are unknown,
   * so the margin is large.
   */
  private static final long BUMPED_EPOCHS = 1_000_000;

  private final RewindableLog log;
  private final FailoverConfig config;
  private final long instanceId;
  private final boolean keepsHistory;

  /** The recent batches, or null if they can't be replayed. */
  private final @Nullable ReplayBuffer buffer;

  private final AtomicLong failovers = new AtomicLong();
  private final AtomicLong replayed = new AtomicLong();

  /** The failover rows, which are at least as recent as this instance's published head. */
  private volatile FailoverRows rows;

  /**
   * The database server to which the log's calls were last restricted ({@link FailoverLog#bind}).
   */
  private Primary primary;

  private final AtomicInteger serverChanges = new AtomicInteger();

  /** The latest epoch that this instance has used. */
  private volatile long epoch;

  /**
   * The database server to which this instance reported its latest head. Cleared when the recovery
   * finishes.
   */
  private @Nullable Primary reportedTo;

  private long reportedEpoch;
  private @Nullable KnownState recorded;
  private boolean due = true;

  /** When the database server last responded. Accessed from any thread. */
  private volatile long lastResponseNanos;

  private volatile Runnable recovered = () -> {};

  /**
   * Records which database server currently stores the log. Must be called before the log is
   * loaded, and blocks.
   *
   * @param memory the pool for batches that may have to be replayed
   */
  public Failover(
      RewindableLog log,
      FailoverConfig config,
      long instanceId,
      MemoryPool memory,
      boolean keepsHistory)
      throws LogException {
    this.log = log;
    this.config = config;
    this.instanceId = instanceId;
    lastResponseNanos = config.clock().nanoTime();
    this.keepsHistory = keepsHistory;
    buffer = isShared() && config.replays() ? new ReplayBuffer(memory, config.gapMax()) : null;
    Inspected state = log.inspect();
    rows = FailoverRows.of(state.rows());
    primary = state.primary();
    bind(primary);
  }

  private boolean isShared() {
    return log instanceof FailoverLog;
  }

  private void bind(@Nullable Primary server) {
    if (log instanceof FailoverLog shared) {
      shared.bind(server);
    }
  }

  /**
   * Bumps the revision of an offline store.
   *
   * @param by the amount to add to the highest revision found in either the store or the recorded
   *     state. The default grows with the store's age, as an automatic skip does, because clients
   *     may have seen such a skip since this copy of the store was made
   */
  public static RevisionSkip bump(RewindableLog log, OptionalLong by, @Nullable KnownState recorded)
      throws LogException {
    Inspected state = log.inspect();
    FailoverRows rows = FailoverRows.of(state.rows());
    long newest = Math.max(state.head().revision(), recorded == null ? 0 : recorded.revision());
    for (FailoverRows.Report report : rows.reports().values()) {
      newest = Math.max(newest, report.revision());
    }
    long millis = Clock.SYSTEM.millis();
    long amount = by.orElse(RevisionSkip.MARGIN + rows.revisionsToSkip(newest, recorded, millis));
    if (amount > RowId.REVISION_MAX - newest) {
      throw new IllegalArgumentException(
          "--by is too large: revisions go up to " + RowId.REVISION_MAX);
    }
    long number =
        Math.max(rows.epochNumber(), recorded == null ? 0 : recorded.epoch()) + BUMPED_EPOCHS;
    Epoch epoch = log instanceof FailoverLog ? new Epoch(number, state.primary().timeline()) : null;
    return Recovery.skip(log, state, newest + amount, RevisionSkip.Cause.COMMAND, epoch, millis);
  }

  /**
   * Returns whether an instance detected lost writes in the log and stopped before the loss was
   * resolved.
   */
  public static boolean hasReportedLoss(RewindableLog log) throws LogException {
    return !FailoverRows.of(log.inspect().rows()).reports().isEmpty();
  }

  /**
   * Registers the metrics for failovers and their outcomes. Called once.
   *
   * @param failover null for a quorum member, whose metrics are always zero
   */
  public static void register(@Nullable Failover failover, Registrar register) {
    register.counter(
        "Changes of the database's timeline, caused by a promotion or a restore.",
        () -> failover == null ? 0 : failover.failovers.get(),
        "rowan_database_failovers_total");
    register.counter(
        "Batches that this instance appended again after a failover.",
        () -> failover == null ? 0 : failover.replayed.get(),
        "rowan_replayed_batches_total");
    register.gauge(
        "Time when the store last skipped revisions because writes may have been lost; 0 if never.",
        () -> {
          RevisionSkip skip = failover == null ? null : failover.lastSkip();
          boolean lost = skip != null && skip.cause() != RevisionSkip.Cause.COMMAND;
          return skip != null && lost ? skip.timeMillis() / 1000.0 : 0;
        },
        "rowan_lost_writes_timestamp_seconds");
  }

  /** Returns the meta rows that the next batch must include. */
  public List<MetaRow> rowsToAppend() {
    if (!isShared()) {
      return List.of();
    }
    List<MetaRow> added = new ArrayList<>(0);
    if (!rows.isRegistered(instanceId)) {
      added.add(FailoverRows.registration(instanceId, true));
      if (rows.epoch() == null) {
        added.add(new Epoch(1, primary.timeline()).row());
      }
    }
    long millis = config.clock().millis();
    if (Math.abs(millis - rows.timeMillis()) > TIMESTAMP_REFRESH_PERIOD.toMillis()) {
      added.add(FailoverRows.time(millis));
    }
    return added;
  }

  /** Records a batch that this instance appended. Called before the batch is published. */
  public void appended(Head before, Batch batch) {
    apply(batch.meta());
    if (buffer != null) {
      buffer.add(BatchRange.of(before, batch), lastResponseNanos, config.clock().millis());
    }
  }

  /** Records batches that other instances appended. Called before they are published. */
  public void read(Head before, CommitLog.Changes page) {
    apply(page.meta());
    if (buffer != null) {
      buffer.add(before, page, lastResponseNanos, config.clock().millis());
    }
  }

  private void apply(List<MetaRow> changes) {
    FailoverRows changed = rows.with(changes);
    if (!changed.equals(rows)) {
      rows = changed;
      epoch = changed.epochNumber();
    }
    recordResponse();
  }

  /** Records that the whole log was reloaded. */
  public void reloaded(Head head, List<MetaRow> meta) {
    rows = FailoverRows.of(meta);
    if (buffer != null) {
      buffer.reloaded(head);
    }
  }

  /** Records a response from the current database server. May be called from any thread. */
  public void recordResponse() {
    lastResponseNanos = config.clock().nanoTime();
  }

  /** Requests a recovery before the log is used again. */
  public void requestRecovery() {
    due = true;
  }

  /**
   * Requests a recovery that also compares the log with the state recorded outside the database.
   */
  public void requestRecovery(KnownState state) {
    recorded = state;
    epoch = Math.max(epoch, state.epoch());
    due = true;
  }

  public boolean isDue() {
    return due;
  }

  /**
   * Runs a {@link Recovery}, and binds the log to the current server. The caller must then catch up
   * with or reload the log, and call {@link #recovered}.
   *
   * @param known the head that this instance has published
   * @param owner false while the store is a mirror
   */
  public void recover(Head known, boolean owner) throws LogException, InterruptedException {
    bind(null);
    Recovery recovery = new Recovery(log, config, this, known, owner);
    Inspected state;
    try {
      state = recovery.run();
    } finally {
      replayed.addAndGet(recovery.replayed());
    }
    rows = FailoverRows.of(state.rows());
    report(state.primary(), known, recovery.replayed());
    if (!state.primary().equals(primary)) {
      serverChanges.incrementAndGet();
    }
    primary = state.primary();
    epoch = rows.epochNumber();
    reportedTo = null;
    recorded = null;
    bind(primary);
  }

  private void report(Primary server, Head known, long batches) {
    boolean changed = !server.timeline().equals(primary.timeline());
    if (changed) {
      failovers.incrementAndGet();
    }
    RevisionSkip skip = rows.skip();
    if (skip != null && skip.to() > known.revision()) {
      LOG.atError()
          .addKeyValue("keptRevision", skip.from())
          .addKeyValue(
              "knownRevision",
              Math.max(known.revision(), recorded == null ? 0 : recorded.revision()))
          .addKeyValue("newRevision", skip.to())
          .addKeyValue(
              "lostKeys", buffer == null ? "unknown" : buffer.keysAfter(skip.from(), LOGGED_KEYS))
          .log(
              "the database may have lost acknowledged writes; clients must read everything again");
    } else if (changed) {
      LOG.atInfo()
          .addKeyValue("timeline", server.timeline())
          .addKeyValue("replayedBatches", batches)
          .log("the database has changed its timeline, and no write was lost");
    }
  }

  public void recovered() {
    due = false;
    recovered.run();
  }

  /** Sets the action to run after each recovery. The action must not block. */
  public void whenRecovered(Runnable action) {
    recovered = action;
  }

  /** Returns whether the store has skipped revisions since the given head. */
  public boolean hasSkipped(Head since) {
    return rows.skippedPast(since.revision());
  }

  /**
   * Returns how many times the database server has been found restarted or replaced. May be called
   * from any thread.
   */
  public int serverChanges() {
    return serverChanges.get();
  }

  /**
   * Returns the most recent revision skip, or null if the store has never skipped revisions. May be
   * called from any thread.
   */
  public @Nullable RevisionSkip lastSkip() {
    return rows.skip();
  }

  /**
   * Returns the number of the latest epoch that this instance has used. May be called from any
   * thread.
   */
  public long epoch() {
    return epoch;
  }

  /**
   * Returns the IDs of the instances that may acknowledge writes. May be called from any thread.
   */
  public Set<Long> registered() {
    return rows.registered();
  }

  /** Returns the meta row that registers or deregisters an instance. */
  public static MetaRow registration(long instanceId, boolean registered) {
    return FailoverRows.registration(instanceId, registered);
  }

  long instanceId() {
    return instanceId;
  }

  Timeline timeline() {
    return primary.timeline();
  }

  @Nullable KnownState recorded() {
    return recorded;
  }

  /** Records that this instance is about to report its latest head to the given database server. */
  void reporting(Primary server, FailoverRows stored) {
    if (!server.timeline().equals(primary.timeline())) {
      reportedTo = server;
      reportedEpoch = stored.epochNumber();
    }
  }

  /**
   * Returns whether this instance reported its head to another database server before returning to
   * the original one. That other server may be issuing new revisions from the reported head
   * onwards.
   */
  boolean hasReportedElsewhere(Primary server, FailoverRows stored) {
    return reportedTo != null
        && !reportedTo.timeline().equals(server.timeline())
        && stored.epochNumber() <= reportedEpoch
        && Objects.equals(stored.skip(), rows.skip());
  }

  /**
   * Returns the next batches to replay, or null if there are none or they must not be replayed, for
   * example because the outage has lasted too long.
   */
  ReplayBuffer.@Nullable Entry replayable(Inspected state) {
    ReplayBuffer.Entry next = buffer == null ? null : buffer.after(state.head());
    return next != null
            && !startsEpochOn(next.span(), state.primary())
            && !state.primary().timeline().isOnSameServerAs(primary.timeline())
            && config.clock().nanoTime() - lastResponseNanos <= config.outageMax().toNanos()
            && lastResponseNanos - next.nanos() <= config.gapMax().toNanos()
        ? next
        : null;
  }

  /**
   * Returns whether the given batches start an epoch on the given server. The check is needed
   * because two independently promoted standbys can get the same timeline ID. Replaying one
   * standby's epoch on the other would then end the recovery prematurely.
   */
  private static boolean startsEpochOn(BatchRange span, Primary server) {
    Epoch started =
        Epoch.findIn(
            span.meta().stream().filter(row -> row.bucket().equals(RewindableLog.BUCKET)).toList());
    return started != null && started.timeline().isOnSameServerAs(server.timeline());
  }

  long timeOf(ReplayBuffer.Entry batches) {
    return keepsHistory ? batches.millis() : Batch.UNKNOWN_TIME;
  }

  void forgetBatches() {
    if (buffer != null) {
      buffer.clear();
    }
  }
}
