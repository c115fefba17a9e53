package dev.rowan.features.backup.continuous;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.ArchivedSnapshot;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestorePoint;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.LastWrite;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.store.Store;
import dev.rowan.store.model.PruningHold;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs a continuous backup in three steps, each of which {@link Backups} repeats on its own
 * thread. {@link #archiveChanges} uploads a segment, and {@link #beat} uploads a heartbeat. {@link
 * #maintainGenerations} does the long-running work: snapshots, retention and restore drills. None
 * of these methods throws; failures are reported to the {@link BackupStatus}.
 */
final class Archiver {

  private static final Logger log = LoggerFactory.getLogger(Archiver.class);

  /**
   * The interval between checks of the current generation. It is also the retry delay after this
   * store was refused as the archive's writer.
   */
  static final Duration FENCE_PERIOD = Duration.ofMinutes(1);

  static final Duration RETENTION_PERIOD = Duration.ofHours(1);

  /** The maximum delay before retrying after a failed call to the bucket. */
  private static final Duration RETRY_MAX = Duration.ofSeconds(10);

  /**
   * The delay after a failed snapshot upload, as a multiple of the time it took to read the store.
   */
  private static final int SNAPSHOT_PAUSE_FACTOR = 10;

  /**
   * The number of consecutive backup intervals in which the current generation can't be checked,
   * although uploads succeed, before a new generation is started.
   */
  private static final int FAILED_CHECKS_MAX = 30;

  /**
   * The number of backup intervals between startup and the first restore drill. The delay ensures
   * that the drill has segments to restore.
   */
  private static final int DRILL_AFTER_INTERVALS = 6;

  private final GenerationWriter.Shared shared;
  private final Store store;
  private final Archive archive;
  private final Clocks clocks;
  private final WriterRole role;
  private final BackupStatus status;
  private final Heartbeat heartbeat;
  private final Fence fence;
  private final DrillRunner drillRunner;
  private final BackupChecks checks;

  private final TaskSchedule snapshot;
  private final TaskSchedule retention;
  private final TaskSchedule drill;
  private final TaskSchedule fenceCheck;

  /** The latest generation whose snapshot is complete. Set by {@link #maintainGenerations}. */
  private volatile @Nullable GenerationWriter newest;

  /** The generation to which the last segment was written. */
  @GuardedBy("this")
  private @Nullable GenerationWriter writing;

  /** The number of consecutive checks that could not read the bucket. */
  @GuardedBy("this")
  private int failedChecks;

  /**
   * The latest generation number that this process has claimed. Only accessed by
   * maintainGenerations.
   */
  private long claimed;

  /**
   * Whether the message about waiting for another writer has been logged. Only accessed by
   * maintainGenerations.
   */
  private boolean waitLogged;

  /**
   * Whether {@link #expire} has just deleted a generation, and is due to run once more to check the
   * remaining ones. Only accessed by maintainGenerations.
   */
  private boolean rechecking;

  /** Whether this process was the leader at the last heartbeat. Only accessed by beat. */
  private boolean wasLeader;

  private volatile boolean stopping;
  private final CompletableFuture<Void> examined = new CompletableFuture<>();

  /**
   * Prepares the backup of a store. It must be called before any client writes to the store.
   *
   * @param writeSoon requests a call to {@link #archiveChanges}; must not block
   */
  Archiver(
      Store store,
      Archive archive,
      BackupConfig config,
      Clocks clocks,
      WriterRole role,
      Runnable writeSoon) {
    this.store = store;
    this.archive = archive;
    this.clocks = clocks;
    this.role = role;
    status = new BackupStatus(clocks, role.leads());
    heartbeat = new Heartbeat(archive, clocks);
    shared =
        new GenerationWriter.Shared(store, archive, config, clocks, status, heartbeat, writeSoon);
    fence = new Fence(shared, role);
    drillRunner = new DrillRunner(shared, (_, _) -> checkRunning());
    checks = new BackupChecks(shared, retryPause(config));
    snapshot = new TaskSchedule(clocks);
    retention = new TaskSchedule(clocks);
    drill = new TaskSchedule(clocks);
    fenceCheck = new TaskSchedule(clocks);
  }

  BackupStatus status() {
    return status;
  }

  /**
   * Returns a future that completes once the first comparison of the store with the archive has
   * finished or proved impossible.
   */
  CompletableFuture<Void> examined() {
    return examined;
  }

  /** Returns the delay before a failed call to the bucket is retried. */
  static Duration retryPause(BackupConfig config) {
    return config.interval().compareTo(RETRY_MAX) < 0 ? config.interval() : RETRY_MAX;
  }

  interface Work {
    void run() throws IOException, LogException, CommandException;
  }

  private boolean attempt(BackupTask task, Work work) {
    return outcome(task, work) == null;
  }

  /**
   * Runs a task and reports its success or failure to the status. Returns the failure, or null on
   * success.
   */
  private @Nullable Exception outcome(BackupTask task, Work work) {
    Exception failure = failure(task, work);
    if (failure == null) {
      status.succeeded(task);
    }
    return failure;
  }

  /** Runs a task and reports only a failure to the status. Returns whether the task succeeded. */
  private boolean runReportingFailure(BackupTask task, Work work) {
    return failure(task, work) == null;
  }

  private @Nullable Exception failure(BackupTask task, Work work) {
    try {
      work.run();
      return null;
    } catch (IOException | LogException | CommandException | RuntimeException e) {
      if (!stopping || task == BackupTask.SEGMENT) {
        status.failed(task, e);
      }
      return e;
    }
  }

  /** Uploads the changes since the last call. Returns false if that failed. */
  @SuppressWarnings("GuardedBy") // The lambda runs before this method returns.
  synchronized boolean archiveChanges() {
    GenerationWriter before = writing;
    GenerationWriter writer = newest;
    writing = writer;
    if (before != null && (!before.equals(writer) || before.isEnded())) {
      before.end();
      discard(before);
    }
    if (writer == null || writer.isEnded()) {
      return true;
    }
    // A former leader finishes its generation by uploading its remaining changes, all of which are
    // committed.
    boolean last = !role.isLeading();
    boolean written = attempt(BackupTask.SEGMENT, () -> write(writer));
    if (last) {
      writer.end();
    }
    return written;
  }

  /**
   * Checks, between two segment uploads, that a restore would still use the current generation.
   * This is needed if the backup interval is longer than {@link #FENCE_PERIOD}.
   */
  @SuppressWarnings("GuardedBy") // The lambda runs before this method returns.
  synchronized void checkGeneration() {
    GenerationWriter writer = writing;
    if (writer != null && !writer.isEnded() && fenceCheck.isDue()) {
      var _ =
          attempt(
              BackupTask.SEGMENT,
              () -> {
                BucketException checkFailure = check(writer);
                if (checkFailure != null) {
                  throw checkFailure;
                }
              });
    }
  }

  private static void discard(GenerationWriter writer) {
    try {
      writer.discard();
    } catch (IOException e) {
      log.debug("closing a temporary file failed", e);
    }
  }

  @GuardedBy("this")
  private void write(GenerationWriter writer) throws IOException, LogException {
    try {
      // If this instance has stopped being the archive's writer, another instance may have become
      // the writer since.
      boolean mayHaveLostArchive = role.isLeading() && !heartbeat.isHolding();
      BucketException checkFailure =
          mayHaveLostArchive || fenceCheck.isDue() ? check(writer) : null;
      writer.write();
      if (checkFailure != null) {
        if (++failedChecks >= FAILED_CHECKS_MAX) {
          failedChecks = 0;
          writer.requestReplacement();
        }
        throw checkFailure;
      }
    } catch (LogException.Corrupt | ClosedChannelException e) {
      // A segment's file is closed if its upload is aborted during a read, so it can't be retried.
      writer.end();
      throw e;
    } catch (LogException.Pruned e) {
      writer.end();
      log.atWarn()
          .addKeyValue("generation", writer.generation().name())
          .addKeyValue("revision", writer.archived().head().revision())
          .log("changes were pruned before they were archived; starting a new generation");
    }
  }

  /**
   * Checks that a restore would still choose this generation and find its objects.
   *
   * @return the exception if reading the bucket failed, which must not stop uploads; otherwise null
   */
  @GuardedBy("this")
  private @Nullable BucketException check(GenerationWriter writer) throws IOException {
    try {
      fence.check(writer.generation().name());
      writer.checkStored();
      fenceCheck.after(FENCE_PERIOD);
      failedChecks = 0;
      return null;
    } catch (BucketException e) {
      return e;
    } catch (ArchiveException e) {
      writer.abandon();
      throw e;
    }
  }

  /** Uploads a heartbeat to show that this process is still writing the archive. */
  void beat() {
    if (stopping && !heartbeat.isHolding()) {
      return;
    }
    // A former leader gets one more heartbeat period to upload its last segment. The wait is
    // limited because its disk may be stalled.
    boolean ledBefore = wasLeader;
    boolean leads = role.isLeading();
    // An instance that can't reach its database also offers the writer role to other instances,
    // because it would not notice a change of leader. It still sends heartbeats, so that a standby
    // doesn't restore from the archive during a database outage.
    wasLeader = leads && !(role.shared() && store.isStalled());
    Pulse.State state =
        wasLeader || (ledBefore && isWriting()) ? Pulse.State.RUNS : Pulse.State.YIELDED;
    if (!leads && state == Pulse.State.YIELDED) {
      var _ = runReportingFailure(BackupTask.WRITER, () -> heartbeat.beat(state));
    } else if (heartbeat.isHolding() || heartbeat.hasYielded()) {
      var _ =
          attempt(
              BackupTask.WRITER,
              () -> {
                fence.resume();
                heartbeat.beat(state);
              });
    }
  }

  /** Runs any long-running tasks that are due. */
  void maintainGenerations() {
    if (!runReportingFailure(BackupTask.SNAPSHOT, fence::begin)) {
      return;
    }
    if (checks.isPermissionsDue()) {
      var _ = attempt(BackupTask.PERMISSIONS, checks::permissions);
    }
    if (!role.isLeading()) {
      runAsStandby();
      return;
    }
    GenerationWriter writer = newest;
    if ((writer == null || writer.isEnded() || writer.isFull()) && snapshot.isDue()) {
      var _ = runReportingFailure(BackupTask.SNAPSHOT, this::beginGeneration);
    }
    GenerationWriter current = newest;
    if (current == null || current.isEnded() || stopping) {
      return;
    }
    if (retention.isDue()) {
      expire(claimed);
    }
    if (drill.isDue()) {
      drill.after(FENCE_PERIOD);
      var _ =
          runReportingFailure(
              BackupTask.DRILL, () -> drill.after(drillRunner.run(current, this::archiveChanges)));
    }
  }

  private void runAsStandby() {
    examined.complete(null);
    if (isWriting()) {
      shared.writeSoon().run();
    }
    // The delay after a failure ends together with its report. Otherwise, if this process is
    // elected again, it would archive nothing without showing a reason.
    status.resetAsNonWriter();
    snapshot.after(Duration.ZERO);
    if (checks.isWriterDue()) {
      var _ = attempt(BackupTask.WRITER, checks::writer);
    }
    if (checks.isKeysDue()) {
      var _ = attempt(BackupTask.KEY, checks::keys);
    }
  }

  private void beginGeneration() throws IOException, LogException {
    snapshot.after(retryPause(shared.config()));
    Fence.Offer offer;
    try {
      offer = fence.examine();
    } catch (ArchiveException e) {
      snapshot.after(FENCE_PERIOD);
      throw e;
    } finally {
      examined.complete(null);
    }
    RestorePoint before = offer.end().newest();
    if (newest == null && before != null) {
      // Measure the lag from the latest archived point, so that a crash loop doesn't reset the lag
      // to 0 at every startup.
      status.lagAtLeast(Duration.between(before.time(), clocks.now()));
    }
    if (offer.writer() == WriterLiveness.Verdict.UNKNOWN) {
      if (!waitLogged) {
        log.atInfo()
            .addKeyValue("archive", archive)
            .log("waiting to see whether the archive's last writer is still running");
      }
      waitLogged = true;
      snapshot.after(shared.config().heartbeat());
      return;
    }
    if (!role.isLeading()) {
      // A stalled disk can delay the examination until after an election. A claim would then make
      // the new leader wait for this process.
      return;
    }
    try {
      if (offer.writer() == WriterLiveness.Verdict.SILENT) {
        throw new IOException(
            archive
                + " does not accept writes, so it is impossible to tell whether its last writer"
                + " is still running");
      }
      begin(offer);
      status.succeeded(BackupTask.SNAPSHOT);
    } catch (IOException e) {
      // The bucket may be full, so expired generations are deleted to free space.
      if (!(e instanceof ArchiveException) && !stopping) {
        expire(offer.end().highest() + 1);
      }
      throw e;
    }
  }

  private void begin(Fence.Offer offer) throws IOException, LogException {
    String name = fence.claim(offer, claimed);
    claimed = Generation.number(name);
    var _ = runReportingFailure(BackupTask.WRITER, () -> heartbeat.beat(Pulse.State.RUNS));
    // The files of an interrupted snapshot are deleted first, so that a crash loop leaves at most
    // one unfinished snapshot behind.
    var _ =
        runReportingFailure(
            BackupTask.RETENTION, () -> new GenerationExpiry(archive, claimed).deleteUnfinished());
    PruningHold hold = store.backup().holdPruning("backup", shared.holdMax());
    long began = clocks.millis();
    Duration pause = retryPause(shared.config());
    try (var taken =
        ArchivedSnapshot.take(
            store, archive, name, inherited(offer), shared.config().directory(), clocks.wall())) {
      pause = pause.plus(clocks.since(began).multipliedBy(SNAPSHOT_PAUSE_FACTOR));
      hold.advance(taken.ready().getHead().getRevision());
      hold.yieldTo(shared.writeSoon());
      long bytes = taken.upload(archive);
      status.addUploaded(bytes);
      fence.check(name);
      // Record the writers' total uptime only after the upload. Retention measures age by that
      // uptime, so an earlier value could make previous generations expire too soon.
      Ready.Builder completed = taken.ready().toBuilder().setRunningMs(heartbeat.runningMillis());
      if (shared.hasOnlyExpired(taken.ready(), completed.getHead().getRevision())) {
        completed.setInheritedRevision(completed.getHead().getRevision());
      }
      Ready ready = completed.build();
      archive.put(name, ready);
      // The old generation is extended past the snapshot, so that no revision falls between the two
      // generations.
      var _ = archiveChanges();
      activateGeneration(
          new GenerationWriter(shared, new Generation(name, true, ready, null), hold, began, bytes),
          began);
    } catch (IOException | LogException | RuntimeException e) {
      hold.close();
      snapshot.after(pause);
      throw e;
    }
  }

  private static Ready inherited(Fence.Offer offer) {
    LastWrite last = offer.end().lastWrite();
    return last == null
        ? Ready.getDefaultInstance()
        : Ready.newBuilder()
            .setInherited(last)
            .setInheritedRevision(offer.inheritedRevision())
            .build();
  }

  private void activateGeneration(GenerationWriter writer, long began) {
    GenerationWriter before = newest;
    if (before == null || before.isEnded()) {
      status.setArchivedAt(began);
      heartbeat.setNewest(writer.archived().point().name());
    }
    newest = writer;
    if (before == null) {
      drill.after(shared.config().interval().multipliedBy(DRILL_AFTER_INTERVALS));
    } else {
      before.end();
      drillRunner.setEnded(before);
      drill.after(Duration.ZERO);
    }
    shared.writeSoon().run();
    retention.after(Duration.ZERO);
    Ready ready = Objects.requireNonNull(writer.generation().ready());
    log.atInfo()
        .addKeyValue("archive", archive)
        .addKeyValue("generation", writer.generation().name())
        .addKeyValue("revision", ready.getHead().getRevision())
        .addKeyValue("bytes", ready.getBytes())
        .log("began a generation of the backup");
  }

  /**
   * Deletes the expired generations and audits the remaining ones.
   *
   * @param own the generation number below which unfinished generations count as abandoned
   */
  private void expire(long own) {
    retention.after(FENCE_PERIOD);
    var _ =
        attempt(
            BackupTask.RETENTION,
            () -> {
              GenerationExpiry expiry = new GenerationExpiry(archive, own);
              var _ =
                  attempt(
                      BackupTask.KEY,
                      () -> ArchiveAudit.checkKeys(archive.withKeysOnDisk(), expiry.kept()));
              Drills drills = Drills.read(archive.bucket(), clocks.now());
              Exception audit =
                  outcome(
                      BackupTask.AUDIT,
                      () -> ArchiveAudit.checkObjects(archive, expiry.kept(), drills, status));
              Drills.Mark passed = drills.lastPassed();
              status.setLastPassedDrill(passed == null ? Instant.EPOCH : passed.time());
              int before = expiry.kept().size();
              expiry.deleteExpired(
                  spared(passed),
                  heartbeat.runningMillis() - shared.config().retention().toMillis());
              drills.deleteOld(archive.bucket(), expiry.kept());
              // If a bucket request failed, the audit is incomplete, so retry it in a minute
              // instead of an hour.
              Duration pause = audit instanceof BucketException ? FENCE_PERIOD : RETENTION_PERIOD;
              // After a deletion, check the remaining generations again, but only once. MinIO keeps
              // listing deleted directories in a versioned bucket, so every pass would otherwise
              // trigger another.
              rechecking = !rechecking && expiry.kept().size() < before;
              retention.after(rechecking ? Duration.ZERO : pause);
            });
  }

  /**
   * Returns the generations that must be retained: the last one that passed a drill, and the one
   * currently being written.
   */
  private Set<String> spared(Drills.@Nullable Mark passed) {
    GenerationWriter writer = newest;
    return Stream.of(
            passed == null ? "" : passed.generation(),
            writer == null ? "" : writer.generation().name())
        .collect(Collectors.toSet());
  }

  private void checkRunning() {
    if (stopping) {
      throw new CancellationException("the server is shutting down");
    }
  }

  /** Starts the shutdown, which cancels a running restore drill. May be called from any thread. */
  void beginStop() {
    stopping = true;
  }

  /** Returns whether a generation is currently accepting segments. */
  boolean isWriting() {
    GenerationWriter writer = newest;
    return writer != null && !writer.isEnded();
  }

  /**
   * Uploads the remaining changes, and records that this process has stopped writing to the
   * archive. Returns whether all changes were archived.
   */
  boolean finish() {
    stopping = true;
    boolean whole = archiveChanges() && (isWriting() || !role.isLeading());
    Pulse.State state = role.shared() ? Pulse.State.YIELDED : Pulse.State.STOPPED;
    var _ = runReportingFailure(BackupTask.WRITER, () -> heartbeat.beat(state));
    return whole;
  }

  /** Releases the pruning hold and the temporary file. */
  synchronized void end() {
    GenerationWriter writer = newest;
    if (writer != null) {
      writer.end();
    }
    var _ = archiveChanges();
  }
}
