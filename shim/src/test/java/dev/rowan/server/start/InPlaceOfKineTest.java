package dev.rowan.server.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.command.Progress;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.transfer.KineImport;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.server.start.Fixtures.Running;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.request.Command;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests complete servers that are started with {@code rowan kine} on kine's database file.
 * KineSwapIT does the same with a real kine server.
 */
class InPlaceOfKineTest {
  @TempDir Path directory;
  private Path file;
  private Path legacy;

  @BeforeEach
  void setUpPaths() {
    file = directory.resolve("state.db");
    legacy = directory.resolve("state.db.rowan");
  }

  private static Running start(Path file) throws Exception {
    return Running.start(Fixtures.asKine(file), Map.of());
  }

  private static String served(Path file) throws Exception {
    try (Running running = start(file)) {
      return running.servedDataSet();
    }
  }

  /** Backs up a file as k0s does, and returns the copy, which is in a separate directory. */
  private Path backUp(Path database) throws Exception {
    Path copy = Files.createTempDirectory(directory, "restored").resolve("state.db");
    Fixtures.execute(database, "VACUUM INTO '" + copy + "'");
    return copy;
  }

  /** Creates the files that an earlier Rowan release left behind after it replaced kine. */
  private void serveInTheLegacyFile() throws Exception {
    Fixtures.kine(file, 2);
    var _ =
        KineImport.read(new Endpoint.Sqlite(file), new Endpoint.Sqlite(legacy), Progress.IGNORED);
    Fixtures.store(legacy, "legacy");
  }

  @Test
  void backupOfKineFilePathIncludesWritesMadeAfterImport() throws Exception {
    Fixtures.kine(file, 1);
    Path beforeImport = backUp(file);

    Path backup;
    try (Running rowan = start(file)) {
      var _ = rowan.put(Fixtures.WHICH, "later");
      backup = backUp(file);
    }

    assertThat(served(backup)).isEqualTo("later");
    assertThat(legacy).doesNotExist();
    assertThat(new Endpoint.Sqlite(directory.resolve("state.db.kine")).findKine())
        .isEqualTo(new KineSummary(3, 3));

    Files.copy(beforeImport, file, StandardCopyOption.REPLACE_EXISTING);
    assertThat(served(file)).as("after a restore of kine's backup").isEqualTo("kine");
  }

  /** Moves the store, and adds the links that release 0.2 left under its former name. */
  private void moveAndLinkTheLegacyFile() throws Exception {
    start(file).close();
    Files.createSymbolicLink(legacy, file.getFileName());
    Files.createSymbolicLink(Path.of(legacy + "-wal"), Path.of("state.db-wal"));
  }

