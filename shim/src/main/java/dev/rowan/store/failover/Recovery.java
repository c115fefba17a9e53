package dev.rowan.store.failover;

import com.google.common.collect.Iterables;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.dialects.failover.RewindableLog.Inspected;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.store.failover.FailoverRows.Report;
import dev.rowan.store.model.FailoverConfig;
import dev.rowan.store.model.KnownState;
import dev.rowan.store.model.RevisionSkip;
import dev.rowan.store.model.RevisionSkip.Cause;
import dev.rowan.store.model.Term;
import dev.rowan.support.Throttle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A single attempt to bring the log into a state in which no revision number can be reused for a
 * different change. It blocks the sequencer's thread.
 *
 * <p>Instances append ordinary batches only on the timeline named by the store's {@link Epoch}. An
 * instance that finds a different timeline reports its latest head, and replays the batches that
 * are missing from the log. A final batch then starts the next epoch. That batch also skips
 * revisions, unless every registered instance has reported a head that the log contains. All of
 * these appends are compare-and-set operations, so any number of instances may recover
 * concurrently, or crash at any step.
 *
 * <pre>
 * old primary   … 97 98 99 100      instance A knows 100, B knows 99
 * new primary   … 97                B connects: reports 99, replays 98 and 99, waits for A
 *               … 97 98 99 100      A connects: reports 100, replays 100
 *               … 97 98 99 100 101  one of them appends the next epoch; no client notices
 * if A is dead  … 97 98 99 100'     B times out, and 100' skips a million revisions or more
 * </pre>
 */
final class Recovery {
  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

  /** How many times the log is inspected while waiting for the other instances to report. */
  private static final long PAUSES_PER_WAIT = 100;

  /**
   * The maximum time to wait for a promoted replica that is still applying batches beyond the heads
   * that the instances reported.
   */
  private static final Duration APPLYING_MAX = Duration.ofMinutes(30);

  private static final CommitLog.LoadVisitor IGNORED =
      new CommitLog.LoadVisitor() {
        @Override
        public void meta(MetaRow row) {}

        @Override
        public void row(
            long id, byte[] key, long createRevision, long version, long leaseId, int valueBytes) {}
      };

  private final RewindableLog log;
  private final FailoverConfig config;
  private final Failover failover;
  private final Head known;
  private final boolean owner;
  private final long startNanos;
  private final Throttle loggedWait = new Throttle(Duration.ofSeconds(10));

  /** The result of the last inspection. */
  private Inspected inspected;

  private FailoverRows rows;

  /**
   * When the recovery last made progress: either the log advanced towards a head that an instance
   * had reported, or another instance reported its head.
   */
  private long progressNanos;

  private boolean replaying;
  private long replayed;

  /**
   * Creates a recovery and inspects the log.
   *
   * @param known the latest head that this instance has published
   * @param owner false while the store is a mirror, which must preserve its source's revisions
   */
  Recovery(RewindableLog log, FailoverConfig config, Failover failover, Head known, boolean owner)
      throws LogException {
    this.log = log;
    this.config = config;
    this.failover = failover;
    this.known = known;
    startNanos = config.clock().nanoTime();
    progressNanos = startNanos;
    inspected = log.inspect();
    rows = FailoverRows.of(inspected.rows());
    this.owner = owner || hasLostOwnership();
  }

  /**
   * Returns whether the log has lost the mirror's takeover, although the store has already issued
   * revisions of its own since that takeover.
   */
  private boolean hasLostOwnership() throws LogException {
    KnownState recorded = failover.recorded();
    return recorded != null && recorded.owner() && !isAccountedFor(report(recorded));
  }

  /**
   * Runs the recovery, and returns the log's state once ordinary batches may be appended.
   *
   * @throws LogException.Corrupt if writes may have been lost and the store is configured to stop
   *     on data loss
   */
  Inspected run() throws LogException, InterruptedException {
    while (true) {
      try {
        if (step()) {
          return inspected;
        }
      } catch (LogException.Conflict | LogException.Rewound e) {
        LOG.atDebug().addKeyValue("error", e.getMessage()).log("another instance appended first");
      }
      inspect();
    }
  }

