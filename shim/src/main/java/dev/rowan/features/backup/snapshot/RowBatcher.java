package dev.rowan.features.backup.snapshot;

import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.support.Memory;
import java.util.ArrayList;
import java.util.List;

/** Passes rows to a bulk load in batches of limited size. Not thread-safe. */
final class RowBatcher {
  private static final int ROWS_MAX = 1_000;

  /** A batch is flushed once it contains this many bytes. */
  private static final long BYTES_MAX = Memory.chunkBytes(4 << 20);

  private final BulkLoad bulkLoad;
  private List<LogRow> rows = new ArrayList<>();
  private List<MetaRow> meta = new ArrayList<>();
  private long bytes;

  RowBatcher(BulkLoad bulkLoad) {
    this.bulkLoad = bulkLoad;
  }

  void add(LogRow row) throws LogException {
    rows.add(row);
    flushIfFull(row.key().size() + row.value().size());
  }

  void add(MetaRow row) throws LogException {
    meta.add(row);
    flushIfFull(row.id().size() + (row.blob() == null ? 0 : row.blob().size()));
  }

  private void flushIfFull(long size) throws LogException {
    bytes += size;
    if (bytes >= BYTES_MAX || rows.size() + meta.size() >= ROWS_MAX) {
      flush();
    }
  }

  void flush() throws LogException {
    bulkLoad.add(rows, meta);
    rows = new ArrayList<>();
    meta = new ArrayList<>();
    bytes = 0;
  }
}
