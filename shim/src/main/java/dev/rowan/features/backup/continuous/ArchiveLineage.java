package dev.rowan.features.backup.continuous;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.ArchiveNotes;
import dev.rowan.features.backup.archive.ArchiveTail;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestorePoint;
import dev.rowan.features.backup.archive.Segments;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.LastWrite;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.store.BackupAccess;
import dev.rowan.store.LostWrites;
import dev.rowan.store.Store;
import dev.rowan.store.model.KnownState;
import dev.rowan.store.model.RevisionSkip;
import dev.rowan.store.request.Command;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a store contains the archive's last write, unless a restore omitted that write
 * deliberately. The check uses the store's record of which archive writers were its own processes.
 * Used by one thread; its methods block.
 */
final class ArchiveLineage {

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveLineage.class);

  /** How many of the archive's latest rows are compared with the store's rows. */
  private static final int COMPARED_ROWS = 4;

  private static final int WRITERS_MAX = 64;

  static final String ADVICE =
      ". Restore the archive into an empty store, or give this store another --backup-url";

  private final Store store;
  private final BackupAccess log;
  private final Archive archive;
  private final long writer;
  private final boolean shared;

  /** The store's head at startup, before any client could write. */
  private final Head headAtStartup;

  private boolean begun;

  /**
   * Whether the operator has accepted losing the archived writes that this store is missing. The
   * store remembers this decision until it next becomes the archive's writer.
   */
  private final boolean forced;

  ArchiveLineage(Store store, Archive archive, long writer, WriterRole role) {
    this.shared = role.shared();
    this.forced = role.forced();
    this.store = store;
    this.log = store.backup();
    this.archive = archive;
    this.writer = writer;
    this.headAtStartup = store.head();
  }

  /**
   * Records that this store has the writes of its earlier processes only up to its revision at
   * startup. Nothing is recorded if other instances also serve the store. This must happen at
   * startup, because new writes would hide the fact that the store's file is an old copy.
   */
  void begin() throws IOException, LogException {
    if (!begun && !shared) {
      ArchiveNote known = ArchiveNotes.of(store.backup().notes(), headAtStartup.clusterId()).note();
      ArchiveNote.Builder note = known.toBuilder();
      for (ArchiveNote.Writer.Builder each : note.getWritersBuilderList()) {
        if (each.getThroughRevision() == 0) {
          each.setThroughRevision(headAtStartup.revision());
        }
      }
      save(known, note.build());
    }
    if (!begun && forced) {
      ArchiveNote known = ArchiveNotes.of(store.backup().notes(), headAtStartup.clusterId()).note();
      save(known, known.toBuilder().setForced(true).build());
    }
    begun = true;
  }

  /**
   * Returns the revision in this store that corresponds to the archive's last write, or 0 if there
   * is none.
   *
   * @throws ArchiveException if the archive contains writes that this store must not replace
   */
  long check(ArchiveTail end, ArchiveNotes notes) throws IOException, LogException {
    LastWrite last = end.lastWrite();
    if (last == null) {
      return 0;
    }
    ArchiveNote note = notes.note();
    ArchiveNote.Writer known = find(note, last);
    if (known == null && note.hasRestored() && covers(note.getRestored(), last)) {
      return last.equals(note.getRestored()) ? restoredRevision(end, note) : 0;
    }
    RestorePoint newest = end.newest();
    boolean ofLast =
        newest != null && newest.generation().writer() == Generation.writer(last.getGeneration());
    if (known == null && ofLast && newest != null && newest.name().equals(notes.restoredPoint())) {
      return 0;
    }
    if (known == null && last.getClusterId() != headAtStartup.clusterId()) {
      throw new ArchiveException(
          "%s holds another store, with cluster id %x; this store has cluster id %x%s%s"
              .formatted(
                  archive,
                  last.getClusterId(),
                  headAtStartup.clusterId(),
                  notes.restoredPoint().isEmpty()
                      ? ""
                      : ", and is missing the writes that were archived after its restore",
                  ADVICE));
    }
    if (note.getForced()
        && Generation.writer(last.getGeneration()) != writer
        && (headAtStartup.revision() < last.getRevision()
            || (ofLast && newest != null && !continues(newest)))) {
      LOG.atWarn()
          .addKeyValue("generation", last.getGeneration())
          .addKeyValue("archivedRevision", last.getRevision())
          .addKeyValue("revision", headAtStartup.revision())
          .log(
              "the archive contains writes that this member does not have. They remain in"
                  + " their generation until it expires");
      return 0;
    }
    RevisionSkip skip = lastSkip();
    boolean skipped = skip != null && last.getRevision() < skip.to();
    if (skip != null
        && skipped
        && skip.cause() == RevisionSkip.Cause.FAILOVER
        && (known == null || known.getThroughRevision() == 0)) {
      // The lost writes remain available in the earlier generations until those expire.
      return 0;
    }
    long kept = skip != null && skipped ? skip.from() : Long.MAX_VALUE;
    if (Generation.writer(last.getGeneration()) != writer || kept < last.getRevision()) {
      checkNotStale(last, ofLast ? newest : null, known, notes, kept);
    }
    return last.getRevision();
  }

  /**
   * Returns the revision in the restored store that corresponds to the archive's last write. The
   * result can exceed the restored revision, because an earlier process of this store may have
   * archived lease expirations.
   */
  private static long restoredRevision(ArchiveTail end, ArchiveNote note) {
    RestorePoint newest = end.newest();
    boolean own =
        newest != null
            && note.getWritersList().stream()
                .anyMatch(each -> each.getId() == newest.generation().writer());
    return own && newest != null && note.getRestoredRevision() != 0
        ? newest.revision()
        : note.getRestoredRevision();
  }

  private @Nullable RevisionSkip lastSkip() {
    LostWrites lostWrites = store.lostWrites();
    return lostWrites == null ? null : lostWrites.lastSkip();
  }

  /**
   * Returns whether this store is ahead of the archive: it made the last archived write, and has
   * received client writes since.
   */
  boolean isAhead(ArchiveTail end, ArchiveNotes notes) {
    LastWrite last = end.lastWrite();
    return last != null
        && find(notes.note(), last) != null
        && !log.expiries()
            .covers(
                Math.max(last.getRevision(), headAtStartup.revision()), store.head().revision());
  }

  private static ArchiveNote.@Nullable Writer find(ArchiveNote note, LastWrite last) {
    long id = Generation.writer(last.getGeneration());
    return note.getWritersList().stream().filter(each -> each.getId() == id).findAny().orElse(null);
  }

  /**
   * Returns whether the restored state includes the archive's last write. That write can predate
   * the restored state if the archive has since lost its latest objects.
   */
  private static boolean covers(LastWrite restored, LastWrite last) {
    return Generation.writer(restored.getGeneration()) == Generation.writer(last.getGeneration())
        ? last.getRevision() <= restored.getRevision()
        : last.getClusterId() == restored.getClusterId()
            && Generation.number(last.getGeneration())
                < Generation.number(restored.getGeneration());
  }

  /**
   * Fails if the archive contains writes that this store doesn't have.
   *
   * @param kept the store's last revision before it skipped a range of revisions
   */
  private void checkNotStale(
      LastWrite last,
      @Nullable RestorePoint newest,
      ArchiveNote.@Nullable Writer known,
      ArchiveNotes notes,
      long kept)
      throws IOException, LogException {
    // The store's head is read linearizably after the archive, so it includes
    // every write that this store has archived.
    long revision = Math.min(kept, (shared ? log.head() : headAtStartup).revision());
    boolean possible =
        known == null
            ? mayBeUnrecordedWriter(last, newest, notes)
            : known.getThroughRevision() == 0 || known.getThroughRevision() >= last.getRevision();
    if (possible && revision >= last.getRevision() && (newest == null || continues(newest))) {
      return;
    }
    if (possible) {
      // Record now that this store is behind the archive, because new writes will eventually take
      // it past the archive's revision and hide the gap.
      long through = Math.max(1, Math.min(revision, last.getRevision() - 1));
      save(
          notes.note(),
          withLatestWriter(notes.note(), Generation.writer(last.getGeneration()), through).build());
    }
    long millis = newest == null ? 0 : newest.time().toEpochMilli();
    raiseRevisionPast(
        new KnownState(last.getRevision(), null, 0, false, millis, "the archive " + archive));
    throw new ArchiveException(
        "%s has writes that this store lacks, up to revision %s of generation %s%s"
            .formatted(archive, last.getRevision(), last.getGeneration(), ADVICE));
  }

  /**
   * Raises the store's revision past the archive's, because clients may have seen the revisions of
   * writes that exist only in the archive.
   */
  private void raiseRevisionPast(KnownState archived) {
    LostWrites lostWrites = store.lostWrites();
    if (lostWrites != null) {
      // A failure is ignored, because the operation is retried when the store is next compared with
      // the archive.
      var _ = lostWrites.recoverAsync(archived).handle((_, failure) -> failure == null).join();
    }
  }

  /**
   * Returns whether the archive's last writer may have been a process of this store, even though
   * the store has no record of it. Older versions of Rowan don't record writers, and a database
   * failover may lose the record.
   */
  private boolean mayBeUnrecordedWriter(
      LastWrite last, @Nullable RestorePoint newest, ArchiveNotes notes) {
    Ready ready = newest == null ? null : newest.generation().ready();
    Claim claim = archive.claimIfReadable(Generation.number(last.getGeneration()));
    boolean older =
        claim == null ? ready != null && ready.getRunningMs() == 0 : claim.getPulseMs() == 0;
    return older ? !notes.staleFor().equals(archive.toString()) : shared;
  }

  /**
   * Returns false if the store has provably diverged from the archive. That happens if it started
   * from an old copy and has since passed the archive's revision. If pruning or damage makes the
   * comparison impossible, returns true so that the backup continues.
   */
  private boolean continues(RestorePoint newest) throws IOException, LogException {
    Ready ready = newest.generation().ready();
    if (ready == null) {
      return true;
    }
    Head archived = Segments.decode(ready.getHead());
    Deque<LogRow> rows = new ArrayDeque<>();
    RestorePoint withRows =
        archive.points(newest.generation()).stream()
            .filter(each -> each.revision() == newest.revision())
            .findFirst()
            .orElse(newest);
    try {
      if (withRows.number() > 0) {
        archived = Segments.read(archive, withRows, row -> keepLast(row, rows)).after();
      }
    } catch (ArchiveException | BucketException e) {
      return true;
    }
    return rowsMatchOrArePruned(rows) && (!shared || follows(archived));
  }

  private static void keepLast(LogRow row, Deque<LogRow> rows) {
    if (rows.size() == COMPARED_ROWS) {
      rows.removeFirst();
    }
    rows.addLast(row);
  }

  private boolean rowsMatchOrArePruned(Deque<LogRow> rows) throws LogException {
    for (LogRow archived : rows) {
      LogRow own = log.row(archived.id());
      if (own != null && !own.equals(archived)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether this store's log continues from the archived head, rather than diverging from
   * it. The check compares the random tokens that identify recent batches, which a database server
   * retains.
   */
  private boolean follows(Head archived) throws LogException {
    if (log.head().position() < archived.position()) {
      return false;
    }
    try {
      var _ = log.changesSince(archived, 1, _ -> {});
      return true;
    } catch (LogException.Pruned e) {
      return true;
    } catch (LogException.Corrupt e) {
      return false;
    }
  }

  /**
   * Records the archive's location in the store. Also records two archive writers as belonging to
   * this store: this process, and the process that made the archive's last write.
   */
  void note(ArchiveTail end, ArchiveNotes notes) throws IOException {
    ArchiveNote note = notes.note();
    LastWrite last = end.lastWrite();
    if (last != null && last.getClusterId() == headAtStartup.clusterId()) {
      ArchiveNote.Writer known = find(note, last);
      long through = known == null ? 0 : known.getThroughRevision();
      note = withLatestWriter(note, Generation.writer(last.getGeneration()), through).build();
    }
    save(
        notes.note(),
        withLatestWriter(note, writer, 0)
            .setUrl(archive.toString())
            .setMountPoint(archive.bucket().mountPoint())
            .clearForced()
            .build());
  }

  /** Returns a copy of the archive note, with the given writer listed as the most recent one. */
  private static ArchiveNote.Builder withLatestWriter(ArchiveNote note, long id, long through) {
    List<ArchiveNote.Writer> writers = new ArrayList<>(note.getWritersList());
    writers.removeIf(each -> each.getId() == id);
    writers.add(ArchiveNote.Writer.newBuilder().setId(id).setThroughRevision(through).build());
    return note.toBuilder()
        .clearWriters()
        .addAllWriters(writers.subList(Math.max(0, writers.size() - WRITERS_MAX), writers.size()));
  }

  private void save(ArchiveNote before, ArchiveNote note) throws IOException {
    if (!note.equals(before)) {
      BlockingStore.run(store, new Command.PutMeta(ArchiveNotes.row(note)));
    }
  }
}
