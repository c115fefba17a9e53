package dev.rowan.dialects;

import dev.rowan.dialects.LogScans.ScanVisitor;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The content of a scanned log. */
public record ScannedLog(Head head, List<MetaRow> meta, List<LogRow> rows) {
  /** A callback that runs after the visitor has received the head. */
  public interface AfterHead {
    /** Returns whether the scan should continue. */
    boolean shouldContinue();
  }

  public static ScannedLog from(RevisionLog log) throws LogException {
    return from(log, Long.MAX_VALUE, () -> true);
  }

  public static ScannedLog from(RevisionLog log, long throughId, AfterHead afterHead)
      throws LogException {
    Collecting collecting = new Collecting(afterHead);
    log.scan(throughId, collecting);
    return collecting.scanned();
  }

  public static class Collecting implements ScanVisitor {
    private final AfterHead afterHead;
    private final List<MetaRow> meta = new ArrayList<>();
    protected final List<LogRow> rows = new ArrayList<>();
    private @Nullable Head head;

    public Collecting(AfterHead afterHead) {
      this.afterHead = afterHead;
    }

    @Override
    public boolean head(Head first) {
      if (head != null) {
        throw new AssertionError("a second head");
      }
      head = first;
      return afterHead.shouldContinue();
    }

    @Override
    public void meta(MetaRow row) {
      if (!rows.isEmpty()) {
        throw new AssertionError("meta after rows");
      }
      meta.add(row);
    }

    @Override
    public void row(LogRow row) {
      rows.add(row);
    }

    public ScannedLog scanned() {
      if (head == null) {
        throw new AssertionError("no head");
      }
      return new ScannedLog(head, meta, rows);
    }
  }
}
