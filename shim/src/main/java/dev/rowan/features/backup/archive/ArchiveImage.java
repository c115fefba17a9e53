package dev.rowan.features.backup.archive;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.ExtensionRegistryLite;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.features.backup.snapshot.RowSink;
import dev.rowan.features.backup.snapshot.SnapshotBucket;
import dev.rowan.features.backup.snapshot.SnapshotReader;
import dev.rowan.features.history.HistoryImage;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.proto.rowanpb.Row;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.RowCodec;
import dev.rowan.support.Memory;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The archived state of a store at one point in time. It is downloaded into temporary files and
 * fully verified before anything is restored. Not thread-safe.
 *
 * <p>A segment contains only the final state of meta rows such as users and leases. An image that
 * ends in the middle of a segment therefore uses the meta rows from before that segment, plus the
 * leases that the segment's new keys need.
 */
public final class ArchiveImage implements AutoCloseable {
  private static final int BUFFER_BYTES = 1 << 16;

  /**
   * The heap size is divided by this number to get the memory limit for {@link Superseded}. The
   * limit is low because a restore drill shares the heap with the server.
   */
  private static final int HEAP_DIVISOR = 16;

  private final RestoreChain chain;
  private final Ready ready;
  private final TempFile snapshot;

  /** The rows of all segments. */
  private final TempFile rows;

  private final MetaRows meta = new MetaRows();
  private Head head;

  private ArchiveImage(RestoreChain chain, Ready ready, TempFile snapshot, TempFile rows) {
    this.chain = chain;
    this.ready = ready;
    this.snapshot = snapshot;
    this.rows = rows;
    this.head = Segments.decode(ready.getHead());
  }

  /**
   * Downloads a snapshot and the segments that follow it.
   *
   * @throws ArchiveException if an object is missing or damaged. The message names the last
   *     restorable point before that object
   * @throws BucketException if the bucket doesn't respond
   */
  public static ArchiveImage download(
      Archive archive, RestoreChain chain, Path directory, Progress progress) throws IOException {
    Ready ready = chain.generation().ready();
    if (ready == null) {
      throw RestoreChain.unusable(archive, chain.generation());
    }
    archive.checkKey(chain.generation());
    TempFile snapshot = TempFile.open(directory, ready.getBytes());
    ArchiveImage image = null;
    try {
      image = new ArchiveImage(chain, ready, snapshot, TempFile.open(directory, 0));
      image.download(archive, progress);
      return image;
    } catch (IOException | RuntimeException e) {
      try (snapshot;
          ArchiveImage _ = image) {
        throw e;
      }
    }
  }

  private void download(Archive archive, Progress progress) throws IOException {
    List<RestorePoint> points = chain.points().subList(0, chain.contiguousCount());
    List<RestorePoint> segments = points.subList(1, points.size());
    long all = points.stream().mapToLong(RestorePoint::bytes).sum();
    long done = points.getFirst().bytes();
    RestorePoint reached = null;
    try (Downloads downloads = new Downloads(archive.bucket(), segments)) {
      double share = (double) done / Math.max(1, ready.getBytes());
      downloadSnapshot(archive, (bytes, _) -> progress.at((long) (bytes * share), all));
      reached = points.getFirst();
      CodedOutputStream out = CodedOutputStream.newInstance(rows.appending(), BUFFER_BYTES);
      for (RestorePoint segment : segments) {
        downloadSegment(archive, segment, downloads.next(), out);
        reached = segment;
        done += segment.bytes();
        progress.at(done, all);
      }
      out.flush();
      if (points.size() < chain.points().size()) {
        throw new ArchiveException(chain.missing());
      }
    } catch (ArchiveException e) {
      throw RestoreChain.damaged(
          archive, chain.generation(), reached, String.valueOf(e.getMessage()));
    }
  }

  private void downloadSnapshot(Archive archive, Progress progress) throws IOException {
    RestorePoint point = chain.points().getFirst();
    OutputStream reporting =
        new FilterOutputStream(snapshot.appending()) {
          @Override
          public void write(byte[] bytes, int from, int length) throws IOException {
            out.write(bytes, from, length);
            progress.at(snapshot.channel().position(), ready.getBytes());
          }
        };
    ArchivedSnapshot.download(archive, point, reporting);
    SnapshotReader reader = reader();
    if (Math.max(0, reader.compactRevision()) != Math.max(0, head.compactRevision())) {
      throw new ArchiveException(chain.generation().notReadyReason());
    }
    reader.meta(meta::apply);
  }

  private SnapshotReader reader() throws IOException {
    return new SnapshotReader(snapshot.channel(), ready.getBytes());
  }

  private void downloadSegment(
      Archive archive, RestorePoint segment, @Nullable InputStream stored, CodedOutputStream out)
      throws IOException {
    boolean partly = segment.revision() > chain.revision();
    Map<ByteString, Long> leases = new HashMap<>();
    Segments.Rows kept =
        row -> {
          if (row.revision() <= chain.revision()) {
            out.writeMessageNoTag(RowCodec.encode(row));
            if (partly) {
              leases.put(row.key(), row.leaseId());
            }
          }
        };
    Segments.Read read = Segments.readAfter(head, archive, segment, stored, kept);
    if (partly) {
      addLeases(leases.values(), read.meta());
      head =
          new Head(head.position(), chain.revision(), head.compactRevision(), 0, head.clusterId());
    } else {
      read.meta().stream()
          .filter(row -> SnapshotBucket.of(row.bucket()) != null)
          .forEach(meta::apply);
      head = read.after();
    }
  }

