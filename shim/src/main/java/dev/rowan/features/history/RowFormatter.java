package dev.rowan.features.history;

import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.ValueForm;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the rows of a history response in the requested format. Values are read only if the format
 * needs them. Blocks on the database. Thread-safe.
 */
final class RowFormatter {
  /**
   * The maximum total size in bytes of a response's rows, unless a single row is larger. Clients
   * accept 4 MiB by default.
   */
  static final int BYTES_MAX = 2 << 20;

  private final HistoryRows rows;
  private final DecodeLock decoding;

  RowFormatter(HistoryRows rows, DecodeLock decoding) {
    this.rows = rows;
    this.decoding = decoding;
  }

  /** The requested output format for values. */
  record Form(ValueForm form, boolean showSecrets) {}

  /**
   * Builds the rows of a response, without timestamps.
   *
   * @return at least one row. The list is truncated if the rows are too large or take too long to
   *     build
   */
  List<HistoryRow.Builder> of(List<HistoryPage.Found> found, Form form)
      throws LogException, HistoryRows.RowDeletedException {
    List<HistoryRow.Builder> made = new ArrayList<>(found.size());
    long bytes = 0;
    TimeLimit time = TimeLimit.of(DecodeLock.PAGE_TIME_MAX);
    while (made.size() < found.size()) {
      List<HistoryPage.Found> part =
          form.form == ValueForm.NONE ? found : fitting(found, made.size());
      List<@Nullable LogRow> values = values(part, form);
      for (int i = 0; i < part.size(); i++) {
        HistoryRow.Builder row = bare(part.get(i));
        LogRow value = values.get(i);
        if (value != null) {
          decoding.run(() -> ValueText.put(value.value(), form, row));
        }
        bytes += row.build().getSerializedSize();
        if (bytes > BYTES_MAX && !made.isEmpty()) {
          return made;
        }
        made.add(row);
        if (bytes > BYTES_MAX || (value != null && time.over())) {
          return made;
        }
      }
    }
    return made;
  }

  /** Returns as many rows as fit in memory with their values, starting at the given index. */
  static List<HistoryPage.Found> fitting(List<HistoryPage.Found> found, int from) {
    int to = from;
    long bytes = 0;
    while (to < found.size() && bytes < BYTES_MAX) {
      BareRow content = found.get(to++).content();
      bytes += content == null ? 0 : content.valueBytes();
    }
    return found.subList(from, to);
  }

  /**
   * Reads the rows' values. An element is null if the row has no value, or if the output format
   * doesn't need it.
   */
  private List<@Nullable LogRow> values(List<HistoryPage.Found> part, Form form)
      throws LogException, HistoryRows.RowDeletedException {
    List<@Nullable LogRow> values = new ArrayList<>(part.size());
    if (form.form == ValueForm.NONE) {
      part.forEach(_ -> values.add(null));
      return values;
    }
    var read = rows.readWithValues(HistoryPage.contentIds(part)).iterator();
    for (HistoryPage.Found row : part) {
      values.add(row.content() == null ? null : read.next());
    }
    return values;
  }

  private static HistoryRow.Builder bare(HistoryPage.Found found) {
    KeyValue.Builder kv =
        KeyValue.newBuilder().setKey(found.key()).setModRevision(found.revision());
    HistoryRow.Builder row = HistoryRow.newBuilder().setDeleted(found.deleted());
    BareRow content = found.content();
    if (content != null) {
      kv.setCreateRevision(content.createRevision())
          .setVersion(content.version())
          .setLease(content.leaseId());
      row.setValueBytes(content.valueBytes());
    }
    return row.setKv(kv);
  }
}
