package dev.rowan.dialects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Contract tests for scanning and defragmenting a log. */
public interface ScanContract extends LogFixture {

  @Test
  default void scanReturnsLogContentsUpToGivenId() throws LogException {
    MetaRow second = new MetaRow("lease", ByteString.copyFromUtf8("2"), ByteString.EMPTY);
    MetaRow first = new MetaRow("alarm", ByteString.copyFromUtf8("3"), ByteString.EMPTY);
    MetaRow gone = new MetaRow("lease", ByteString.copyFromUtf8("1"), ByteString.EMPTY);
    log().append(batches().withMeta(second, first, gone));
    log().append(batches().withMeta(new MetaRow("lease", gone.id(), null)));
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      rows.add(i % 10 == 9 ? batches().delete("key") : batches().put("key", "value" + i));
    }
    log().append(batches().next(rows));

    ScannedLog whole = ScannedLog.from(log());
    ScannedLog part = ScannedLog.from(log(), rows.get(170).id(), () -> true);
    ScannedLog declined = ScannedLog.from(log(), Long.MAX_VALUE, () -> false);

    assertThat(whole).isEqualTo(new ScannedLog(batches().head(), List.of(first, second), rows));
    assertThat(part.rows()).isEqualTo(rows.subList(0, 171));
    assertThat(declined).isEqualTo(new ScannedLog(batches().head(), List.of(), List.of()));
  }

  @Test
  default void scanDoesNotSeeConcurrentAppendsOrPrunes() throws LogException {
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      rows.add(batches().put("key" + i, "value"));
    }
    log().append(batches().next(rows));
    Head before = batches().head();
    LogRow later = batches().put("later", "value");
    Batch meanwhile = batches().next(later);
    long[] pruned = {rows.get(0).id(), rows.get(150).id()};
    ScannedLog.Collecting collecting =
        new ScannedLog.Collecting(() -> true) {
          @Override
          public void row(LogRow row) {
            if (rows.isEmpty()) {
              change(meanwhile, pruned);
            }
            super.row(row);
          }
        };

    log().scan(Long.MAX_VALUE, collecting);

    assertThat(collecting.scanned()).isEqualTo(new ScannedLog(before, List.of(), rows));
    assertThat(log().rows(new long[] {pruned[0], later.id()})).containsExactly(null, later);
  }

  private void change(Batch batch, long[] pruned) {
    try {
      log().append(batch);
      log().prune(pruned);
    } catch (LogException e) {
      throw new AssertionError(e);
    }
  }

  /** An exception thrown by the visitor must not affect the next scan. */
  @Test
  default void logRemainsUsableAfterAbortedScans() throws LogException {
    LogRow row = batches().put("a", "1");
    log().append(batches().next(row));
    for (int i = 0; i < 10; i++) {
      LogScans.ScanVisitor failing =
          new ScannedLog.Collecting(() -> true) {
            @Override
            public void row(LogRow failed) {
              throw new IllegalArgumentException("enough");
            }
          };
      assertThatThrownBy(() -> log().scan(Long.MAX_VALUE, failing)).hasMessage("enough");
    }

    LogRow second = batches().put("b", "1");
    log().append(batches().next(second));
    assertThat(ScannedLog.from(log()).rows()).containsExactly(row, second);
  }

  /** CFG-4: shutdown doesn't wait for running hashes and snapshots. */
  @Test
  default void interruptAbortsRunningScanAndRejectsLaterScans() throws LogException {
    LogRow row = batches().put("a", "1");
    log().append(batches().next(row, batches().put("b", "1")));
    LogScans.ScanVisitor interrupting =
        new ScannedLog.Collecting(() -> true) {
          @Override
          public void row(LogRow scanned) {
            log().interrupt();
          }
        };

    assertThatThrownBy(() -> log().scan(Long.MAX_VALUE, interrupting))
        .isInstanceOf(LogException.Unavailable.class);

    assertThatThrownBy(() -> ScannedLog.from(log())).isInstanceOf(LogException.Unavailable.class);
    assertThatThrownBy(() -> LoadedLog.from(log())).isInstanceOf(LogException.Unavailable.class);
    assertThatThrownBy(log()::defragment).isInstanceOf(LogException.Unavailable.class);
    log().append(batches().next(batches().put("c", "1")));
    assertThat(log().head()).isEqualTo(batches().head());
    assertThat(log().rows(new long[] {row.id()})).containsExactly(row);
  }

  @Test
  default void defragmentFreesSpaceOfPrunedRows() throws LogException {
    byte[] value = new byte[1024];
    Arrays.fill(value, (byte) 'v');
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < 8_000; i++) {
      rows.add(batches().put(ByteString.copyFromUtf8("key" + i), ByteString.copyFrom(value)));
    }
    log().append(batches().next(rows));
    defragment(log());
    awaitInUse(size -> size > 7_000_000);
    for (int from = 0; from < rows.size(); from += LogMaintenance.PRUNE_ROWS_MAX) {
      // Every tenth row is kept, so that pruning alone doesn't empty any page.
      log()
          .prune(
              rows.subList(from, from + LogMaintenance.PRUNE_ROWS_MAX).stream()
                  .mapToLong(LogRow::id)
                  .filter(id -> RowId.revision(id) % 10 != 0)
                  .toArray());
    }

    defragment(log());

    awaitInUse(size -> size < 3_000_000);
    List<LogRow> kept = rows.stream().filter(row -> RowId.revision(row.id()) % 10 == 0).toList();
    assertThat(ScannedLog.from(log()).rows()).isEqualTo(kept);
    LogRow next = batches().put("next", "1");
    log().append(batches().next(next));
    assertThat(log().rows(new long[] {next.id()})).containsExactly(next);
  }

  /** Defragments the whole log. */
  static void defragment(RevisionLog log) throws LogException {
    while (log.defragment()) {}
  }
}
