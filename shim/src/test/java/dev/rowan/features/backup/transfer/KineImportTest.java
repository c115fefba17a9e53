package dev.rowan.features.backup.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.request.Command;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KineImportTest {
  @TempDir Path directory;

  private Endpoint kine() {
    return new Endpoint.Sqlite(directory.resolve("state.db"));
  }

  private Endpoint target() {
    return new Endpoint.Sqlite(directory.resolve("rowan.db"));
  }

  private Connection connect() throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("state.db"));
  }

  /** Creates the table as kine does. */
  private void makeTable() throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA journal_mode = WAL");
      statement.execute(
          "CREATE TABLE kine (id INTEGER PRIMARY KEY AUTOINCREMENT, name INTEGER, created INTEGER,"
              + " deleted INTEGER, create_revision INTEGER, prev_revision INTEGER, lease INTEGER,"
              + " value BLOB, old_value BLOB)");
    }
  }

  private void row(long id, String name, boolean created, boolean deleted, long create, long lease)
      throws SQLException {
    try (Connection connection = connect();
        PreparedStatement insert =
            connection.prepareStatement("INSERT INTO kine VALUES (?, ?, ?, ?, ?, 0, ?, ?, NULL)")) {
      insert.setLong(1, id);
      insert.setString(2, name);
      insert.setBoolean(3, created);
      insert.setBoolean(4, deleted);
      insert.setLong(5, create);
      insert.setLong(6, lease);
      insert.setBytes(7, ("v" + id).getBytes(java.nio.charset.StandardCharsets.UTF_8));
      insert.executeUpdate();
    }
  }

  private static LogRow expected(long id, String key, long create, long version, long lease) {
    return new LogRow(
        RowId.first(id),
        ByteString.copyFromUtf8(key),
        ByteString.copyFromUtf8("v" + id),
        create,
        version,
        lease);
  }

  @Test
  void liveKeysAreImportedWithTheirRevisions() throws Exception {
    makeTable();
    row(1, "compact_rev_key", true, false, 0, 0);
    row(2, "/a", true, false, 0, 0);
    row(3, "/b", true, false, 0, 3600);
    row(4, "/a", false, false, 2, 0);
    row(5, "/c", true, false, 0, 0);
    row(6, "/c", false, true, 5, 0);
    row(8, "gap-8", false, true, 0, 0);

    RestoreReport imported = KineImport.read(kine(), target(), (done, all) -> {});

    assertThat(CopyTest.content(target()))
        .containsExactly(
            List.of(8L, 8L),
            new MetaRow(LeaseRows.BUCKET, LeaseRows.id(3600), LeaseRows.blob(3600, 3600)),
            expected(3, "/b", 3, 1, 3600),
            expected(4, "/a", 2, 2, 0));
    assertThat(imported.text("imported")).contains("revision 8, compact revision 8, 2 changes");
  }

  @Test
  void importOfEmptyTableFails() throws Exception {
    makeTable();

    assertThatThrownBy(() -> KineImport.read(kine(), target(), (done, all) -> {}))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("is empty");
    assertThat(Files.exists(directory.resolve("rowan.db"))).isFalse();
  }

  @Test
  void importFromDatabaseWithoutKineTableFails() throws Exception {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE other (id INTEGER)");
    }

    assertThatThrownBy(() -> KineImport.read(kine(), target(), (done, all) -> {}))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("no such table: kine");
  }

  @Test
  void importFromMissingFileFailsWithoutCreatingIt() {
    assertThatThrownBy(() -> KineImport.read(kine(), target(), (done, all) -> {}))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("state.db");
    assertThat(Files.exists(directory.resolve("state.db"))).isFalse();
  }

  @Test
  void shutdownWhileWaitingForKineToBecomeIdleCreatesNoStore() throws Exception {
    makeTable();
    row(1, "/a", true, false, 0, 0);
    var stopAsked = CompletableFuture.completedFuture(true);

    assertThat(
            KineImport.importAtStartup(
                kine(), target(), StoreConfig.DEFAULTS, MemoryPool.ofProcess(), stopAsked))
        .isInstanceOf(KineImport.ImportResult.Rejected.class);
    assertThat(target().findStore(List.of())).isNull();
  }

  @Test
  void idleKineDatabaseIsImportedOnlyOnce() throws Exception {
    makeTable();
    row(1, "compact_rev_key", true, false, 0, 0);
    row(2, "/a", true, false, 0, 0);

    assertThat(
            KineImport.importAtStartup(
                kine(),
                target(),
                StoreConfig.DEFAULTS,
                MemoryPool.ofProcess(),
                new CompletableFuture<>()))
        .isEqualTo(new KineImport.ImportResult.Imported());
    // A second instance that starts later finds that the store isn't empty.
    assertThat(
            KineImport.importAtStartup(
                kine(),
                target(),
                StoreConfig.DEFAULTS,
                MemoryPool.ofProcess(),
                new CompletableFuture<>()))
        .isInstanceOfSatisfying(
            KineImport.ImportResult.DatabaseFailed.class,
            failed -> assertThat(failed.cause()).isInstanceOf(LogException.Conflict.class));

    assertThat(CopyTest.content(target()))
        .containsExactly(List.of(2L, 2L), expected(2, "/a", 2, 1, 0));
    assertThat(kine().findKine()).isEqualTo(new KineSummary(2, 2));
  }

  @Test
  void importIsRejectedWhileKineIsStillWriting() throws Exception {
    makeTable();
    row(1, "/a", true, false, 0, 0);
    AtomicLong next = new AtomicLong(1);

    try (var writer = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          writer.scheduleWithFixedDelay(
              () -> write(next.incrementAndGet()), 0, 100, TimeUnit.MILLISECONDS);

      assertThat(
              KineImport.importAtStartup(
                  kine(),
                  target(),
                  StoreConfig.DEFAULTS,
                  MemoryPool.ofProcess(),
                  new CompletableFuture<>()))
          .isInstanceOfSatisfying(
              KineImport.ImportResult.Rejected.class,
              rejected ->
                  assertThat(rejected.message()).contains("a kine server is still writing to"));
    }
    assertThat(
            KineImport.importAtStartup(
                kine(),
                target(),
                StoreConfig.DEFAULTS,
                MemoryPool.ofProcess(),
                new CompletableFuture<>()))
        .isEqualTo(new KineImport.ImportResult.Imported());

    assertThat(CopyTest.content(target())).hasSize(1 + (int) next.get());
  }

  @Test
  void kineWriteAfterImportIsDetected() throws Exception {
    makeTable();
    write(1);
    RestoreReport imported = KineImport.read(kine(), target(), Progress.IGNORED);
    assertThat(KineImport.stillWrites(kine(), imported)).isFalse();

    write(2);

    assertThat(KineImport.stillWrites(kine(), imported)).isTrue();
  }

  private void write(long id) {
    try {
      row(id, "/" + id, true, false, 0, 0);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void importReportsKeysThatExceedTheRequestLimit() throws Exception {
    makeTable();
    row(1, "/small", true, false, 0, 0);
    row(2, "/large", true, false, 0, 0);
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute("UPDATE kine SET value = zeroblob(1800000) WHERE id = 2");
    }

    RestoreReport imported = KineImport.read(kine(), target(), Progress.IGNORED);

    assertThat(imported.text("imported")).contains("--max-request-bytes").endsWith(":\n  /large\n");
  }

  @Test
  void keysWithTheSameTtlAreSpreadOverSmallLeases() throws Exception {
    makeTable();
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2500)"
              + " INSERT INTO kine SELECT i, '/events/' || i, 1, 0, 0, 0, 3660, 'v', NULL FROM n");
    }
    row(2501, "/masterleases/a", true, false, 0, 15);

    var _ = KineImport.read(kine(), target(), Progress.IGNORED);

    try (var store = new SmallStore(target().open(true))) {
      List<LeaseTimeToLiveResponse> leases =
          store
              .run(new Command.LeaseLeases(LeaseLeasesRequest.getDefaultInstance()))
              .getLeasesList()
              .stream()
              .map(lease -> LeaseTimeToLiveRequest.newBuilder().setID(lease.getID()).setKeys(true))
              .map(request -> store.run(new Command.LeaseTimeToLive(request.build())))
              .toList();
      assertThat(leases)
          .extracting(LeaseTimeToLiveResponse::getGrantedTTL, LeaseTimeToLiveResponse::getKeysCount)
          .containsExactlyInAnyOrder(
              tuple(3660L, 1000), tuple(3660L, 1000), tuple(3660L, 500), tuple(15L, 1));
      assertThat(leases).extracting(LeaseTimeToLiveResponse::getID).contains(3660L, 15L);
    }
  }
}