  private void assertNothingRemainsUnderTheLegacyName() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      assertThat(files).noneMatch(each -> each.toString().startsWith(legacy.toString()));
    }
  }

  @Test
  void legacyStoreIsMovedWithoutLeavingALink() throws Exception {
    serveInTheLegacyFile();

    assertThat(served(file)).isEqualTo("legacy");
    assertNothingRemainsUnderTheLegacyName();
    assertThat(Files.getPosixFilePermissions(directory.resolve("state.db.kine")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void linksOfThePreviousReleaseAreDeleted() throws Exception {
    serveInTheLegacyFile();
    moveAndLinkTheLegacyFile();

    assertThat(served(file)).isEqualTo("legacy");
    assertNothingRemainsUnderTheLegacyName();
  }

  @ParameterizedTest
  @ValueSource(strings = {"fair", "alarm"})
  void importThatWouldFillTheQuotaIsRefusedWithASettingThatFits(String policy) throws Exception {
    Fixtures.kine(file, 1);
    for (int i = 0; i < 400; i += 100) {
      Fixtures.execute(
          file,
          IntStream.range(i, i + 100)
              .mapToObj(key -> Fixtures.put("/registry/pods/a/" + key, "randomblob(2100)"))
              .toArray(String[]::new));
    }
    Map<String, String> env = new HashMap<>(Map.of("ETCD_QUOTA_POLICY", policy));
    env.put("ETCD_QUOTA_BACKEND_BYTES", "1MiB");

    Throwable refusal = catchThrowable(() -> Running.start(Fixtures.asKine(file), env));

    assertThat(refusal).hasMessageContaining("Nothing was imported");
    assertThat(new Endpoint.Sqlite(file).findKine()).isNotNull();
    assertThat(legacy).doesNotExist();
    env.put(
        "ETCD_QUOTA_BACKEND_BYTES",
        String.valueOf(refusal.getMessage()).replaceFirst(".*BYTES=(\\w+).*", "$1"));
    try (Running rowan = Running.start(Fixtures.asKine(file), env)) {
      assertThat(rowan.put("/registry/pods/a/new", "x".repeat(2100))).isPositive();
    }
  }

  @Test
  void storeIsServedAfterRestoreReplacesSymlinkWithRegularFile() throws Exception {
    serveInTheLegacyFile();
    moveAndLinkTheLegacyFile();
    Files.copy(backUp(file), legacy, StandardCopyOption.REPLACE_EXISTING);

    assertThat(served(file)).isEqualTo("legacy");
    assertNothingRemainsUnderTheLegacyName();
  }

  @Test
  void legacyStoreIsNotMovedWhileAnotherProcessHasTheKineFileOpen() throws Exception {
    serveInTheLegacyFile();

    try (Connection litestream = Fixtures.connect(file);
        Statement statement = litestream.createStatement()) {
      statement.execute("SELECT * FROM kine");
      assertThat(served(file)).isEqualTo("legacy");
      assertThat(legacy).isRegularFile();
    }

    assertThat(served(file)).isEqualTo("legacy");
    assertNothingRemainsUnderTheLegacyName();
  }

  @Test
  void importIsRepeatedIfKineWasStillRunning() throws Exception {
    Fixtures.kine(file, 1);
    try (Connection kine = Fixtures.connect(file);
        Statement statement = kine.createStatement()) {
      statement.execute("SELECT * FROM kine");
      for (int restart = 0; restart < 2; restart++) {
        assertThatThrownBy(() -> served(file)).hasMessageContaining("another process has");
      }
      statement.execute(Fixtures.put(Fixtures.WHICH, "'last write'"));
    }

    assertThat(served(file)).isEqualTo("last write");
  }

  @Test
  void importIsRepeatedIfKineLaterDeletedAKey() throws Exception {
    Fixtures.kine(file, 1);
    var _ =
        KineImport.read(new Endpoint.Sqlite(file), new Endpoint.Sqlite(legacy), Progress.IGNORED);
    Fixtures.execute(
        file, Fixtures.put(Fixtures.WHICH, "''"), "UPDATE kine SET deleted = 1 WHERE id = 4");

    assertThat(served(file)).isEqualTo("empty");
  }

  @Test
  void startupIsRefusedIfSymlinkWasRestoredWithoutStore() throws Exception {
    Files.createSymbolicLink(legacy, file.getFileName());

    assertThatThrownBy(() -> served(file))
        .hasMessageContaining("is a link to " + file + ", which no longer has a store");
  }

  @Test
  void startupIsRefusedIfRestoreOverwroteStoreWithKineFile() throws Exception {
    serveInTheLegacyFile();
    byte[] kine = Files.readAllBytes(file);
    byte[] store = Files.readAllBytes(legacy);
    moveAndLinkTheLegacyFile();
    Files.write(legacy, store);
    Files.write(file, kine);

    assertThatThrownBy(() -> served(file))
        .hasMessageContaining("Delete the link")
        .hasMessageNotContaining("rowan import");
    Files.delete(legacy);
    Files.write(legacy, store);
    assertThat(served(file)).isEqualTo("legacy");
  }

  @Test
  void startupIsRefusedIfRestoreThroughSymlinkLeftStaleWal() throws Exception {
    serveInTheLegacyFile();
    Path backup = backUp(legacy);
    Path wal = Path.of(file + "-wal");
    byte[] leftByCrash;
    try (Running rowan = start(file)) {
      var _ = rowan.put(Fixtures.WHICH, "mistake");
      leftByCrash = Files.readAllBytes(wal);
    }
    Files.write(wal, leftByCrash);
    Files.createSymbolicLink(legacy, file.getFileName());
    Files.write(legacy, Files.readAllBytes(backup));

    assertThatThrownBy(() -> served(file)).hasMessageContaining("delete that WAL too");
    Files.delete(wal);
    assertThat(served(file)).isEqualTo("legacy");
  }

  @Test
  void startupIsRefusedIfOnlyPreImportKineFileRemains() throws Exception {
    Fixtures.kine(directory.resolve("state.db.kine"), 1);

    assertThatThrownBy(() -> served(file))
        .hasMessageContaining("state.db.kine has the data of a kine");
  }

  @Test
  void largestObjectThatKubeApiserverAcceptsCanBeWritten() throws Exception {
    String value = "x".repeat(3_000_000);
    try (Running rowan = start(file)) {
      var _ = rowan.put(Fixtures.WHICH, value);

      assertThat(rowan.servedDataSet()).hasSameSizeAs(value);
    }
  }

  @Test
  void fullStoreRecoversOnceKubeApiserverCompacts() throws Exception {
    String value = "x".repeat(100_000);
    try (Running rowan =
        Running.start(Fixtures.asKine(file), Map.of("ETCD_QUOTA_BACKEND_BYTES", "1000000"))) {
      for (String filler : List.of("x".repeat(10_000), "x".repeat(1_000), "")) {
        assertThatThrownBy(() -> IntStream.range(0, 10_000).forEach(_ -> rowan.put("/a", filler)))
            .hasMessageContaining("database space exceeded");
      }

      RequestOp claim = SmallStore.op(SmallStore.request("compact_rev_key", "1234567"));
      long revision =
          rowan
              .kv()
              .txn(TxnRequest.newBuilder().addSuccess(claim).build())
              .getHeader()
              .getRevision();
      var _ = rowan.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());

      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> rowan.put("/a", value) > 0);
    }
  }

  @Test
  void noSpaceAlarmRaisedByEarlierVersionIsDisarmed() throws Exception {
    try (SmallStore full = new SmallStore(new Endpoint.Sqlite(file).open(true))) {
      full.run(
          new Command.Alarm(
              AlarmRequest.newBuilder()
                  .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                  .setAlarm(AlarmType.NOSPACE)
                  .setMemberID(7)
                  .build()));
    }

    try (Running rowan = start(file)) {
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> rowan.put("/a", "v") > 0);
    }
  }

  /** The manual's pages for K3s and k0s promise this behaviour. */
  @Test
  void importShrinksABloatedFileAndSkipsDamageInOldRows() throws Exception {
    Fixtures.kine(file, 0);
    Fixtures.execute(
        file,
        "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 74999)"
            + " INSERT INTO kine SELECT NULL, '/registry/leases/' || (i % 300), 0, 0, 3, 0, 0,"
            + " randomblob(1000), randomblob(1000) FROM n",
        Fixtures.put(Fixtures.WHICH, "'kine'"));
    long bloated = Files.size(file);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      // In SQLite's file format, page type 13 is a leaf page that stores the rows of a table.
      channel.write(ByteBuffer.allocate(4096), firstPageOfType(13, bloated / 2));
    }
    assertThatThrownBy(() -> Fixtures.execute(file, "SELECT sum(length(value)) FROM kine"))
        .hasMessageContaining("malformed");

    try (Running rowan = start(file)) {
      assertThat(rowan.servedDataSet()).isEqualTo("kine");
    }

    assertThat(new Endpoint.Sqlite(file).countKeys()).isEqualTo(302);
    assertThat(bloated).isGreaterThan(150_000_000);
    assertThat(Files.size(file)).isLessThan(500_000);
  }

  private long firstPageOfType(int type, long from) throws IOException {
    try (var pages = new RandomAccessFile(file.toFile(), "r")) {
      long offset = from / 4096 * 4096;
      for (pages.seek(offset); pages.readByte() != type; pages.seek(offset)) {
        offset += 4096;
      }
      return offset;
    }
  }
}
