package dev.rowan.features.backup.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Export;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests copying and exporting a store as of an earlier revision. */
class CopyAtTest {
  private static final long LEASE = 7;

  @TempDir Path directory;
  private Endpoint from;

  private Endpoint endpoint(String name) {
    return new Endpoint.Sqlite(directory.resolve(name));
  }

  private static Moment revision(long revision) {
    return Moment.newBuilder().setRevision(revision).build();
  }

  /**
   * Creates a store that contains a=1, b=1 and leased=x at revision 4. All three keys are then
   * overwritten or deleted, and their old rows are pruned.
   */
  @BeforeEach
  void fill() throws Exception {
    from = Endpoint.parse("", directory);
    try (SmallStore store = SmallStore.withHistory(directory)) {
      store.run(
          new Command.LeaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build()));
      store.put("a", "1");
      store.put("b", "1");
      store.put("leased", "x", LEASE);
      store.run(new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE).build()));
      store.put("a", "2");
      store.delete("b");
      store.compact(store.view().revision());
      store.prune(Integer.MAX_VALUE);
    }
  }

  private void check(Endpoint copy) throws Exception {
    try (SmallStore store = new SmallStore(copy.openExisting())) {
      assertThat(store.view().revision()).isEqualTo(4);
      assertThat(store.view().compactRevision()).isEqualTo(4);
      assertThat(store.log.rows(store.visible()))
          .extracting(row -> row.key().toStringUtf8() + "=" + row.value().toStringUtf8())
          .containsExactly("a=1", "b=1", "leased=x");
      assertThat(store.state.leases()).isEqualTo(1);
    }
  }

  @Test
  void copyAtRevisionContainsStateOfThatRevision() throws Exception {
    var _ = Copy.copy(from, endpoint("copy.db"), revision(4), Progress.IGNORED);

    check(endpoint("copy.db"));
  }

  @Test
  void exportAtRevisionContainsStateOfThatRevision() throws Exception {
    Path file = directory.resolve("snapshot.db");

    assertThat(Export.write(from, file, revision(4), Progress.IGNORED).revision()).isEqualTo(4);

    var _ =
        Restore.restore(
            new RestoreSource(file, false, 0), endpoint("restored.db"), Progress.IGNORED);
    check(endpoint("restored.db"));
  }

  /** A snapshot file requires its leases to be sorted by ID. */
  @Test
  void exportAtRevisionIncludesBothRevokedAndLiveLeases() throws Exception {
    Endpoint store = Endpoint.parse("", directory.resolve("leases"));
    try (SmallStore small = SmallStore.withHistory(directory.resolve("leases"))) {
      for (long lease = 1; lease <= 2; lease++) {
        small.run(
            new Command.LeaseGrant(
                LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build()));
        small.put("key" + lease, "x", lease);
      }
      small.run(new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build()));
    }
    Path file = directory.resolve("snapshot.db");

    var _ = Export.write(store, file, revision(3), Progress.IGNORED);

    var source = new RestoreSource(file, false, 0);
    assertThat(Restore.restore(source, endpoint("restored.db"), Progress.IGNORED).text("restored"))
        .contains("2 leases");
  }

  @Test
  void copyAtFutureRevisionIsRejected() {
    assertThatThrownBy(() -> Copy.copy(from, endpoint("copy.db"), revision(99), Progress.IGNORED))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("future revision");
  }
}
