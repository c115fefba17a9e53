package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;

/** The content of a loaded log. Its rows have no values. */
public record LoadedLog(Head head, List<LogRow> rows, List<MetaRow> meta) {
  public static LoadedLog from(RevisionLog log) throws LogException {
    List<LogRow> rows = new ArrayList<>();
    List<MetaRow> meta = new ArrayList<>();
    Head head =
        log.load(
            new CommitLog.LoadVisitor() {
              @Override
              public void meta(MetaRow row) {
                meta.add(row);
              }

              @Override
              public void row(
                  long id, byte[] key, long created, long version, long leaseId, int valueBytes) {
                ByteString bytes = ByteString.copyFrom(key);
                rows.add(new LogRow(id, bytes, ByteString.EMPTY, created, version, leaseId));
              }
            });
    return new LoadedLog(head, rows, meta);
  }
}
