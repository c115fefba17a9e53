package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Exec;
import dev.rowan.harness.RequiredPrograms;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.SmallDisk;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.SnapshotRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests faults that affect a SQLite store's file: a full disk, corruption, and other programs that
 * open, restore or delete the store's files.
 */
@Suite.Ci
final class SqliteFaultsIT {
  private static final String VALUE = "v".repeat(32 << 10);

  /** Far more puts than the small disk has room for. */
  private static final int PUTS_MAX = 2_000;

  private static final int PAGE_BYTES = 4096;

  @Test
  void fullDiskRejectsWritesUntilSpaceIsFreedAndLosesNoData() {
    try (SmallDisk disk = SmallDisk.mount();
        Server server = Rowan.over(endpoint(disk.directory()))) {
      List<Effect> written = new ArrayList<>();
      try (Client client = server.client()) {
        assertThat(fill(client, written))
            .startsWith("RESOURCE_EXHAUSTED")
            .endsWith(": etcdserver: mvcc: database space exceeded");
        assertThat(client.kv().range(Requests.all().setKeysOnly(true).build()).getCount())
            .isEqualTo(written.size());
        List<String> status = List.of("status", "--endpoints=" + Members.url(server.port()));
        assertThat(Embedded.command(status).output()).contains("disk is full");
        disk.makeRoom();
        await()
            .atMost(Duration.ofSeconds(10))
            .ignoreException(StatusRuntimeException.class)
            .until(() -> put(client, written, "after"));
        assertThat(Embedded.command(status).output()).doesNotContain("disk is full");
      }
      assertStoreContains(server, written);
      server.killAndStartAgain();
      assertStoreContains(server, written);
    }
  }

