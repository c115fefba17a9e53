package dev.rowan.features.backup.snapshot;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.store.model.RowChecksum;
import java.util.EnumMap;
import java.util.Map;

/**
 * Counts and checksums of a store's content, which are used to compare two stores. The order of
 * rows affects the result, but the order of meta rows doesn't. Only the meta rows of a {@link
 * SnapshotBucket} are included. Not thread-safe.
 */
final class ContentChecksum implements LogScans.ScanVisitor {
  private final RowChecksum rowChecksum = new RowChecksum();
  private final Map<SnapshotBucket, Long> meta = new EnumMap<>(SnapshotBucket.class);
  private long rows;
  private long metaSum;

  @Override
  public boolean head(Head head) {
    return true;
  }

  @Override
  public void row(LogRow row) {
    rowChecksum.add(row);
    rows++;
  }

  @Override
  public void meta(MetaRow row) {
    SnapshotBucket kept = SnapshotBucket.of(row.bucket());
    if (kept != null) {
      RowChecksum checksum = new RowChecksum();
      checksum.add(row);
      metaSum += checksum.value();
      meta.merge(kept, 1L, Long::sum);
    }
  }

  long rows() {
    return rows;
  }

  Map<SnapshotBucket, Long> meta() {
    return meta;
  }

  boolean same(ContentChecksum other) {
    return rows == other.rows
        && meta.equals(other.meta)
        && metaSum == other.metaSum
        && rowChecksum.value() == other.rowChecksum.value();
  }

  @Override
  public String toString() {
    return "%s changes of keys with CRC-32C %08x".formatted(rows, rowChecksum.value());
  }
}
