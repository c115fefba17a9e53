package dev.rowan.features.backup.continuous;

import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.ArchiveTail;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestoreChain;
import dev.rowan.features.backup.archive.RestorePoint;
import dev.rowan.features.backup.archive.Segments;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.store.BackupAccess;
import dev.rowan.store.Store;
import dev.rowan.store.model.PruningHold;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Appends segments to one generation. Only one thread at a time may write; the other methods may be
 * called from any thread.
 *
 * <p>A segment stays in its temporary file until it has been uploaded, and is never rebuilt.
 * Therefore an upload that seemed to fail but arrives late contains the same bytes as its retry.
 * During an outage, later changes remain in the log, where a pruning hold protects them.
 */
final class GenerationWriter {
  /** The maximum time that pruning waits for the archive, on top of one backup interval. */
  private static final Duration HOLD_MAX = Duration.ofHours(1);

  /**
   * The maximum age of a generation. A restore downloads every segment, so the age, number and
   * total size of the segments are limited.
   */
  private static final Duration AGE_MAX = Duration.ofDays(1);

  private static final int SEGMENTS_MAX = 10_000;

  /**
   * A generation is full once the total size of its segments exceeds both this value and the
   * store's current size. A store that only grows therefore gets no new snapshot, which would be as
   * large as the segments that it replaces.
   */
  private static final long BYTES_MIN = 256L << 20;

  private final Shared shared;
  private final Generation generation;

  private final long beganMillis;

  private volatile Archived archived;
  private volatile PruningHold hold;
  private volatile boolean ended;
  private volatile boolean replacementRequested;
  private @Nullable Spooled spooled;

  /**
   * The latest revision for which the archive records that the restored store has had only lease
   * expirations, and no client writes.
   */
  private long markedRevision;

  /** The total size of all uploaded objects. */
  private long storedBytes;

  /**
   * The state that all generations of a process share.
   *
   * @param writeSoon requests a segment before the interval has elapsed
   */
  record Shared(
      Store store,
      Archive archive,
      BackupConfig config,
      Clocks clocks,
      BackupStatus status,
      Heartbeat heartbeat,
      Runnable writeSoon) {
    /**
     * Returns whether the store was restored and has received no client writes up to the given
     * revision. Lease expirations don't count as client writes.
     */
    boolean hasOnlyExpired(Ready ready, long revision) {
      return ArchiveTail.inheritsFromAnotherStore(ready)
          && store.backup().expiries().covers(ready.getInheritedRevision(), revision);
    }

    Duration holdMax() {
      return HOLD_MAX.plus(config.interval());
    }
  }

  /**
   * The point up to which a generation has been archived.
   *
   * @param bytes the total size of all segments before compression
   */
  record Archived(RestorePoint point, Head head, long bytes) {}

  /**
   * A segment that is waiting to be uploaded.
   *
   * @param began when reading started; the segment includes every write committed before this time
   */
  private record Spooled(TempFile file, Archived end, long began) {}

  /**
   * Creates a writer that continues a generation after its snapshot.
   *
   * @param hold protects the changes after the snapshot from pruning; this writer closes it
   * @param beganMillis the time just before the snapshot was taken, on the monotonic clock
   */
  GenerationWriter(
      Shared shared,
      Generation generation,
      PruningHold hold,
      long beganMillis,
      long snapshotBytes) {
    this.storedBytes = snapshotBytes;
    this.beganMillis = beganMillis;
    Ready ready = Objects.requireNonNull(generation.ready());
    Head head = Segments.decode(ready.getHead());
    this.shared = shared;
    this.generation = generation;

    this.archived =
        new Archived(
            new RestorePoint(generation, 0, head.revision(), generation.snapshotTime(), 0),
            head,
            0);
    this.hold = hold;
    this.markedRevision = ready.getInheritedRevision();
  }

  Generation generation() {
    return generation;
  }

  Archived archived() {
    return archived;
  }

  /** Uploads everything that was committed before the call. */
  void write() throws IOException, LogException {
    upload();
    spool();
    upload();
    // Check again, because the store may report a lease expiration only after the commit has
    // already been read from the log.
    markIfExpiredOnly(archived.point);
  }

  private void markIfExpiredOnly(RestorePoint point) throws IOException {
    if (point.revision() > markedRevision
        && shared.hasOnlyExpired(Objects.requireNonNull(generation.ready()), point.revision())) {
      shared.archive.markExpiredOnly(point);
      markedRevision = point.revision();
    }
  }

