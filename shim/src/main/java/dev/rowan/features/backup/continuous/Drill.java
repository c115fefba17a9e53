package dev.rowan.features.backup.continuous;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.ArchiveImage;
import dev.rowan.features.backup.archive.RestoreChain;
import dev.rowan.features.backup.archive.RestorePoint;
import dev.rowan.features.backup.archive.Segments;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.features.backup.snapshot.SnapshotBucket;
import dev.rowan.store.Store;
import dev.rowan.store.model.PruningHold;
import dev.rowan.store.model.RowChecksum;
import dev.rowan.store.model.StoreView;
import dev.rowan.support.PrivateFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A restore drill, which restores the archive into a scratch file and compares that file with the
 * live store at the same head. The comparison uses the live store's index, so that no second index
 * has to be built. Used by one thread.
 */
final class Drill {
  /**
   * The disk space needed for the scratch file and its write-ahead log, as a multiple of the
   * store's size.
   */
  private static final int SPACE_FACTOR = 3;

  private static final Duration HOLD_MAX = Duration.ofHours(1);

  private final Store store;
  private final Archive archive;
  private final RestorePoint point;
  private final Head head;
  private final StoreView view;
  private final Digest live;
  private final MetaRows liveMeta;

  /**
   * The meta rows that changed after the archived state. They can't be compared, because the live
   * store doesn't retain their previous values.
   */
  private final List<MetaRow> changed = new ArrayList<>();

  private Drill(Store store, Archive archive, GenerationWriter.Archived end, StoreView view)
      throws LogException {
    this.store = store;
    this.archive = archive;
    this.point = end.point();
    this.head = end.head();
    this.view = view;
    this.live = new Digest();
    this.liveMeta = store.backup().metaRows();
  }

  /**
   * Prepares a drill by reading the live store as it was at the end of a generation.
   *
   * @return the drill, or null if the store was compacted past the end of the generation. The
   *     caller should then retry after the next segment
   */
  static @Nullable Drill prepare(Store store, Archive archive, GenerationWriter.Archived end)
      throws IOException, LogException {
    BlockingStore.awaitCurrent(store);
    try (PruningHold hold = store.backup().holdPruning("drill", HOLD_MAX)) {
      StoreView view = store.view();
      if (view.compactRevision() > end.head().revision()) {
        return null;
      }
      Drill drill = new Drill(store, archive, end, view);
      drill.readChanges();
      store.backup().scan(drill.live);
      // With a shared log, another instance may have pruned rows during the scan, because this
      // instance's hold on pruning doesn't affect it.
      boolean whole = !store.isShared() || drill.live.compactRevision == view.compactRevision();
      return whole && hold.isHeld() ? drill : null;
    } catch (LogException.Pruned e) {
      return null;
    }
  }

  long revision() {
    return head.revision();
  }

  private void readChanges() throws LogException {
    CommitLog.Changes page = store.backup().changesSince(head, Segments.PAGE_ROWS, _ -> {});
    while (page.more()) {
      page = store.backup().changesSince(page.head(), Segments.PAGE_ROWS, _ -> {});
    }
    changed.addAll(page.meta());
  }

  /**
   * Restores the archive and compares the result with the store.
   *
   * @param directory the directory in which to create the scratch file
   * @throws ArchiveException if the archive is damaged, or differs from the store
   */
  void run(Path directory, Progress progress) throws IOException, LogException, CommandException {
    // The name stays the same across restarts, so that files left by a killed process are cleaned
    // up.
    Path scratch =
        directory.resolve("rowan-drill-" + Long.toHexString(store.identity().memberId()));
    delete(scratch);
    Files.createDirectory(scratch, PrivateFiles.DIRECTORY);
    try {
      Endpoint file = new Endpoint.Sqlite(scratch.resolve(Endpoint.DEFAULT_FILE));
      restore(file, progress);
      try (RevisionLog restored = file.openExisting()) {
        compare(restored);
      }
    } finally {
      delete(scratch);
    }
  }

  private void restore(Endpoint file, Progress progress)
      throws IOException, LogException, CommandException {
    RestoreChain chain = RestoreChain.through(archive, point);
    try (ArchiveImage image =
        ArchiveImage.download(archive, chain, file.spoolDirectory(), progress)) {
      TempFile.checkSpace(file.spoolDirectory(), SPACE_FACTOR * image.bytes());
      try (RestoreTarget target = RestoreTarget.open(file)) {
        var _ = image.restoreInto(target, 0, progress);
      }
    }
  }

  private void compare(RevisionLog restored) throws LogException, ArchiveException {
    Head found = restored.head();
    require(
        found.revision() == head.revision() && found.compactRevision() == head.compactRevision(),
        "its revisions");
    Digest digest = new Digest();
    restored.scan(Long.MAX_VALUE, digest);
    require(
        digest.rows == live.rows && digest.checksum.value() == live.checksum.value(), "its keys");
    require(digest.surplus.isEmpty(), "keys that were deleted or changed");
    require(
        unchanged(MetaRows.read(restored)).equals(unchanged(liveMeta)),
        "its leases, users, roles or alarms");
  }

  private List<MetaRow> unchanged(MetaRows meta) {
    changed.forEach(row -> meta.apply(new MetaRow(row.bucket(), row.id(), null)));
    return meta.all().stream().filter(row -> SnapshotBucket.of(row.bucket()) != null).toList();
  }

  private void require(boolean same, String what) throws ArchiveException {
    if (!same) {
      throw new ArchiveException(
          "the restore of generation %s differs from the store at revision %s, in %s"
              .formatted(point.generation().name(), head.revision(), what));
    }
  }

  private static void delete(Path scratch) throws IOException {
    if (Files.isDirectory(scratch, LinkOption.NOFOLLOW_LINKS)) {
      try (DirectoryStream<Path> files =
          Files.newDirectoryStream(scratch, Endpoint.DEFAULT_FILE + "*")) {
        for (Path file : files) {
          Files.delete(file);
        }
      }
      Files.delete(scratch);
    }
  }

  /**
   * Counts and checksums the rows that are visible to clients of the live store, up to the archived
   * revision.
   */
  private final class Digest implements LogScans.ScanVisitor {
    private final RowChecksum checksum = new RowChecksum();
    private long rows;
    private long compactRevision;

    /**
     * The keys that have a stale value at the compact revision: the live store deleted or changed
     * them, but the scanned rows don't reflect that.
     */
    private final Set<ByteString> surplus = new HashSet<>();

    @Override
    public boolean head(Head scanned) {
      compactRevision = scanned.compactRevision();
      return true;
    }

    @Override
    public void row(LogRow row) {
      if (row.revision() > head.revision()) {
        return;
      }
      boolean compacted = row.revision() <= view.compactRevision();
      boolean readable = !compacted || view.rowAt(row.key(), view.compactRevision()) == row.id();
      if (readable) {
        checksum.add(row);
        rows++;
      }
      if (compacted && (readable || row.deleted())) {
        surplus.remove(row.key());
      } else if (compacted) {
        surplus.add(row.key());
      }
    }
  }
}