  /** M-6: the snapshot file must not use up the disk space that the database needs. */
  @Test
  void snapshotWithoutEnoughDiskSpaceIsRejectedAndWritesContinue() throws IOException {
    try (SmallDisk disk = SmallDisk.mount();
        Server server = Rowan.over(endpoint(disk.directory()));
        Client client = server.client()) {
      List<Effect> written = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        put(client, written, "key-" + i);
      }

      assertThatThrownBy(() ->
              client
                  .maintenance()
                  .snapshot(SnapshotRequest.getDefaultInstance())
                  .forEachRemaining(message -> {}))
          .hasMessageStartingWith("RESOURCE_EXHAUSTED: rowan: no room on the server's disk");

      put(client, written, "after");
      assertStoreContains(server, written);
      try (Stream<Path> files = Files.list(disk.directory())) {
        assertThat(files).noneMatch(file -> file.toString().contains("rowan-snapshot"));
      }
      assertThat(server.process().log()).contains("a snapshot found no room");
    }
  }

  private static String fill(Client client, List<Effect> written) {
    for (int i = 0; i < PUTS_MAX; i++) {
      try {
        put(client, written, "key-" + i);
      } catch (StatusRuntimeException e) {
        return String.valueOf(e.getMessage());
      }
    }
    return "all written";
  }

  private static boolean put(Client client, List<Effect> written, String key) {
    client.kv().put(Requests.put(key, VALUE).build());
    return written.add(Effect.put(key, VALUE));
  }

  private static void assertStoreContains(Server server, List<Effect> written) {
    try (ResumingWatcher log = ResumingWatcher.from(server, 2)) {
      List<Effect> found =
          log.awaitRevision(written.size() + 1).stream()
              .map(transaction -> transaction.effects().getFirst())
              .toList();
      assertThat(found.equals(written)).as("all that was acknowledged, in order").isTrue();
    }
    try (Client client = server.client()) {
      assertThat(client.kv().range(Requests.all().setCountOnly(true).build()).getHeader())
          .satisfies(header -> assertThat(header.getRevision()).isEqualTo(written.size() + 1));
    }
  }

  @Test
  void startupWithCorruptPagesFailsWithOneLineError() throws IOException {
    Path directory = writtenDirectory();
    Path file = directory.resolve("rowan.db");
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      byte[] garbage = new byte[(int) channel.size() - PAGE_BYTES];
      Arrays.fill(garbage, (byte) 0xa5);
      channel.write(ByteBuffer.wrap(garbage), PAGE_BYTES);
    }

    assertStartupFailsWith(endpoint(directory), file + "", "damaged");
  }

  @Test
  void startupWithCorruptHeaderFailsWithOneLineError() throws IOException {
    Path directory = writtenDirectory();
    Path file = directory.resolve("rowan.db");
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(new byte[PAGE_BYTES]), 0);
    }

    assertStartupFailsWith(endpoint(directory), file + "", "damaged");
  }

  @Test
  void secondProcessOnSameFileExitsWithOneLineError() {
    try (Server first = Rowan.overSqlite();
        Client client = first.client()) {
      assertStartupFailsWith(endpoint(first.directory()), "in use", "" + first.process().pid());

      client.kv().put(Requests.put("key", "value").build());
    }
  }

  /** In a container, the process ID in the lock file makes a live lock look stale. */
  @Test
  void secondProcessIsRefusedWithoutTheLockFile() throws IOException {
    try (Server first = Rowan.overSqlite();
        Client client = first.client()) {
      client.kv().put(Requests.put("key", "value").build());
      Path linked = Server.newDirectory("linked");
      Files.createLink(linked.resolve("rowan.db"), first.directory().resolve("rowan.db"));
      Files.delete(first.directory().resolve("rowan.db.lock"));

      assertStartupFailsWith(endpoint(first.directory()), "in use by another process");
      assertStartupFailsWith(endpoint(linked), "in use by another process");

      client.kv().put(Requests.put("key", "value").build());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"rowan.db-wal", "rowan.db-shm"})
  void deletedWalStopsWritesAndLosesNone(String name) throws IOException {
    try (Server server = Rowan.overSqlite()) {
      List<Effect> written = new ArrayList<>();
      try (Client client = server.client()) {
        put(client, written, "before");

        Files.delete(server.directory().resolve(name));

        assertThat(fill(client, written)).endsWith("etcdserver: request timed out");
      }
      assertThat(server.process().log()).contains("all commits are saved, so restart Rowan");
      server.killAndStartAgain();
      assertStoreContains(server, written);
    }
  }

  /** A forgotten transaction makes the WAL grow, and an operator deletes it to free space. */
  @Test
  void readerThatBlocksCheckpointsIsReportedBeforeAndAfterWalIsDeleted() throws Exception {
    try (Server server = Rowan.overSqlite()) {
      int largePuts = 270;
      List<Effect> written = new ArrayList<>();
      try (Client client = server.client();
          Connection reader = connect(server);
          Statement statement = reader.createStatement()) {
        reader.setAutoCommit(false);
        statement.execute("SELECT count(*) FROM log");
        for (int i = 0; i < largePuts; i++) {
          client.kv().put(Requests.put("large-" + i, "v".repeat(1 << 20)).build());
        }
        awaitLog(server, "a long read of the SQLite file keeps its write-ahead log growing");

        Files.delete(server.directory().resolve("rowan.db-wal"));

        assertThat(fill(client, written)).endsWith("etcdserver: request timed out");
        assertThat(server.process().log())
            .contains("don't stop Rowan yet")
            .doesNotContain("all commits are saved");
      }
      awaitLog(server, "all commits are saved, so restart Rowan");
      server.killAndStartAgain();
      try (Client client = server.client()) {
        assertThat(client.kv().range(Requests.all().setCountOnly(true).build()).getCount())
            .isEqualTo(largePuts + written.size());
      }
    }
  }

  @Test
  void restoreIntoOpenFileStopsTheServerAndItsRestartRaisesTheRevision() throws SQLException {
    try (Server server = Rowan.overSqlite()) {
      Path backup = server.directory().resolve("backup.db");
      long lost;
      try (Client client = server.client();
          Connection shell = connect(server);
          Statement statement = shell.createStatement()) {
        client.kv().put(Requests.put("key", "old").build());
        statement.executeUpdate("backup to '" + backup + "'");
        lost = client.kv().put(Requests.put("key", "new").build()).getHeader().getRevision();
      }
      // The restart brings the local record up to date, which otherwise happens after a delay.
      server.restart();
      try (Client client = server.client();
          Connection shell = connect(server);
          Statement statement = shell.createStatement()) {
        statement.executeUpdate("restore from '" + backup + "'");

        assertThatThrownBy(() -> client.kv().put(Requests.put("other", "value").build()))
            .isInstanceOf(StatusRuntimeException.class);
      }
      assertThat(server.process().awaitExit()).isEqualTo(1);
      assertThat(server.process().log()).contains("was changed by another program");
      server.killAndStartAgain();
      try (Client client = server.client()) {
        RangeResponse all = client.kv().range(Requests.all().build());
        assertThat(all.getKvsList()).map(kv -> kv.getValue().toStringUtf8()).containsExactly("old");
        assertThat(all.getHeader().getRevision()).isGreaterThan(lost);
      }
    }
  }

  @Test
  void fileThatIsMountedWithoutItsDirectoryCausesWarning() throws IOException {
    String warning = "the SQLite file is mounted without its directory";
    Path volume = writtenDirectory();
    Path container = Server.newDirectory("container");
    String target = Files.createFile(container.resolve("rowan.db")).toString();
    Exec mount = Exec.run("mount", "--bind", volume.resolve("rowan.db").toString(), target);
    if (mount.failed()) {
      throw RequiredPrograms.missing("a file cannot be mounted: " + mount.output());
    }
    try (Server server = Rowan.over(endpoint(container))) {
      assertThat(server.process().log()).contains(warning);
    } finally {
      Exec.output("umount", target);
    }
    try (Server server = Rowan.over(endpoint(volume))) {
      assertThat(server.process().log()).doesNotContain(warning);
    }
  }

  private static Connection connect(Server server) throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + server.directory().resolve("rowan.db"));
  }

  private static void awaitLog(Server server, String text) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(server.process().log()).contains(text));
  }

  /** Starts a server, writes some keys, stops the server, and returns its directory. */
  private static Path writtenDirectory() {
    Server server = Rowan.overSqlite();
    try (Client client = server.client()) {
      for (int i = 0; i < 100; i++) {
        client.kv().put(Requests.put("key-" + i, "value".repeat(100)).build());
      }
    }
    assertThat(server.process().terminate()).isZero();
    return server.directory();
  }

  private static String endpoint(Path directory) {
    return "sqlite://" + directory.resolve("rowan.db");
  }

  private static void assertStartupFailsWith(String endpoint, String... expectedTexts) {
    ServerProcess process = Rowan.launch(endpoint);
    assertThat(process.awaitExit()).isEqualTo(1);
    assertThat(process.log().lines()).as(process.log()).hasSize(1);
    assertThat(process.log()).contains(expectedTexts).contains("\"level\":\"fatal\"");
  }

  @Test
  void lackOfInodesIsNamedBySnapshotsAndAtStartup() {
    try (SmallDisk disk = SmallDisk.mount(256);
        Server server = Rowan.over("sqlite://" + disk.directory().resolve("rowan.db"));
        Client client = server.client()) {
      disk.exhaustInodes();

      assertThatThrownBy(
              () -> client.maintenance().snapshot(SnapshotRequest.getDefaultInstance()).next())
          .hasMessageContaining("run out of inodes");

      assertThat(server.process().terminate()).isZero();
      disk.exhaustInodes();
      try (ServerProcess again = Rowan.launch("sqlite://" + disk.directory().resolve("rowan.db"))) {
        assertThat(again.awaitExit()).isEqualTo(1);
        assertThat(again.log()).contains("run out of inodes");
      }
    }
  }
}
