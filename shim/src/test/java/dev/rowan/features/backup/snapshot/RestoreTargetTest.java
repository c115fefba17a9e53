package dev.rowan.features.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.maintenance.KvHasher;
import dev.rowan.store.model.KvHash;
import dev.rowan.store.model.LeaseRows;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoreTargetTest {
  @TempDir Path directory;

  private Endpoint endpoint() {
    return new Endpoint.Sqlite(directory.resolve("rowan.db"));
  }

  private static LogRow put(long revision, String value) {
    return new LogRow(
        RowId.first(revision),
        ByteString.copyFromUtf8("a"),
        ByteString.copyFromUtf8(value),
        revision,
        1,
        0);
  }

  /** A bulk load that silently drops all meta rows. */
  private record MetaRowDroppingLoad(BulkLoad bulkLoad) implements BulkLoad {
    @Override
    public void add(List<LogRow> rows, List<MetaRow> meta) throws LogException {
      bulkLoad.add(rows, List.of());
    }

    @Override
    public Head finish(long revision, long compactRevision, long prunedRevision)
        throws LogException {
      return bulkLoad.finish(revision, compactRevision, prunedRevision);
    }

    @Override
    public void close() {
      bulkLoad.close();
    }
  }

  @Test
  void verificationDetectsRowsThatWereNotStored() throws Exception {
    DatabaseLog log = endpoint().open(false);
    try (RestoreTarget restoreTarget =
        new RestoreTarget("there", new MetaRowDroppingLoad(log.beginBulkLoad()), log)) {
      restoreTarget.add(put(2, "1"));
      restoreTarget.add(new MetaRow(LeaseRows.BUCKET, LeaseRows.id(7), LeaseRows.blob(7, 60)));

      assertThatThrownBy(() -> restoreTarget.finish(2, -1))
          .isInstanceOf(CommandException.class)
          .hasMessageContaining("there does not contain what was written into it")
          .hasMessageContaining("delete the store");
    }
  }

  @Test
  void emptinessCheckAcceptsOnlyMissingOrNewStore() throws Exception {
    RestoreTarget.checkEmpty(endpoint());
    assertThat(Files.exists(directory.resolve("rowan.db"))).isFalse();

    try (DatabaseLog log = endpoint().open(false)) {
      assertThat(log.head().revision()).isEqualTo(1);
    }
    RestoreTarget.checkEmpty(endpoint());

    try (RestoreTarget restoreTarget = RestoreTarget.open(endpoint())) {
      restoreTarget.add(put(2, "1"));
      assertThat(restoreTarget.finish(2, -1).rows()).isEqualTo(1);
    }
    assertThatThrownBy(() -> RestoreTarget.checkEmpty(endpoint()))
        .isInstanceOf(LogException.Conflict.class);
  }

  /** The table still contains compacted rows, which must not affect the hash. */
  @Test
  void reportedHashMatchesHashKvOfRestoredStore() throws Exception {
    KeyIndex index = new KeyIndex();
    KvHash hash;
    try (RestoreTarget target = RestoreTarget.openHashed(endpoint())) {
      for (long revision = 2; revision <= 5; revision++) {
        target.add(put(revision, "v" + revision));
        index.load(new byte[] {'a'}, RowId.first(revision), revision, 1, 0, 0);
      }
      target.add(new MetaRow(LeaseRows.BUCKET, LeaseRows.id(7), LeaseRows.blob(7, 60)));
      hash = target.finish(5, 4).hash();
    }

    try (DatabaseLog log = endpoint().openExisting()) {
      index.publish(5, 4, log.head().position());
      assertThat(new KvHasher(log).hash(index.view(), 5)).hasValue(hash);
    }
  }

  @Test
  void checksumsDifferWhenRowsOrMetaRowsDiffer() {
    ContentChecksum one = new ContentChecksum();
    ContentChecksum other = new ContentChecksum();
    one.row(put(2, "1"));
    other.row(put(2, "2"));
    assertThat(one.same(other)).isFalse();

    ContentChecksum same = new ContentChecksum();
    same.row(put(2, "1"));
    assertThat(one.same(same)).isTrue();

    same.meta(new MetaRow(LeaseRows.BUCKET, LeaseRows.id(7), LeaseRows.blob(7, 60)));
    one.meta(new MetaRow(LeaseRows.BUCKET, LeaseRows.id(7), LeaseRows.blob(7, 61)));
    assertThat(one.same(same)).isFalse();
  }
}