  /** Returns the number of batches that this instance has replayed. */
  long replayed() {
    return replayed;
  }

  private void inspect() throws LogException {
    Inspected before = inspected;
    int reports = rows.reports().size();
    inspected = log.inspect();
    rows = FailoverRows.of(inspected.rows());
    long awaited = rows.reports().values().stream().mapToLong(Report::position).max().orElse(0);
    // Batches beyond the reported heads must come from the replica's relay log.
    boolean applying =
        !applyWait().isZero() && config.clock().nanoTime() - startNanos < APPLYING_MAX.toNanos();
    if (!inspected.primary().equals(before.primary())
        || rows.reports().size() > reports
        || (inspected.head().position() > before.head().position()
            && (applying || inspected.head().position() <= awaited))) {
      progressNanos = config.clock().nanoTime();
    }
  }

  /** Performs one step of the recovery. Returns true if the recovery is complete. */
  private boolean step() throws LogException, InterruptedException {
    ChangesPage.checkSameStore(known, inspected.head());
    Timeline before = previousTimeline();
    boolean changed = !before.equals(inspected.primary().timeline());
    if (!owner) {
      return mirrorStep(changed);
    }
    Report own = ownReport();
    rejectFormerPrimary(changed, own);
    List<Report> missing = new ArrayList<>();
    for (Report report : Iterables.concat(List.of(own), rows.reports().values())) {
      if (!isAccountedFor(report)) {
        missing.add(report);
      }
    }
    if (!changed
        && missing.isEmpty()
        && !failover.hasReportedElsewhere(inspected.primary(), rows)) {
      return true;
    }
    if (log instanceof FailoverLog shared
        && !own.equals(rows.reports().get(failover.instanceId()))) {
      failover.reporting(inspected.primary(), rows);
      shared.report(own.row(failover.instanceId()));
    } else if (changed && missing.isEmpty() && unreportedInstances().isEmpty() && hasWitnesses()) {
      checkRestoreIsComplete(before);
      startEpoch();
    } else if (changed && mayStillRecover(before, missing)) {
      replayOrWait(before);
    } else {
      checkRestoreIsComplete(before);
      skip(before, missing);
    }
    return false;
  }

  /**
   * Returns the timeline of the stored epoch. Falls back to this instance's timeline if there is no
   * epoch yet, as in a store written by an earlier version.
   */
  private Timeline previousTimeline() {
    Epoch epoch = rows.epoch();
    return epoch == null ? failover.timeline() : epoch.timeline();
  }

  /**
   * Performs one recovery step for a mirror. If writes have been lost, the mirror stops, and copies
   * them from its source at the next startup.
   */
  private boolean mirrorStep(boolean changed) throws LogException {
    if (!logContains(report(known))) {
      throw new LogException.Corrupt(
          "the database went backwards: it was at revision %s, and is now at revision %s"
              .formatted(known.revision(), inspected.head().revision()),
          null);
    }
    if (changed) {
      startEpoch();
    }
    return !changed;
  }

  private Report report(Head head) {
    return new Report(
        inspected.primary().fingerprint(),
        rows.epochNumber(),
        head.position(),
        head.token(),
        head.revision());
  }

  private Report report(KnownState state) {
    Head head = state.head();
    return report(head != null ? head : new Head(Long.MAX_VALUE, state.revision(), -1, 0, 0));
  }

  /**
   * Returns the state that this instance reports for the recovery. This is normally its head. If
   * the log doesn't contain the state recorded outside the database, that state is reported
   * instead.
   */
  private Report ownReport() throws LogException {
    KnownState recorded = failover.recorded();
    return recorded == null || isAccountedFor(report(recorded)) ? report(known) : report(recorded);
  }

  private boolean isAccountedFor(Report report) throws LogException {
    return rows.skippedPast(report.revision()) || logContains(report);
  }

  private boolean logContains(Report report) throws LogException {
    Head head = inspected.head();
    if (report.position() > head.position() || report.revision() > head.revision()) {
      return false;
    }
    if (report.position() == head.position()) {
      return report.token() == head.token();
    }
    Long token = log.tokenAt(report.position(), inspected.primary());
    return token == null || token == report.token();
  }

