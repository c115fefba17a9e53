package dev.rowan.backup.archive;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogRow;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds the rows that a compaction made unreadable. Without it, a restored store would hold every
 * row since the snapshot, and could begin above its quota. Not thread safe.
 *
 * <pre>
 * revision   2     3     4          5      compacted at 4
 *            a=1   a=2   delete b   a=3
 * left out   x                             a deletion at the compact revision stays for watches
 * </pre>
 */
final class Superseded {
  /** Memory for a key in addition to its bytes. */
  private static final int ENTRY_BYTES = 100;

  private final long compactRevision;

  /** The id of each key's newest row up to the compact revision. */
  private final Map<ByteString, Long> newest = new HashMap<>();

  /** Once it is used up, the rows of further keys stay. The server then prunes them. */
  private long bytesLeft;

  Superseded(long compactRevision, long bytesMax) {
    this.compactRevision = compactRevision;
    this.bytesLeft = bytesMax;
  }

  /** Takes the rows that may replace older ones, in id order. */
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
        && (row.id() < id || (row.id() == id && row.deleted() && row.revision() < compactRevision));
  }
}
