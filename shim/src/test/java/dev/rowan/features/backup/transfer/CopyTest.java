package dev.rowan.features.backup.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.Origin;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CopyTest {
  @TempDir Path directory;

  private Endpoint.Sqlite endpoint(String name) {
    return new Endpoint.Sqlite(directory.resolve(name));
  }

  static LogRow put(long revision, int sub, String key, String value, long lease) {
    return new LogRow(
        RowId.of(revision, sub),
        ByteString.copyFromUtf8(key),
        ByteString.copyFromUtf8(value),
        revision,
        1,
        lease);
  }

  private static LogRow deletion(long revision, String key) {
    return new LogRow(
        RowId.of(revision, 0), ByteString.copyFromUtf8(key), ByteString.EMPTY, 0, 0, 0);
  }

  /** Returns the client-visible content of a store. */
  static List<Object> content(Endpoint endpoint) throws Exception {
    List<Object> content = new ArrayList<>();
    try (DatabaseLog log = endpoint.openExisting()) {
      log.scan(
          Long.MAX_VALUE,
          new LogScans.ScanVisitor() {
            @Override
            public boolean head(Head head) {
              content.add(List.of(head.revision(), head.compactRevision()));
              return true;
            }

            @Override
            public void meta(MetaRow row) {
              if (!row.bucket().equals(Origin.BUCKET)) {
                content.add(row);
              }
            }

            @Override
            public void row(LogRow row) {
              content.add(row);
            }
          });
    }
    return content;
  }

  private Endpoint filled() throws Exception {
    Endpoint from = endpoint("from.db");
    try (DatabaseLog log = from.open(false);
        BulkLoad bulkLoad = log.beginBulkLoad()) {
      bulkLoad.add(
          List.of(
              put(2, 0, "a", "old", 0),
              put(3, 0, "b", "1", 7),
              put(3, 1, "c", "x".repeat(100_000), 0),
              deletion(4, "b")),
          List.of(new MetaRow(LeaseRows.BUCKET, LeaseRows.id(7), LeaseRows.blob(7, 60))));
      var _ = bulkLoad.finish(4, 2, 2);
    }
    return from;
  }

  @Test
  void copyIncludesEveryRevisionAndLease() throws Exception {
    Endpoint from = filled();
    List<Long> reportedProgress = new ArrayList<>();

    RestoreReport copied =
        Copy.copy(from, endpoint("to.db"), null, (done, all) -> reportedProgress.add(done));

    assertThat(content(endpoint("to.db"))).isEqualTo(content(from)).hasSize(6);
    assertThat(copied.rows()).isEqualTo(4);
    assertThat(copied.text("copied")).contains("revision 4, compact revision 2, 4 changes of keys");
    assertThat(reportedProgress).containsExactly(2L, 3L, 3L, 4L);
  }

  @Test
  void copyIntoNonEmptyTargetFailsAndLeavesItUnchanged() throws Exception {
    Endpoint from = filled();
    RestoreReport first = Copy.copy(from, endpoint("to.db"), null, (done, all) -> {});

    assertThatThrownBy(() -> Copy.copy(from, endpoint("to.db"), null, (done, all) -> {}))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("to.db is not empty");
    assertThat(content(endpoint("to.db"))).hasSize(6);
    assertThat(first.head().revision()).isEqualTo(4);
  }

  @Test
  void copyFromMissingSourceFailsWithoutCreatingFiles() {
    assertThatThrownBy(
            () -> Copy.copy(endpoint("from.db"), endpoint("to.db"), null, (done, all) -> {}))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("the file is missing or empty");
    assertThat(Files.exists(directory.resolve("from.db"))).isFalse();
    assertThat(Files.exists(directory.resolve("to.db"))).isFalse();
  }

  @Test
  void copyFromFileInUseIsRejected() throws Exception {
    Endpoint from = filled();
    try (DatabaseLog served = from.open(false)) {
      assertThat(served.head().revision()).isEqualTo(4);
      assertThatThrownBy(() -> Copy.copy(from, endpoint("to.db"), null, (done, all) -> {}))
          .isInstanceOf(CommandException.class)
          .hasMessageContaining("from.db");
    }
    assertThat(Files.exists(directory.resolve("to.db"))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"2, 3", "3, 2"})
  void copyFailsIfRevisionIsMissing(long present, long missing) throws Exception {
    Endpoint from = endpoint("from.db");
    try (DatabaseLog log = from.open(false);
        BulkLoad bulkLoad = log.beginBulkLoad()) {
      bulkLoad.add(List.of(put(present, 0, "a", "1", 0)), List.of());
      var _ = bulkLoad.finish(3, -1, 0);
    }

    assertThatThrownBy(() -> Copy.copy(from, endpoint("to.db"), null, (done, all) -> {}))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("revision " + missing + " is missing");
    assertThat(content(endpoint("to.db"))).containsExactly(List.of(1L, -1L));
  }
}
