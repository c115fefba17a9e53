package dev.rowan.backup.archive;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RevisionLog;
import java.io.IOException;
import java.util.List;

/**
 * What a store remembers of its archive, in meta rows that snapshots leave out.
 *
 * @param restoredPoint the name of the archive's newest point when this store was restored from it;
 *     empty if it wasn't
 * @param restoredClaim the number of the archive's newest claim at that time
 * @param staleFor the URL of an archive that was found to be ahead of this store; empty for none
 */
public record ArchiveNotes(String restoredPoint, long restoredClaim, String staleFor) {
  private static final String BUCKET = "backup";
  private static final ByteString POINT = ByteString.copyFromUtf8("restored-point");
  private static final ByteString CLAIM = ByteString.copyFromUtf8("restored-claim");
  private static final ByteString STALE = ByteString.copyFromUtf8("stale-for");

  /** Reads the notes of a store. */
  public static ArchiveNotes read(RevisionLog log) throws LogException {
    MetaRows meta = MetaRows.read(log);
    String claim = text(meta, CLAIM);
    return new ArchiveNotes(
        text(meta, POINT), claim.isEmpty() ? 0 : Long.parseLong(claim), text(meta, STALE));
  }

  private static String text(MetaRows meta, ByteString id) {
    MetaRow row = meta.find(BUCKET, id);
    ByteString blob = row == null ? null : row.blob();
    return blob == null ? "" : blob.toStringUtf8();
  }

  /** Makes the rows that let a restored store continue an archive, as long as nobody else does. */
  static List<MetaRow> restoredFrom(Archive archive) throws IOException {
    List<Long> claims = archive.claims();
    Point newest = archive.newest(archive.generations());
    return List.of(
        row(POINT, newest == null ? "" : newest.name()),
        row(CLAIM, Long.toString(claims.isEmpty() ? 0 : claims.getLast())));
  }

  /**
   * Makes the row that keeps a store out of an archive, also once it has caught up in revisions.
   */
  public static MetaRow staleFor(Archive archive) {
    return row(STALE, archive.toString());
  }

  private static MetaRow row(ByteString id, String text) {
    return new MetaRow(BUCKET, id, ByteString.copyFromUtf8(text));
  }
}