  private void addLeases(Collection<Long> needed, List<MetaRow> changed) {
    MetaRows later = new MetaRows();
    changed.forEach(later::apply);
    for (long lease : needed) {
      ByteString id = LeaseRows.id(lease);
      if (lease != 0 && meta.find(LeaseRows.BUCKET, id) == null) {
        MetaRow granted = later.find(LeaseRows.BUCKET, id);
        meta.apply(granted != null ? granted : HistoryImage.recreatedLease(lease));
      }
    }
  }

  /** Returns the head of the store at this image's point in time. */
  public Head head() {
    return head;
  }

  /** Returns the meta rows (leases, users, roles and alarms) in scan order. */
  public List<MetaRow> meta() {
    return meta.all();
  }

  /** Removes any NOSPACE alarms. The new store raises its own alarm if it is also full. */
  void dropSpaceAlarms() {
    for (MetaRow row : meta()) {
      if (row.bucket().equals(AlarmRows.BUCKET)
          && AlarmRows.alarm(row.id()).getAlarm() == AlarmType.NOSPACE) {
        meta.apply(new MetaRow(row.bucket(), row.id(), null));
      }
    }
  }

  /** Returns the approximate size of the store, in bytes. */
  public long bytes() throws IOException {
    return ready.getBytes() + rows.channel().size();
  }

  /** Returns a fingerprint that is the same for every download of the same point in time. */
  long fingerprint() {
    return ready.getSha256().asReadOnlyByteBuffer().getLong()
        + 31 * head.position()
        + (head.revision() << 20);
  }

  /** Passes the rows to a sink, skipping those that a compaction made unreadable. */
  public void rows(RowSink sink, Progress progress) throws IOException, LogException {
    var superseded = new Superseded(head.compactRevision(), Memory.HEAP_BYTES / HEAP_DIVISOR);
    long compacted = ready.getHead().getCompactRevision();
    if (head.compactRevision() > compacted) {
      allRows(row -> {
        if (row.revision() >= compacted) {
          superseded.note(row);
        }
      });
    }
    long all = bytes();
    long[] done = {0};
    allRows(row -> {
      if (!superseded.contains(row)) {
        sink.add(row);
      }
      done[0] += row.key().size() + row.value().size();
      progress.at(done[0], all);
    });
    progress.at(all, all);
  }

  private void allRows(RowSink sink) throws IOException, LogException {
    if (reader().rows(sink) != ready.getHead().getRevision()) {
      throw new ArchiveException(chain.generation().notReadyReason());
    }
    try (InputStream stream = rows.content().openStream()) {
      CodedInputStream in = CodedInputStream.newInstance(stream, BUFFER_BYTES);
      while (!in.isAtEnd()) {
        in.resetSizeCounter();
        Row row = in.readMessage(Row.parser(), ExtensionRegistryLite.getEmptyRegistry());
        sink.add(RowCodec.decode(row));
      }
    }
  }

  /**
   * Loads this image into an empty store.
   *
   * @param bump the revision bump, as in {@link RestoreSource}
   */
  public RestoreReport restoreInto(RestoreTarget target, long bump, Progress progress)
      throws IOException, LogException, CommandException {
    long revision = new RevisionBump.Fixed(bump, 0).apply(head.revision());
    rows(target::add, progress);
    for (MetaRow row : meta()) {
      target.add(row);
    }
    return target.finish(revision, bump > 0 ? revision : head.compactRevision());
  }

  @Override
  public void close() throws IOException {
    try (snapshot) {
      rows.close();
    }
  }

  /**
   * Identifies the rows that a compaction made unreadable. Without this, a restored store would
   * contain every row written since the snapshot, and could exceed its quota from the start. Not
   * thread-safe.
   *
   * <pre>
   * revision   2     3     4          5      compacted at 4
   *            a=1   a=2   delete b   a=3
   * omitted    x                             a deletion at the compact revision is kept for watches
   * </pre>
   */
  private static final class Superseded {
    /** The memory overhead per key, in addition to the key's bytes. */
    private static final int ENTRY_BYTES = 100;

    private final long compactRevision;

    /** The id of each key's latest row at or below the compact revision. */
    private final Map<ByteString, Long> newest = new HashMap<>();

    /**
     * The remaining memory budget. Once it is exhausted, no more keys are tracked. All rows of
     * untracked keys are restored, and the server prunes them later.
     */
    private long bytesLeft;

    Superseded(long compactRevision, long bytesMax) {
      this.compactRevision = compactRevision;
      this.bytesLeft = bytesMax;
    }

    /** Records a row that may supersede older rows of its key. Rows must be passed in id order. */
    void note(LogRow row) {
      if (row.revision() <= compactRevision
          && newest.replace(row.key(), row.id()) == null
          && bytesLeft > 0) {
        newest.put(row.key(), row.id());
        bytesLeft -= ENTRY_BYTES + row.key().size();
      }
    }

    boolean contains(LogRow row) {
      Long id = newest.get(row.key());
      return id != null
          && (row.id() < id
              || (row.id() == id && row.deleted() && row.revision() < compactRevision));
    }
  }
}
