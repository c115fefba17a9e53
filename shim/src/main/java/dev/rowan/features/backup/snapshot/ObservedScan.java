package dev.rowan.features.backup.snapshot;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import java.util.function.Consumer;

/** Forwards a scan to a visitor, and also passes the head and each row to observers. */
record ObservedScan(LogScans.ScanVisitor visitor, Consumer<Head> heads, Consumer<LogRow> rows)
    implements LogScans.ScanVisitor {
  @Override
  public boolean head(Head head) {
    heads.accept(head);
    return visitor.head(head);
  }

  @Override
  public void meta(MetaRow row) {
    visitor.meta(row);
  }

  @Override
  public void row(LogRow row) {
    visitor.row(row);
    rows.accept(row);
  }
}
