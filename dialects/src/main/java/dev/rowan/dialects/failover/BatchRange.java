package dev.rowan.dialects.failover;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A range of consecutive batches. They can only be appended together, because the range retains
 * only the last value of each meta row.
 *
 * @param from the head that the first batch builds on
 * @param heads the head after each batch; never empty
 * @param rows the rows of all batches, in id order
 * @param meta at most one change for each (bucket, id)
 */
public record BatchRange(Head from, List<Head> heads, List<LogRow> rows, List<MetaRow> meta) {
  public static BatchRange of(Head from, Batch batch) {
    return new BatchRange(from, List.of(from.after(batch)), batch.rows(), batch.meta());
  }

  public Head to() {
    return heads.getLast();
  }

  /**
   * Returns the batches that follow the given head, or null if that head is the last one or isn't
   * in this range.
   */
  public @Nullable BatchRange after(Head head) {
    long skipped = head.position() - from.position();
    if (skipped < 0
        || skipped >= heads.size()
        || head.token() != (skipped == 0 ? from : heads.get((int) skipped - 1)).token()) {
      return null;
    }
    return new BatchRange(
        head,
        heads.subList((int) skipped, heads.size()),
        rows.stream().filter(row -> row.revision() > head.revision()).toList(),
        meta);
  }

  /** Concatenates consecutive ranges of batches. */
  public static BatchRange join(List<BatchRange> spans) {
    List<Head> heads = new ArrayList<>();
    List<LogRow> rows = new ArrayList<>();
    Map<MetaRow, MetaRow> meta = new LinkedHashMap<>();
    for (BatchRange span : spans) {
      heads.addAll(span.heads);
      rows.addAll(span.rows);
      span.meta.forEach(row -> meta.put(new MetaRow(row.bucket(), row.id(), null), row));
    }
    return new BatchRange(spans.getFirst().from, heads, rows, List.copyOf(meta.values()));
  }
}
