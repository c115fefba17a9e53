package dev.rowan.features.backup.archive;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.proto.rowanpb.LastWrite;
import dev.rowan.store.BackupAccess;
import java.util.List;
import java.util.Objects;

/**
 * The information that a store records about its archive. It is kept in meta rows that are excluded
 * from snapshots.
 *
 * @param restoredPoint the name of the archive's latest restore point when this store was restored;
 *     empty if the store wasn't restored
 * @param staleFor the URL of an archive that is ahead of this store, as recorded by an older
 *     version of Rowan
 */
public record ArchiveNotes(ArchiveNote note, String restoredPoint, String staleFor) {

  private static final String BUCKET = BackupAccess.BUCKET;
  private static final ByteString NOTE = ByteString.copyFromUtf8("note");
  private static final ByteString POINT = ByteString.copyFromUtf8("restored-point");
  private static final ByteString STALE = ByteString.copyFromUtf8("stale-for");

  /** Reads the notes of a store. */
  public static ArchiveNotes read(RevisionLog log) throws LogException {
    return of(MetaRows.read(log).all(), log.head().clusterId());
  }

  /** Reads the current notes from the database of a running store. */
  public static ArchiveNotes read(BackupAccess log) throws LogException {
    return of(log.metaRows().all(), log.head().clusterId());
  }

  /** Finds the notes among a store's meta rows. */
  public static ArchiveNotes of(List<MetaRow> meta, long clusterId) throws LogException {
    try {
      ArchiveNote.Builder note = ArchiveNote.parseFrom(blob(meta, NOTE)).toBuilder();
      if (note.getClusterId() != clusterId) {
        note.setClusterId(clusterId).clearUrl().clearMountPoint().clearWriters();
      }
      return new ArchiveNotes(
          note.build(), blob(meta, POINT).toStringUtf8(), blob(meta, STALE).toStringUtf8());
    } catch (InvalidProtocolBufferException e) {
      throw new LogException.Corrupt("the store's record of its archive is damaged", e);
    }
  }

  private static ByteString blob(List<MetaRow> meta, ByteString id) {
    return meta.stream()
        .filter(row -> row.bucket().equals(BUCKET) && row.id().equals(id))
        .map(MetaRow::blob)
        .filter(Objects::nonNull)
        .findAny()
        .orElse(ByteString.EMPTY);
  }

  /**
   * Creates the meta rows that allow a restored store to continue writing to an archive.
   *
   * @param revision the revision at which the restored store starts, or 0 if it was restored to an
   *     earlier point than the archive's latest state
   */
  static List<MetaRow> restoredFrom(ArchiveTail end, long revision, String inactiveWriterMarker) {
    ArchiveNote.Builder note =
        ArchiveNote.newBuilder().setRestoredRevision(revision).setSilent(inactiveWriterMarker);
    LastWrite lastWrite = end.lastWrite();
    RestorePoint newest = end.newest();
    return List.of(
        row((lastWrite == null ? note : note.setRestored(lastWrite)).build()),
        new MetaRow(BUCKET, POINT, ByteString.copyFromUtf8(newest == null ? "" : newest.name())));
  }

  public static MetaRow row(ArchiveNote note) {
    return new MetaRow(BUCKET, NOTE, note.toByteString());
  }
}
