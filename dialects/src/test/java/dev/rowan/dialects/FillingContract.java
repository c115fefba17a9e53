package dev.rowan.dialects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Contract tests for bulk loading. They apply to every log that supports restoring a snapshot. */
public interface FillingContract extends LogFixture {
  MetaRow LEASE = new MetaRow("lease", ByteString.copyFromUtf8("1"), ByteString.EMPTY);

  @Override
  DatabaseLog log();

  @Test
  default void bulkLoadPreservesRevisions() throws Exception {
    long clusterId = log().head().clusterId();
    LogRow old = new LogRow(RowId.of(40, 7), LEASE.id(), ByteString.EMPTY, 0, 0, 0);
    LogRow first = new LogRow(RowId.of(51, 0), LEASE.id(), LEASE.id(), 12, 9, 77);
    LogRow second = new LogRow(RowId.of(52, 3), LEASE.id(), ByteString.EMPTY, 12, 10, 77);

    try (Filling filling = log().fill()) {
      filling.add(List.of(old, first), List.of());
      filling.add(List.of(), List.of(LEASE));
      filling.add(List.of(second), List.of());
      filling.finish(52, 50, 50);
    }
    reopen();

    Head head = log().head();
    assertThat(head).isEqualTo(new Head(2, 52, 50, head.token(), clusterId));
    assertThat(Scanned.from(log()))
        .isEqualTo(new Scanned(head, List.of(LEASE), List.of(old, first, second)));
    assertThat(Loaded.from(log()).rows()).hasSize(3);
    Batches next = new Batches(head);
    log().append(next.next(next.put("next", "v")));
    assertThat(log().changesSince(head, 10).rows())
        .extracting(LogRow::revision)
        .containsExactly(53L);
  }

  @Test
  default void unfinishedBulkLoadIsRolledBack() throws Exception {
    Head fresh = log().head();
    try (Filling filling = log().fill()) {
      filling.add(List.of(batches().put("a", "1")), List.of(LEASE));
    }

    assertThat(Scanned.from(log())).isEqualTo(new Scanned(fresh, List.of(), List.of()));
    try (Filling filling = log().fill()) {
      filling.finish(9, 9, 9);
    }
    assertThat(Loaded.from(log()).head().revision()).isEqualTo(9);
  }

  @Test
  default void bulkLoadIntoNonEmptyLogFails() throws LogException {
    log().append(batches().withMeta(LEASE));

    assertThatThrownBy(() -> log().fill()).isInstanceOf(LogException.Conflict.class);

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
    assertThatThrownBy(() -> log().fillAfter(outdated)).isInstanceOf(LogException.Conflict.class);

    try (Filling filling = log().fillAfter(base)) {
      filling.add(List.of(later), List.of(changed));
      filling.finish(20, 20, 20);
    }

    assertThat(history.state()).isEqualTo(before);
    assertThat(history.rows(new long[] {moved.id()})).containsExactly(moved);
    assertThatThrownBy(() -> log().changesSince(base, 10)).isInstanceOf(LogException.Pruned.class);
    assertThat(Scanned.from(log()))
        .isEqualTo(new Scanned(log().head(), List.of(changed), List.of(kept, later)));
  }
}
