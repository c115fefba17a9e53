package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An in-memory set of meta rows, sorted in the order of {@link LogScans#scan}. Not thread safe. */
public final class MetaRows {
  private final NavigableMap<MetaRow, MetaRow> rows =
      new TreeMap<>(
          Comparator.comparing(MetaRow::bucket)
              .thenComparing(MetaRow::id, ByteString.unsignedLexicographicalComparator()));

  /** Reads the meta rows of a log. Blocks on the database. */
  public static MetaRows read(RevisionLog log) throws LogException {
    MetaRows read = new MetaRows();
    log.scan(
        0,
        new LogScans.ScanVisitor() {
          @Override
          public boolean head(Head head) {
            return true;
          }

          @Override
          public void meta(MetaRow row) {
            read.apply(row);
          }

          @Override
          public void row(LogRow row) {
            throw new IllegalStateException("a scan through id 0 must not return any rows");
          }
        });
    return read;
  }

  /** Adds or replaces a row, or removes it if its content is null. */
  public void apply(MetaRow row) {
    rows.remove(row);
    if (row.blob() != null) {
      rows.put(row, row);
    }
  }

  public @Nullable MetaRow find(String bucket, ByteString id) {
    return rows.get(new MetaRow(bucket, id, null));
  }

  public List<MetaRow> all() {
    return List.copyOf(rows.values());
  }
}
