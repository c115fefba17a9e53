package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.archive.ArchiveEnd;
import dev.rowan.backup.archive.ArchiveException;
import dev.rowan.backup.archive.Chain;
import dev.rowan.backup.archive.Generation;
import dev.rowan.backup.archive.Point;
import dev.rowan.backup.archive.Segments;
import dev.rowan.backup.snapshot.TempFile;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.store.Store;
import dev.rowan.store.model.PruningHold;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds segments to one generation. One thread at a time writes; any thread may call the rest.
 *
 * <p>A segment stays in its temporary file until it is uploaded, and is never made twice. So an
 * upload that seemed to fail and arrives late has the same bytes as its repetition. During an
 * outage the later changes wait in the log, where a hold keeps them.
 */
final class GenerationWriter {
  /** Longest time after an interval for which pruning waits for the archive. */
  private static final Duration HOLD_MAX = Duration.ofHours(1);

  /** A restore downloads every segment, so their age, number and size have limits. */
  private static final Duration AGE_MAX = Duration.ofDays(1);

  private static final int SEGMENTS_MAX = 10_000;

  /**
   * Segments may weigh as much as the store does now, and at least this. A store that only grows
   * needs no new snapshot, which would be no smaller.
   */
  private static final long BYTES_MIN = 256L << 20;

  private final Shared shared;
  private final Generation generation;

  private final long beganMillis;

  private volatile Archived archived;
  private volatile PruningHold hold;
  private volatile boolean ended;
  private volatile boolean doubted;
  private @Nullable Spooled spooled;

  /** The newest revision of which the archive knows that it is no client's write. */
  private long markedRevision;

  /** Of all objects that were uploaded. */
  private long storedBytes;

  /**
   * What all generations of a process share.
   *
   * @param writeSoon asks for a segment before the interval is over
   */
  record Shared(
      Store store,
      Archive archive,
      BackupConfig config,
      Clocks clocks,
      BackupStatus status,
      Heartbeat heartbeat,
      Runnable writeSoon) {
    /** Whether no client has written to a restored store up to a revision. */
    boolean hasOnlyExpired(Ready ready, long revision) {
      return ArchiveEnd.inheritsFromAnotherStore(ready)
          && store.expiries().cover(ready.getInheritedRevision(), revision);
    }

    Duration holdMax() {
      return HOLD_MAX.plus(config.interval());
    }
  }

  /**
   * The end of a generation.
   *
   * @param bytes of all segments before compression
   */
  record Archived(Point point, Head head, long bytes) {}

  /**
   * A segment that waits for its upload.
   *
   * @param began it has every write from before this time
   */
  private record Spooled(TempFile file, Archived end, long began) {}

  /**
   * Continues a generation after its snapshot.
   *
   * @param hold keeps the changes after the snapshot; this writer closes it
   * @param beganMillis before the snapshot, by the monotonic clock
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
        new Archived(new Point(generation, 0, head.revision(), generation.began(), 0), head, 0);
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
    // The store may have told an expiry only after its commit was read.
    markIfExpiredOnly(archived.point);
  }

  private void markIfExpiredOnly(Point point) throws IOException {
    if (point.revision() > markedRevision
        && shared.hasOnlyExpired(Objects.requireNonNull(generation.ready()), point.revision())) {
      shared.archive.markExpiredOnly(point);
      markedRevision = point.revision();
    }
  }

  private void spool() throws IOException, LogException {
    RevisionLog log = shared.store.log();
    Archived before = archived;
    long began = shared.clocks.millis();
    CommitLog.Changes first = log.changesSince(before.head, Segments.PAGE_ROWS);
    if (first.head().equals(before.head)) {
      shared.status.setArchivedAt(began);
      shared.heartbeat.setNewest(before.point.name());
      holdAt(before.head);
      return;
    }
    Instant read = timeAfter(before.point); // before the disk, which may stall
    int number = before.point.number() + 1;
    TempFile file = TempFile.openShortLived(shared.config.folder());
    try {
      OutputStream out = shared.archive.encode(generation.name(), number, file.appending());
      Segments.Written written = Segments.write(log, before.head, first, out);
      Head head = written.head();
      Instant time = head.equals(first.head()) ? read : timeAfter(before.point);
      Point point = new Point(generation, number, head.revision(), time, 0);
      spooled = new Spooled(file, new Archived(point, head, before.bytes + written.bytes()), began);
      holdAt(head);
    } catch (IOException | LogException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /** Times in a generation ascend, even if the clock goes back. */
  private Instant timeAfter(Point before) {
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
      hold = shared.store.holdPruning("backup", head.revision(), shared.holdMax());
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

  /** Deletes the segment that waits. Called by the thread that writes. */
  void discard() throws IOException {
    Spooled segment = spooled;
    spooled = null;
    if (segment != null) {
      segment.file.close();
    }
  }

  /**
   * Lists the generation, and checks that it has all that was archived.
   *
   * @throws ArchiveException if an object is missing, or has another size
   */
  void checkStored() throws IOException {
    Chain chain = Chain.through(shared.archive, archived.point);
    String gap = chain.gap();
    if (gap != null) {
      throw new ArchiveException(gap);
    }
    if (chain.points().stream().mapToLong(Point::bytes).sum() != storedBytes) {
      throw new ArchiveException(
          "an object of generation " + generation.name() + " has changed its size");
    }
  }

  /** Asks for a new generation, because this one can't be checked. It takes segments until then. */
  void requestReplacement() {
    doubted = true;
  }

  /** Ends a generation that can't be relied on. The archive may lack every write since it began. */
  void lose() {
    end();
    shared.status.setArchivedAt(beganMillis);
  }

  /**
   * Whether the next generation should begin. This one continues until that one is ready. After the
   * clock is set back, only a new generation can have the right times.
   */
  boolean isFull() {
    Archived end = archived;
    Instant now = shared.clocks.now();
    return doubted
        || end.point.number() >= SEGMENTS_MAX
        || end.bytes >= Math.max(BYTES_MIN, shared.store.bytesInUse())
        || shared.clocks.since(beganMillis).compareTo(AGE_MAX) >= 0
        || !now.isBefore(generation.began().plus(AGE_MAX))
        || now.plus(Point.SKEW_MAX).isBefore(end.point.time());
  }

  /** Lets pruning continue within seconds, with or without a segment. */
  void shortenHold() {
    hold.shorten();
  }

  boolean isEnded() {
    return ended;
  }

  /** Releases the hold. The generation gets no further segment. */
  synchronized void end() {
    ended = true;
    hold.close();
  }
}