  /**
   * Rejects a former primary, because using it would discard everything written since the failover.
   */
  private void rejectFormerPrimary(boolean changed, Report own) throws LogException {
    if (!changed
        && rows.epoch() != null
        && rows.epochNumber() < failover.epoch()
        && !rows.skippedPast(own.revision())) {
      String message =
          ("the server on timeline %s is a former primary: the store has moved on to "
                  + "another one. Stop it, and point the endpoint at the current primary. If it is "
                  + "a backup that you have restored, run rowan bump")
              .formatted(inspected.primary().timeline());
      throw new LogException.ServerChanged(message);
    }
  }

  /** Returns the registered instances that have not reported their head to this database server. */
  private List<Long> unreportedInstances() {
    Map<Long, Report> reports = rows.reports();
    return rows.registered().stream()
        .filter(instanceId -> {
          Report report = reports.get(instanceId);
          return report == null
              || report.fingerprint() != inspected.primary().fingerprint()
              || report.epoch() != rows.epochNumber();
        })
        .toList();
  }

  /**
   * Returns whether every acknowledged write must have been seen by a registered instance, so that
   * the instances' reports reveal any lost write. The result is false if no instance is registered,
   * because an instance may have started, written and stopped unnoticed.
   */
  private boolean hasWitnesses() {
    return !rows.registered().isEmpty();
  }

  private boolean mayStillRecover(Timeline before, List<Report> missing) {
    // Compare revisions too, because during a multi-page read an instance's revision advances
    // before its position does.
    Head head = inspected.head();
    boolean ahead =
        missing.stream()
            .allMatch(
                each -> each.position() > head.position() || each.revision() > head.revision());
    boolean awaited =
        isPromotion(before)
            ? ahead && (config.replays() || missing.isEmpty())
            : missing.isEmpty() && hasWitnesses();
    Duration limit = config.reportWait().plus(missing.isEmpty() ? Duration.ZERO : applyWait());
    return (awaited && !hasMadeNoProgressFor(limit))
        || (ahead && !hasMadeNoProgressFor(applyWait()));
  }

  private boolean isPromotion(Timeline before) {
    return inspected.primary().timeline().mayBePromotedFrom(before)
        && !inspected.primary().restored();
  }

  /**
   * Returns how long to wait for a promoted replica to apply its relay log. Replaying a batch too
   * early would conflict with its copy in the relay log.
   */
  private Duration applyWait() {
    return log instanceof FailoverLog shared && shared.appliesAfterPromotion()
        ? config.applyWait()
        : Duration.ZERO;
  }

  private boolean hasMadeNoProgressFor(Duration time) {
    return config.clock().nanoTime() - progressNanos >= time.toNanos();
  }