  private void spool() throws IOException, LogException {
    BackupAccess log = shared.store.backup();
    Archived before = archived;
    long began = shared.clocks.millis();
    // A page that doesn't fit in memory is read again once the segment's file is open.
    AtomicBoolean partial = new AtomicBoolean();
    CommitLog.Changes first =
        log.changesSince(before.head, Segments.PAGE_ROWS, _ -> partial.set(true));
    if (first.head().equals(before.head)) {
      shared.status.setArchivedAt(began);
      shared.heartbeat.setNewest(before.point.name());
      holdAt(before.head);
      return;
    }
    Instant read = timeAfter(before.point); // Read the clock first, because disk I/O may stall.
    int number = before.point.number() + 1;
    TempFile file = TempFile.openShortLived(shared.config.directory());
    try {
      OutputStream out = shared.archive.encode(generation.name(), number, file.appending());
      Segments.Written written =
          Segments.write(log, before.head, partial.get() ? null : first, out);
      Head head = written.head();
      Instant time = head.equals(first.head()) ? read : timeAfter(before.point);
      RestorePoint point = new RestorePoint(generation, number, head.revision(), time, 0);
      spooled = new Spooled(file, new Archived(point, head, before.bytes + written.bytes()), began);
      holdAt(head);
    } catch (IOException | LogException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /**
   * Returns the timestamp for the next restore point. Timestamps within a generation always
   * increase, even if the clock is set back.
   */
  private Instant timeAfter(RestorePoint before) {
    return Instant.ofEpochMilli(
        Math.max(shared.clocks.now().toEpochMilli(), before.time().toEpochMilli() + 1));
  }

  private synchronized void holdAt(Head head) {
    if (ended) {
      return;
    }
    if (hold.isHeld()) {
      hold.advance(head.revision());
    } else {
      hold = shared.store.backup().holdPruning("backup", head.revision(), shared.holdMax());
      hold.yieldTo(shared.writeSoon);
    }
  }

  private void upload() throws IOException {
    Spooled segment = spooled;
    if (segment == null) {
      return;
    }
    markIfExpiredOnly(segment.end.point);
    shared.archive.put(segment.end.point.name(), segment.file.content());
    long bytes = segment.file.channel().size();
    storedBytes += bytes;
    shared.status.addUploaded(bytes);
    shared.status.setArchivedAt(segment.began);
    archived = segment.end;
    shared.heartbeat.setNewest(segment.end.point.name());
    discard();
  }

  /** Deletes the pending segment. Called by the writing thread. */
  void discard() throws IOException {
    Spooled segment = spooled;
    spooled = null;
    if (segment != null) {
      segment.file.close();
    }
  }

  /**
   * Lists the generation's objects, and checks that everything that was archived is still there.
   *
   * @throws ArchiveException if an object is missing or its size has changed
   */
  void checkStored() throws IOException {
    RestoreChain chain = RestoreChain.through(shared.archive, archived.point);
    String gap = chain.gap();
    if (gap != null) {
      throw new ArchiveException(gap);
    }
    if (chain.points().stream().mapToLong(RestorePoint::bytes).sum() != storedBytes) {
      throw new ArchiveException(
          "an object of generation " + generation.name() + " has changed in size");
    }
  }

  /**
   * Requests a new generation, because this one can't be checked. This generation continues to
   * accept segments until it is replaced.
   */
  void requestReplacement() {
    replacementRequested = true;
  }

  /**
   * Closes this generation because it may not be restorable. All writes since it started are then
   * reported as not archived.
   */
  void abandon() {
    end();
    shared.status.setArchivedAt(beganMillis);
  }

  /**
   * Returns whether the next generation should be started, because this one is full or the clock
   * has been set back. In the latter case, only a new generation can have correct timestamps. This
   * generation stays in use until the next one is ready.
   */
  boolean isFull() {
    Archived end = archived;
    Instant now = shared.clocks.now();
    return replacementRequested
        || end.point.number() >= SEGMENTS_MAX
        || end.bytes >= Math.max(BYTES_MIN, shared.store.bytesInUse())
        || shared.clocks.since(beganMillis).compareTo(AGE_MAX) >= 0
        || !now.isBefore(generation.snapshotTime().plus(AGE_MAX))
        || now.plus(RestorePoint.SKEW_MAX).isBefore(end.point.time());
  }

  boolean isEnded() {
    return ended;
  }

  /** Closes the generation to further segments, and releases the pruning hold. */
  synchronized void end() {
    ended = true;
    hold.close();
  }
}
