package dev.rowan.store.failover;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.dialects.failover.RewindableLog.Inspected;
import dev.rowan.dialects.failover.Span;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.store.model.FailoverConfig;
import dev.rowan.store.model.KnownState;
import dev.rowan.store.model.RevisionSkip;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What an instance keeps so that it can recover when its database changes servers or loses writes:
 * its registration, its newest batches and the server that it uses. The sequencer's thread calls
 * it, unless a method says otherwise.
 */
public final class Failover {
  private static final Logger LOG = LoggerFactory.getLogger(Failover.class);

  /** The stored time is renewed at this age. An older time only makes a skip larger. */
  private static final Duration TIME_PERIOD = Duration.ofMinutes(10);

  /** Keys that the log line about lost writes names. */
  private static final int LOGGED_KEYS = 20;

  /**
   * Epochs that {@link #bump} skips. The server that the operator has chosen must outrank those
   * that were abandoned, whose later epochs it doesn't know.
   */
  private static final long BUMPED_EPOCHS = 1_000_000;

  private final RewindableLog log;
  private final FailoverConfig config;
  private final Peers peers;
  private final boolean keepsHistory;

  /** Null unless batches may be replayed. */
  private final @Nullable ReplayBuffer buffer;

  private final AtomicLong failovers = new AtomicLong();
  private final AtomicLong replayed = new AtomicLong();

  /** As of the head that this instance has published, or a later one. */
  private volatile FailoverRows rows;

  /** The server that the log was last bound to. */
  private Primary primary;

  private final AtomicInteger serverChanges = new AtomicInteger();

  /** The newest epoch that this instance has used. */
  private volatile long epoch;

  /** The server that has this instance's report, until the recovery ends. */
  private @Nullable Primary reportedTo;

  private long reportedEpoch;
  private @Nullable KnownState recorded;
  private boolean due = true;

  /** When the server last answered. Any thread. */
  private volatile long contactNanos;

  private volatile Runnable recovered = () -> {};
  private volatile boolean missing;
  private volatile Runnable missingChanged = () -> {};

  /** This instance among those that share the log. Any thread. */
  public interface Peers {
    long id();

    /** Whether a live instance has a version that doesn't register. */
    boolean hasEarlierVersion();

    /** Whether all instances read renewals from notices, even those that were suspended. */
    boolean readNotices();
  }