  private void replayOrWait(Timeline before) throws LogException, InterruptedException {
    ReplayBuffer.Entry next =
        isPromotion(before) && (replaying || hasMadeNoProgressFor(applyWait()))
            ? failover.replayable(inspected)
            : null;
    if (next == null) {
      if (loggedWait.tryAcquire()) {
        LOG.atInfo()
            .addKeyValue("silentInstances", unreportedInstances().size())
            .addKeyValue("position", inspected.head().position())
            .log(
                "writes are blocked until the other instances have reported and the log has "
                    + "stopped advancing");
      }
      Thread.sleep(config.reportWait().dividedBy(PAUSES_PER_WAIT));
      return;
    }
    try {
      if (((FailoverLog) log).append(next.span(), failover.timeOf(next), inspected.primary())) {
        replayed += next.span().heads().size();
      }
      replaying = true;
    } catch (LogException.Rejected e) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("the new primary rejected a replayed batch");
      failover.forgetBatches();
    }
  }

  /**
   * Reads the whole log to verify that a database restore has finished. MySQL restores a dump one
   * table at a time, so a batch appended during the restore would be partly overwritten. The check
   * is skipped if a standby was promoted.
   */
  private void checkRestoreIsComplete(Timeline before) throws LogException {
    if (!isPromotion(before) && log instanceof FailoverLog) {
      var _ = readFrom(log, inspected.primary(), () -> log.load(IGNORED));
    }
  }

  private interface Read<T> {
    T run() throws LogException;
  }

  /**
   * Runs an ordinary read, which a log refuses during a recovery unless it is bound to a server.
   */
  private static <T> T readFrom(RewindableLog log, Primary server, Read<T> read)
      throws LogException {
    if (!(log instanceof FailoverLog shared)) {
      return read.run();
    }
    shared.bind(server);
    try {
      return read.run();
    } finally {
      shared.bind(null);
    }
  }

  private Epoch nextEpoch() {
    return new Epoch(
        Math.max(rows.epochNumber(), failover.epoch()) + 1, inspected.primary().timeline());
  }

  private void startEpoch() throws LogException {
    Head head = inspected.head();
    List<MetaRow> meta = rows.completionRows(nextEpoch(), config.clock().millis());
    Batch batch = batch(head, head.revision(), head.compactRevision(), meta);
    var _ = ((FailoverLog) log).append(BatchRange.of(head, batch), 0, inspected.primary());
  }

  private void skip(Timeline before, List<Report> missing) throws LogException {
    boolean changed = !before.equals(inspected.primary().timeline());
    String evidence = evidence(before, missing);
    if (config.stops()) {
      throw new LogException.Corrupt(
          ("the database may have lost acknowledged writes: %s. Find the current database, or"
                  + " accept the loss with rowan bump. With --on-lost-writes=continue, Rowan accepts"
                  + " the loss automatically")
              .formatted(evidence),
          null);
    }
    long newest = Math.max(known.revision(), inspected.head().revision());
    for (Report report : missing) {
      newest = Math.max(newest, report.revision());
    }
    long amount = rows.revisionsToSkip(newest, failover.recorded(), config.clock().millis());
    Cause cause = changed && isPromotion(before) ? Cause.FAILOVER : Cause.RESTORE;
    var _ =
        skip(
            log,
            inspected,
            newest + amount,
            cause,
            changed ? nextEpoch() : rows.epoch(),
            config.clock().millis());
    LOG.atWarn().addKeyValue("reason", evidence).log("raised the revision and compacted the store");
  }

  private String evidence(Timeline before, List<Report> missing) throws LogException {
    if (!missing.isEmpty()) {
      KnownState recorded = failover.recorded();
      boolean ofRecord = recorded != null && !ownReport().equals(report(known));
      return "it went backwards to revision %s, but %s has seen revision %s"
          .formatted(
              inspected.head().revision(),
              recorded != null && ofRecord ? recorded.source() : "an instance",
              missing.stream().mapToLong(Report::revision).max().orElseThrow());
    }
    return "it is at revision %s on timeline %s instead of %s, and %s"
        .formatted(
            inspected.head().revision(),
            inspected.primary().timeline(),
            before,
            unreportedInstances().isEmpty()
                ? "no running instance can confirm that it is complete"
                : unreportedInstances().size()
                    + " of the registered instances did not report their latest revision");
  }

  /**
   * Appends the batch that raises the revision.
   *
   * @param epoch the epoch to store, or null if the log is a local file
   */
  static RevisionSkip skip(
      RewindableLog log,
      Inspected state,
      long revision,
      Cause cause,
      @Nullable Epoch epoch,
      long millis)
      throws LogException {
    var skip = new RevisionSkip(state.head().revision(), revision, millis, cause);
    List<MetaRow> meta = FailoverRows.of(state.rows()).completionRows(epoch, millis);
    meta.add(skip.row());
    MetaRows stored = readFrom(log, state.primary(), () -> MetaRows.read(log));
    meta.add(Term.rowAfterSkip(Term.of(stored.find(Term.BUCKET, Term.ID)), revision));
    log.skip(batch(state.head(), revision, revision, meta), state.primary());
    return skip;
  }

  private static Batch batch(Head head, long revision, long compactRevision, List<MetaRow> meta) {
    long token = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    return new Batch(
        token, head.position(), head.token(), revision, compactRevision, List.of(), meta);
  }
}
