package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.archive.ArchiveException;
import dev.rowan.backup.archive.ArchivedSnapshot;
import dev.rowan.backup.archive.Generation;
import dev.rowan.backup.archive.Point;
import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.store.Store;
import dev.rowan.store.compaction.Pruner;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work of a continuous backup, in two steps that {@link Backups} repeats on a thread each.
 * {@link #archiveChanges} uploads a segment. {@link #keepUp} does whatever takes longer: snapshots,
 * the retention and drills. Neither throws: a failure goes to the {@link BackupStatus}.
 */
final class Archiver {
  private static final Logger log = LoggerFactory.getLogger(Archiver.class);

  /** Time between two looks for a later writer, and between two attempts after a refusal. */
  private static final Duration FENCE_PERIOD = Duration.ofMinutes(1);

  private static final Duration RETENTION_PERIOD = Duration.ofHours(1);

  /** Longest pause after a failure of the bucket. */
  private static final Duration RETRY_MAX = Duration.ofSeconds(10);

  /** After a failed upload, the pause is this many times as long as reading the store took. */
  private static final int SNAPSHOT_PAUSE_FACTOR = 10;

  /** A drill waits this many intervals after a start, so that there are segments to restore. */
  private static final int DRILL_AFTER_INTERVALS = 6;

  private final GenerationWriter.Shared shared;
  private final Store store;
  private final Archive archive;
  private final InstantSource clock;
  private final BackupStatus status;
  private final Fence fence;

  private final Due permissions;
  private final Due snapshot;
  private final Due retention;
  private final Due drill;
  private final Due fenceCheck;

  /** The newest generation that is ready. Set by {@link #keepUp}. */
  private volatile @Nullable GenerationWriter newest;

  /** The generation that got the last segment. Guarded by this object. */
  private @Nullable GenerationWriter writing;

  // Used by keepUp.
  private long claimed;
  private boolean permitted;

  private volatile boolean stopping;

  /**
   * Prepares the backup of a store that no client has written to yet.
   *
   * @param writeSoon asks for a call of {@link #archiveChanges}. Must not block
   */
  Archiver(
      Store store, Archive archive, BackupConfig config, InstantSource clock, Runnable writeSoon) {
    this.store = store;
    this.archive = archive;
    this.clock = clock;
    this.status = new BackupStatus(clock, store.leadership()::leads);
    this.shared = new GenerationWriter.Shared(store, archive, config, clock, status, writeSoon);
    this.fence = new Fence(store, archive);
    permissions = new Due(clock);
    snapshot = new Due(clock);
    retention = new Due(clock);
    drill = new Due(clock);
    fenceCheck = new Due(clock);
  }

  BackupStatus status() {
    return status;
  }

  /** The pause before a failed call of the bucket is repeated. */
  Duration retryPause() {
    Duration interval = shared.config().interval();
    return interval.compareTo(RETRY_MAX) < 0 ? interval : RETRY_MAX;
  }

  private interface Work {
    void run() throws IOException, LogException, CommandException;
  }

  private boolean attempt(BackupTask task, Work work) {
    try {
      work.run();
      status.succeeded(task);
      return true;
    } catch (IOException | LogException | CommandException | RuntimeException e) {
      if (!stopping || task == BackupTask.SEGMENT) {
        status.failed(task, e);
      }
      return false;
    }
  }

  /** Uploads the changes since the last call. Returns false if that failed. */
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
    // A former leader ends its generation with what it has. All of that is committed.
    boolean last = !store.leadership().leads();
    boolean written = attempt(BackupTask.SEGMENT, () -> write(writer));
    if (last) {
      writer.end();
    }
    return written;
  }

  private static void discard(GenerationWriter writer) {
    try {
      writer.discard();
    } catch (IOException e) {
      log.debug("closing a temporary file failed", e);
    }
  }

  private void write(GenerationWriter writer) throws IOException, LogException {
    try {
      if (fenceCheck.isDue()) {
        fence.check(writer.generation().name());
        fenceCheck.after(FENCE_PERIOD);
      }
      writer.write();
    } catch (ArchiveException | LogException.Corrupt e) {
      writer.end();
      throw e;
    } catch (LogException.Pruned e) {
      writer.end();
      log.atWarn()
          .addKeyValue("generation", writer.generation().name())
          .addKeyValue("revision", writer.archived().head().revision())
          .log("changes were pruned before they were archived; a new generation begins");
    }
  }

  /** Lets pruning continue if the store needs the space. Never blocks. */
  void yieldToQuota() {
    GenerationWriter writer = newest;
    if (writer != null && store.maintenance().quota().isNear()) {
      writer.urge();
    }
  }

  /** Does the long work that is due. */
  void keepUp() {
    if (!permitted && permissions.isDue()) {
      permitted =
          attempt(
              BackupTask.PERMISSIONS,
              () -> Permissions.check(archive, store.identity().memberId()));
      permissions.after(retryPause());
    }
    if (!store.leadership().leads()) {
      follow();
      return;
    }
    GenerationWriter writer = newest;
    if ((writer == null || writer.isEnded() || writer.isFull()) && snapshot.isDue()) {
      var _ = attempt(BackupTask.SNAPSHOT, this::beginGeneration);
    }
    writer = newest;
    if (writer == null || writer.isEnded() || stopping) {
      return;
    }
    if (retention.isDue()) {
      expire();
    }
    if (drill.isDue()) {
      drillIfDue(writer);
    }
  }

  private void follow() {
    if (isWriting()) {
      shared.writeSoon().run();
    }
    status.follow();
  }

  private void beginGeneration() throws IOException, LogException {
    Duration pause = retryPause();
    try {
      String name = claim();
      // The files of an interrupted snapshot go first, so that a crash loop leaves at most one.
      expire();
      Pruner.Hold hold = store.pruner().hold("backup", shared.holdMax());
      Instant began = clock.instant();
      try (var taken =
          ArchivedSnapshot.take(store, archive, name, shared.config().folder(), clock)) {
        Duration took = Duration.between(began, clock.instant()).abs();
        pause = pause.plus(took.multipliedBy(SNAPSHOT_PAUSE_FACTOR));
        hold.advance(taken.ready().getHead().getRevision());
        hold.yieldTo(shared.writeSoon());
        upload(name, taken);
        // The old generation reaches past the snapshot, so that no revision lies between the two.
        var _ = archiveChanges();
        takeOver(new Generation(name, true, taken.ready()), hold, began);
        pause = retryPause();
      } catch (IOException | LogException | RuntimeException e) {
        hold.close();
        throw e;
      }
    } catch (ArchiveException e) {
      pause = FENCE_PERIOD;
      throw e;
    } finally {
      snapshot.after(pause);
    }
  }

  private String claim() throws IOException, LogException {
    Fence.Claimed claim = fence.claim();
    claimed = Generation.number(claim.generation());
    Point before = claim.newest();
    if (newest == null && before != null) {
      // In a crash loop, the lag must not begin at 0 with each start.
      status.setArchivedAt(before.time());
    }
    return claim.generation();
  }

  private void upload(String name, ArchivedSnapshot taken) throws IOException {
    status.addUploaded(taken.upload(archive));
    fence.check(name);
    archive.put(name, taken.ready());
  }

  private void takeOver(Generation generation, Pruner.Hold hold, Instant began) {
    GenerationWriter before = newest;
    if (before == null || before.isEnded()) {
      status.setArchivedAt(began);
      drill.after(shared.config().interval().multipliedBy(DRILL_AFTER_INTERVALS));
    }
    newest = new GenerationWriter(shared, generation, hold);
    if (before != null) {
      before.end();
    }
    shared.writeSoon().run();
    retention.after(Duration.ZERO);
    Ready ready = Objects.requireNonNull(generation.ready());
    log.atInfo()
        .addKeyValue("archive", archive)
        .addKeyValue("generation", generation.name())
        .addKeyValue("revision", ready.getHead().getRevision())
        .addKeyValue("bytes", ready.getBytes())
        .log("began a generation of the backup");
  }

  private void expire() {
    Instant from = clock.instant().minus(shared.config().retention());
    boolean done = attempt(BackupTask.RETENTION, () -> Expiry.run(archive, claimed, from, status));
    retention.after(done ? RETENTION_PERIOD : FENCE_PERIOD);
  }

  private void drillIfDue(GenerationWriter writer) {
    drill.after(FENCE_PERIOD);
    try {
      Duration left = Drills.read(archive.bucket()).untilNext(clock.instant());
      if (left.isPositive()) {
        drill.after(left);
      } else if (archiveChanges() && !writer.isEnded()) {
        drill(writer);
      }
    } catch (IOException | LogException | CommandException | RuntimeException e) {
      if (!stopping) {
        status.failed(BackupTask.DRILL, e);
      }
    }
  }

  private void drill(GenerationWriter writer) throws IOException, LogException, CommandException {
    Instant began = clock.instant();
    String generation = writer.generation().name();
    GenerationWriter.Archived end = writer.archived();
    Drill prepared = Drill.prepare(store, archive, end);
    if (prepared == null) {
      return;
    }
    new Drills.Mark(began, generation, false).put(archive.bucket());
    try {
      prepared.run(shared.config().folder(), (_, _) -> checkRunning());
    } catch (ArchiveException e) {
      // Further segments would be useless.
      writer.end();
      throw e;
    }
    new Drills.Mark(began, generation, true).put(archive.bucket());
    status.setGoodDrill(began);
    status.succeeded(BackupTask.DRILL);
    log.atInfo()
        .addKeyValue("generation", generation)
        .addKeyValue("revision", end.head().revision())
        .addKeyValue("millis", Duration.between(began, clock.instant()).toMillis())
        .log("a drill restored the archive, and it equals the store");
  }

  private void checkRunning() {
    if (stopping) {
      throw new CancellationException("the server stops");
    }
  }

  /** Ends a drill. Any thread. */
  void beginStop() {
    stopping = true;
  }

  /** Whether a generation takes segments. */
  boolean isWriting() {
    GenerationWriter writer = newest;
    return writer != null && !writer.isEnded();
  }

  /** Releases the hold and the temporary file. */
  synchronized void end() {
    GenerationWriter writer = newest;
    if (writer != null) {
      writer.end();
    }
    var _ = archiveChanges();
  }
}