  /**
   * Binds a log to its present server, before the log is loaded. Blocks.
   *
   * @param bufferBytes memory for the batches that may be replayed
   */
  public Failover(
      RewindableLog log, FailoverConfig config, Peers peers, long bufferBytes, boolean keepsHistory)
      throws LogException {
    this.log = log;
    this.config = config;
    this.peers = peers;
    contactNanos = config.nanoTime().getAsLong();
    this.keepsHistory = keepsHistory;
    buffer = isShared() && config.replays() ? new ReplayBuffer(bufferBytes, config.gapMax()) : null;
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
   * Raises the revision of a store that no instance serves.
   *
   * @param amount added to the newest revision that the store or the record knows
   */
  public static RevisionSkip bump(RewindableLog log, long amount, @Nullable KnownState recorded)
      throws LogException {
    Inspected state = log.inspect();
    FailoverRows rows = FailoverRows.of(state.rows());
    long newest = Math.max(state.head().revision(), recorded == null ? 0 : recorded.revision());
    for (FailoverRows.Report report : rows.reports().values()) {
      newest = Math.max(newest, report.revision());
    }
    if (amount > RowId.REVISION_MAX - newest) {
      throw new IllegalArgumentException(
          "--by is too large: revisions go up to " + RowId.REVISION_MAX);
    }
    long number =
        Math.max(rows.epochNumber(), recorded == null ? 0 : recorded.epoch()) + BUMPED_EPOCHS;
    Epoch epoch = log instanceof FailoverLog ? new Epoch(number, state.primary().timeline()) : null;
    return Recovery.skip(log, state, newest + amount, RevisionSkip.Cause.COMMAND, epoch);
  }

  /** Whether an instance has found a loss in the log, and has stopped before it was resolved. */
  public static boolean hasReportedLoss(RewindableLog log) throws LogException {
    return !FailoverRows.of(log.inspect().rows()).reports().isEmpty();
  }

  /**
   * Exports the failovers and their outcomes. Called once.
   *
   * @param failover null for a quorum's member, which exports zeros
   */
  public static void register(@Nullable Failover failover, Registrar register) {
    register.counter(
        "Changes of the database's timeline, by a promotion or a restore.",
        () -> failover == null ? 0 : failover.failovers.get(),
        "rowan_database_failovers_total");
    register.counter(
        "Batches that this instance appended again after a failover.",
        () -> failover == null ? 0 : failover.replayed.get(),
        "rowan_replayed_batches_total");
    register.gauge(
        "When the store last skipped revisions because writes may be lost; 0 if never.",
        () -> {
          RevisionSkip skip = failover == null ? null : failover.lastSkip();
          boolean lost = skip != null && skip.cause() != RevisionSkip.Cause.COMMAND;
          return skip != null && lost ? skip.timeMillis() / 1000.0 : 0;
        },
        "rowan_lost_writes_timestamp_seconds");
  }

  /** The rows that the next batch must carry. */
  public List<MetaRow> rowsToAppend() {
    if (!isShared()) {
      return List.of();
    }
    List<MetaRow> added = new ArrayList<>(0);
    if (!rows.isRegistered(peers.id())) {
      added.add(FailoverRows.registration(peers.id(), true));
      if (rows.epoch() == null) {
        added.add(new Epoch(1, primary.timeline()).row());
      }
    }
    long millis = System.currentTimeMillis();
    if (Math.abs(millis - rows.timeMillis()) > TIME_PERIOD.toMillis()) {
      added.add(FailoverRows.time(millis));
    }
    return added;
  }

  /** Whether renewals of leases may be written as notices. */
  public boolean renewsByNotice() {
    return isShared() && peers.readNotices();
  }

  /** Notes a batch of this instance, before it is published. */
  public void appended(Head before, Batch batch) {
    apply(batch.meta());
    if (buffer != null) {
      buffer.add(Span.of(before, batch), contactNanos, System.currentTimeMillis());
    }
  }

  /** Notes batches of other instances, before they are published. */
  public void read(Head before, CommitLog.Changes page) {
    apply(page.meta());
    if (buffer != null) {
      buffer.add(before, page, contactNanos, System.currentTimeMillis());
    }
  }

  private void apply(List<MetaRow> changes) {
    FailoverRows changed = rows.with(changes);
    if (!changed.equals(rows)) {
      rows = changed;
      epoch = changed.epochNumber();
    }
    answered();
  }

  /** Notes that the whole log was loaded again. */
  public void reloaded(Head head, List<MetaRow> meta) {
    rows = FailoverRows.of(meta);
    if (buffer != null) {
      buffer.reloaded(head);
    }
  }

  /** Notes that the bound server has answered. Any thread. */
  public void answered() {
    contactNanos = config.nanoTime().getAsLong();
    setMissing(false);
  }

  /** Notes a failure of the log. Any thread that may block. */
  public void failed(LogException failure) {
    // A database that is unavailable may come back empty, after this process has been restarted.
    if (Outages.isStoreMissing(failure) || (isShared() && Outages.mayPass(failure))) {
      setMissing(true);
    }
  }

  private void setMissing(boolean value) {
    if (missing != value) {
      missing = value;
      if (!value) {
        serverChanges.incrementAndGet(); // MySQL doesn't show a restart
      }
      missingChanged.run();
    }
  }

  /** Whether the store was gone, or its database unavailable, at the last attempt. Any thread. */
  public boolean isMissing() {
    return missing;
  }

  /** Sets what runs when {@link #isMissing} changes. It may block. */
  public void whenMissingChanges(Runnable action) {
    missingChanged = action;
  }

  /** Asks for a recovery before the log is used again. */
  public void require() {
    due = true;
  }

  /** Asks for a recovery that also compares the log with a record outside the database. */
  public void require(KnownState state) {
    recorded = state;
    epoch = Math.max(epoch, state.epoch());
    due = true;
  }

  public boolean isDue() {
    return due;
  }

  /**
   * Runs a {@link Recovery}, and binds the log to its server. The caller then reads or loads the
   * log, and calls {@link #recovered}.
   *
   * @param known the head that this instance has published
   * @param owner false while the store follows another one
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

  /** Sets what runs after each recovery. It must not block. */
  public void whenRecovered(Runnable action) {
    recovered = action;
  }

  /** Whether the store has skipped revisions since a head. */
  public boolean hasSkipped(Head since) {
    return rows.skippedPast(since.revision());
  }

  /** How often the database server may have been restarted or replaced. Any thread. */
  public int serverChanges() {
    return serverChanges.get();
  }

  /** Null if the store has never skipped revisions. Any thread. */
  public @Nullable RevisionSkip lastSkip() {
    return rows.skip();
  }

  /** The number of the newest epoch that this instance has used. Any thread. */
  public long epoch() {
    return epoch;
  }

  /** The instances that may acknowledge writes. Any thread. */
  public Set<Long> registered() {
    return rows.registered();
  }

  /** The row that registers an instance, or removes it. */
  public static MetaRow registration(long instanceId, boolean registered) {
    return FailoverRows.registration(instanceId, registered);
  }

  long instanceId() {
    return peers.id();
  }

  boolean sharesWithEarlierVersion() {
    return peers.hasEarlierVersion();
  }

  Timeline timeline() {
    return primary.timeline();
  }

  @Nullable KnownState recorded() {
    return recorded;
  }

  /** Notes that a server is about to get this instance's report. */
  void reporting(Primary server, FailoverRows stored) {
    if (!server.timeline().equals(primary.timeline())) {
      reportedTo = server;
      reportedEpoch = stored.epochNumber();
    }
  }

  /**
   * Whether this instance is back on its former server after it reported to another one. That one
   * may issue the revisions that follow the reported head.
   */
  boolean hasReportedElsewhere(Primary server, FailoverRows stored) {
    return reportedTo != null
        && !reportedTo.timeline().equals(server.timeline())
        && stored.epochNumber() <= reportedEpoch
        && Objects.equals(stored.skip(), rows.skip());
  }

  /** The next batches to append again; null if there are none, or the limits forbid it. */
  ReplayBuffer.@Nullable Entry replayable(Inspected state) {
    ReplayBuffer.Entry next = buffer == null ? null : buffer.after(state.head());
    return next != null
            && !startsEpochOn(next.span(), state.primary())
            && !state.primary().timeline().hasServerOf(primary.timeline())
            && config.nanoTime().getAsLong() - contactNanos <= config.outageMax().toNanos()
            && contactNanos - next.nanos() <= config.gapMax().toNanos()
        ? next
        : null;
  }

  /**
   * Two standbys that are promoted apart can get the same timeline ID. The epoch of the first one
   * would end the recovery on the second.
   */
  private static boolean startsEpochOn(Span span, Primary server) {
    Epoch started =
        Epoch.in(
            span.meta().stream().filter(row -> row.bucket().equals(RewindableLog.BUCKET)).toList());
    return started != null && started.timeline().hasServerOf(server.timeline());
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
