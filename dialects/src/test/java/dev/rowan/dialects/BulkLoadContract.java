package dev.rowan.dialects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Contract tests for bulk loading. They apply to every log that supports restoring a snapshot. */
public interface BulkLoadContract extends LogFixture {
  MetaRow LEASE = new MetaRow("lease", ByteString.copyFromUtf8("1"), ByteString.EMPTY);

  @Override
  DatabaseLog log();

  @Test
  default void bulkLoadPreservesRevisions() throws Exception {
    long clusterId = log().head().clusterId();
    LogRow old = new LogRow(RowId.of(40, 7), LEASE.id(), ByteString.EMPTY, 0, 0, 0);
    LogRow first = new LogRow(RowId.of(51, 0), LEASE.id(), LEASE.id(), 12, 9, 77);
    LogRow second = new LogRow(RowId.of(52, 3), LEASE.id(), ByteString.EMPTY, 12, 10, 77);

    try (BulkLoad bulkLoad = log().beginBulkLoad()) {
      bulkLoad.add(List.of(old, first), List.of());
      bulkLoad.add(List.of(), List.of(LEASE));
      bulkLoad.add(List.of(second), List.of());
      bulkLoad.finish(52, 50, 50);
    }
    reopen();

    Head head = log().head();
    assertThat(head).isEqualTo(new Head(2, 52, 50, head.token(), clusterId));
    assertThat(ScannedLog.from(log()))
        .isEqualTo(new ScannedLog(head, List.of(LEASE), List.of(old, first, second)));
    assertThat(LoadedLog.from(log()).rows()).hasSize(3);
    Batches next = new Batches(head);
    log().append(next.next(next.put("next", "v")));
    assertThat(log().changesSince(head, 10).rows())
        .extracting(LogRow::revision)
        .containsExactly(53L);
  }

  @Test
  default void unfinishedBulkLoadIsRolledBack() throws Exception {
    Head fresh = log().head();
    try (BulkLoad bulkLoad = log().beginBulkLoad()) {
      bulkLoad.add(List.of(batches().put("a", "1")), List.of(LEASE));
    }

    assertThat(ScannedLog.from(log())).isEqualTo(new ScannedLog(fresh, List.of(), List.of()));
    try (BulkLoad bulkLoad = log().beginBulkLoad()) {
      bulkLoad.finish(9, 9, 9);
    }
    assertThat(LoadedLog.from(log()).head().revision()).isEqualTo(9);
  }

  @Test
  default void bulkLoadIntoNonEmptyLogFails() throws LogException {
    log().append(batches().withMeta(LEASE));

    assertThatThrownBy(() -> log().beginBulkLoad()).isInstanceOf(LogException.Conflict.class);

    assertThat(log().head()).isEqualTo(batches().head());
  }

  @Test
  default void bulkLoadAfterGapPreservesHistoryAndForcesReadersToReload() throws LogException {
    LogRow moved = batches().put("a", "2");
    LogRow kept = batches().put("a", "3");
    log().append(batches().next(List.of(moved, kept)));
    log().append(batches().compact(3));
    History history = log().keepHistory(List.of());
    history.move(new long[] {moved.id()}, new long[] {3});
    Head outdated = log().head();
    log().append(batches().withMeta(LEASE));
    Head base = log().head();
    History.State before = history.state();
    LogRow later = new LogRow(RowId.of(15, 2), kept.key(), LEASE.id(), 2, 9, 0);
    MetaRow changed = new MetaRow(LEASE.bucket(), LEASE.id(), LEASE.id());
    assertThatThrownBy(() -> log().beginBulkLoadAfter(outdated))
        .isInstanceOf(LogException.Conflict.class);

    try (BulkLoad bulkLoad = log().beginBulkLoadAfter(base)) {
      bulkLoad.add(List.of(later), List.of(changed));
      bulkLoad.finish(20, 20, 20);
    }

    assertThat(history.state()).isEqualTo(before);
    assertThat(history.rows(new long[] {moved.id()})).containsExactly(moved);
    assertThatThrownBy(() -> log().changesSince(base, 10)).isInstanceOf(LogException.Pruned.class);
    assertThat(ScannedLog.from(log()))
        .isEqualTo(new ScannedLog(log().head(), List.of(changed), List.of(kept, later)));
  }
}
