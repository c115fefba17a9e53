package dev.rowan.backup.transfer;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.backup.snapshot.Export;
import dev.rowan.backup.snapshot.Progress;
import dev.rowan.backup.snapshot.Restore;
import dev.rowan.backup.snapshot.RestoreReport;
import dev.rowan.backup.snapshot.RestoreSource;
import dev.rowan.backup.snapshot.RestoreTarget;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.Origin;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a store is an old copy of an etcd's data. PredecessorIT does the same with kine. */
class NewerSourceTest {
  @TempDir Path folder;

  /** The data directory of an etcd, where Rowan's store is too. */
  private Path data;

  private Path etcdsFile;

  @BeforeEach
  void importFromEtcd() throws Exception {
    data = folder.resolve("data");
    etcdsFile = Files.createDirectories(data.resolve("member/snap")).resolve("db");
    Files.createFile(Files.createDirectory(data.resolve("member/wal")).resolve("0.wal"));
    etcdWrites();
    RestoreReport report =
        Restore.restore(new RestoreSource(data, false, 0), store(), Progress.IGNORED);
    assertThat(report.head().revision()).isEqualTo(2);
  }

  private Endpoint.Sqlite store() {
    return new Endpoint.Sqlite(data.resolve(Endpoint.DEFAULT_FILE));
  }

  /** Adds a revision to the etcd's file. */
  private void etcdWrites() throws Exception {
    etcdHas(etcd -> etcd.put("k", "v"));
  }

  private void etcdHas(Consumer<SmallStore> change) throws Exception {
    Path written = folder.resolve("written");
    try (SmallStore etcd = new SmallStore(written)) {
      change.accept(etcd);
    }
    Files.deleteIfExists(etcdsFile);
    Endpoint from = new Endpoint.Sqlite(written.resolve(Endpoint.DEFAULT_FILE));
    assertThat(Export.write(from, etcdsFile, null, Progress.IGNORED).bytes()).isPositive();
  }

  private void start() throws Exception {
    try (SmallStore store = new SmallStore(data)) {
      NewerSource.check(store.state.origin(), store.state.head(), store(), store(), List.of());
    }
  }

  @Test
  void anOldCopyIsRejected() throws Exception {
    start();
    etcdWrites();

    assertThatThrownBy(this::start)
        .isInstanceOf(StartException.class)
        .hasMessage(
            "this store was imported from the etcd in %1$s at revision 2, and that is at revision 3"
                + " now. The store lacks what was written there since. To use the data of the etcd,"
                + " delete %1$s/rowan.db with its -wal and -shm, and import again. To use this"
                + " store, add --ignore-newer-source, or set ETCD_IGNORE_NEWER_SOURCE=true",
            data);
  }

  /** The etcd ran on, and only its leases expired. */
  @Test
  void whatIsOnlyDeletedThereIsNoNewerData() throws Exception {
    etcdHas(etcd -> etcd.delete("k"));

    start();
  }

  @Test
  void itIsSaidIfBothWereWrittenTo() throws Exception {
    try (SmallStore store = new SmallStore(data)) {
      store.put("k", "of Rowan");
    }
    start();
    etcdWrites();

    assertThatThrownBy(this::start).hasMessageContaining("Both were written to since");
  }

  /** It isn't needed any more. */
  @Test
  void aSourceThatCannotBeReadIsIgnored() throws Exception {
    Files.writeString(etcdsFile, "damaged");
    start();
    Files.delete(etcdsFile);
    start();
  }

  /** It may come from another machine, with letters that this one's locale lacks. */
  @Test
  void aSourceWhosePathIsInvalidHereIsIgnored() throws Exception {
    data = folder.resolve("other");
    try (RestoreTarget target = RestoreTarget.open(store())) {
      target.add(new Origin(Origin.Program.ETCD, 1, 1, "\0").row());
      assertThat(target.finish(1, -1).rows()).isZero();
    }

    start();
  }

  @Test
  void anOriginInAnotherFormIsIgnored() {
    Origin origin = new Origin(Origin.Program.KINE, 7, 8, "/a file");

    assertThat(Origin.decode(requireNonNull(origin.row().blob()))).isEqualTo(origin);
    assertThat(Origin.decode(ByteString.copyFromUtf8("v2 etcd"))).isNull();
  }
}
