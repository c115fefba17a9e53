package dev.rowan.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.Exec;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserListRequest;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that, on each backend, Rowan can write a backup archive, verify it with a trial restore,
 * and restore the store from it.
 */
@Suite.Backup
final class BackendsBackupIT {
  private static final long LEASE = 7;

  @TempDir Path directory;
  private final List<Server> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(Server::close);
  }

  private String url() {
    return "file://" + directory.resolve("archive");
  }

  private String[] flags(String... more) {
    return Stream.concat(
            Stream.of("--backup-url=" + url(), "--backup-interval=200ms"), Stream.of(more))
        .toArray(String[]::new);
  }

  private Server closeAfterTest(Server server) {
    servers.add(server);
    return server;
  }

  @Test
  void sqliteBackupIsCompleteAtShutdownAndCanBeExportedToEtcd() {
    Server server =
        closeAfterTest(Rowan.overSqlite("--backup-url=" + url(), "--backup-interval=1h"));
    BackupWaits.awaitGeneration(server);
    fill(server, "a");
    List<Object> expected = content(server);
    assertThat(server.process().terminate()).isZero();

    String endpoint = Rowan.newFile();
    assertThat(Embedded.output("restore", url(), "--bump-revision=0", "--endpoint=" + endpoint))
        .contains("1 leases, 1 users, 1 roles");

    assertThat(content(closeAfterTest(Rowan.over(endpoint)))).isEqualTo(expected);
    assertThat(Embedded.output("backup", "list", url())).contains("GENERATION", "000001-");
    assertThat(Embedded.output("backup", "verify", url())).contains(": ok from ");
    String file = directory.resolve("exported.db").toString();
    assertThat(Embedded.output("export", file, "--backup-url=" + url(), "--at=5"))
        .contains("revision 5");
    String etcdutl = GoBinaries.path(GoProgram.ETCDUTL).toString();
    assertThat(Exec.output(etcdutl, "snapshot", "status", file, "-w", "json"))
        .contains("\"revision\":5");
    Exec.output(etcdutl, "snapshot", "restore", file, "--data-dir=" + directory.resolve("etcd"));
  }

  @Test
  void missingBackupUrlIsReportedUntilBackupIsExplicitlyDisabled() {
    String endpoint = Rowan.newFile();
    try (Server server = Embedded.over(endpoint, flags())) {
      BackupWaits.awaitGeneration(server);
    }
    try (Server server = Embedded.over(endpoint)) {
      BackupWaits.awaitPositive(server, "rowan_backup_failing{task=\"writer\"}");
    }
    try (Server server = Embedded.over(endpoint, "--backup-url=off")) {
      fill(server, "a");
    }
    try (Server server = Embedded.over(endpoint)) {
      assertThat(Scrape.fetch(server.port(), "/metrics")).doesNotContain("rowan_backup");
    }
  }

  @Test
  void postgresBackupIsRestorableAfterFailover() {
    instancesTakeTurnsAndRestore(PostgresServer.shared());
  }

  @Test
  void mariaDbBackupIsRestorableAfterFailover() {
    instancesTakeTurnsAndRestore(MariaDbServer.shared());
  }

  @Test
  void anotherInstanceContinuesBackupWhenLeaderLosesDatabaseAccess() throws SQLException {
    String endpoint = PostgresServer.shared().newDatabase();
    try (Connection database = PostgresServer.connect(endpoint);
        Statement statement = database.createStatement()) {
      statement.execute("CREATE ROLE cut_off LOGIN SUPERUSER");
      Server first = closeAfterTest(Rowan.over(endpoint.replace("postgres@", "cut_off@"), flags()));
      Server second = closeAfterTest(Rowan.over(endpoint, flags()));
      BackupWaits.awaitCaughtUp(first);

      statement.execute("ALTER ROLE cut_off NOLOGIN");
      statement.execute(
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'cut_off'");
      fill(second, "a");

      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> Scrape.of(second.port()).value("rowan_backup_uploaded_bytes_total") > 0);
      BackupWaits.awaitCaughtUp(second);
      assertThat(first.process().isAlive()).isTrue();
    }
  }

  @Test
  void spareServerDoesNotRestoreBackupWhileOriginalServerIsRunning() {
    try (PostgresServer database = PostgresServer.start();
        Server writer = Rowan.over(database.newDatabase(), flags())) {
      fill(writer, "a");
      BackupWaits.awaitCaughtUp(writer);
      Server spare = closeAfterTest(Rowan.starting(Rowan.newFile(), flags("--restore-if-empty")));

      database.kill();

      await()
          .during(Duration.ofSeconds(50))
          .atMost(Duration.ofMinutes(1))
          .until(() -> !spare.process().log().contains("serving this store"));
      writer.process().kill();
      spare.process().awaitReady();
    }
  }

  private void instancesTakeTurnsAndRestore(DatabaseServer database) {
    String endpoint = database.newDatabase();
    Server first = closeAfterTest(Rowan.over(endpoint, flags()));
    Server second = closeAfterTest(Rowan.over(endpoint, flags()));
    fill(second, "a");
    BackupWaits.awaitPositive(first, "rowan_backup_last_good_drill_timestamp_seconds");
    assertThat(Scrape.of(second.port()).value("rowan_backup_uploaded_bytes_total")).isZero();

    assertThat(first.process().terminate()).isZero();
    write(second, "b");
    BackupWaits.awaitCaughtUp(second);
    List<Object> expected = content(second);
    second.process().kill();

    String empty = database.newDatabase();
    List<Server> restored =
        IntStream.range(0, 2)
            .mapToObj(_ -> closeAfterTest(Rowan.starting(empty, flags("--restore-if-empty"))))
            .toList();
    for (Server each : restored) {
      each.process().awaitReady();
      // The hash is not compared, because the restore has compacted the store.
      assertThat(content(each).subList(1, expected.size()))
          .isEqualTo(expected.subList(1, expected.size()));
    }
    BackupWaits.awaitCaughtUp(Server.leader(restored));
  }

  @Test
  void quorumBackupIsRestorableAfterLeaderChange() {
    List<Server> members = new ArrayList<>(Rowan.quorum(3, flags()));
    servers.addAll(members);
    Server leader = Server.leader(members);
    fill(leader, "a");
    BackupWaits.awaitPositive(leader, "rowan_backup_last_good_drill_timestamp_seconds");

    leader.process().kill();
    members.remove(leader);
    Server next = Server.leader(members);
    write(next, "b");
    BackupWaits.awaitCaughtUp(next);
    List<Object> expected = content(next);
    members.forEach(member -> member.process().kill());

    List<String> peers =
        IntStream.range(0, 3).mapToObj(_ -> "http://127.0.0.1:" + Ports.free()).toList();
    String cluster = "--initial-cluster=m0=%s,m1=%s,m2=%s".formatted(peers.toArray());
    List<Server> restored = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      Path home = Server.newDirectory("restored-member");
      Embedded.output(
          "restore",
          url(),
          "--bump-revision=0",
          "--name=m" + i,
          cluster,
          "--data-dir=" + home.resolve("data"));
      restored.add(
          closeAfterTest(
              Rowan.member(
                  home,
                  Ports.free(),
                  flags("--name=m" + i, cluster, "--listen-peer-urls=" + peers.get(i)))));
    }
    restored.forEach(member -> member.process().awaitReady());
    assertThat(content(restored.getFirst())).isEqualTo(expected);
    BackupWaits.awaitCaughtUp(Server.leader(restored));
  }

  private static void fill(Server server, String prefix) {
    try (Client client = server.client()) {
      var _ =
          client
              .lease()
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(900).build());
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(client.channel());
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("ada").setPassword("x").build());
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("reader").build());
    }
    write(server, prefix);
  }

  /** Puts some keys, deletes one and compacts the store. */
  private static void write(Server server, String prefix) {
    try (Client client = server.client()) {
      long revision = 0;
      for (int i = 0; i < 30; i++) {
        PutRequest put = Requests.put(prefix + i % 10, "" + i).setLease(i % 2 * LEASE).build();
        revision = client.kv().put(put).getHeader().getRevision();
      }
      var _ = client.kv().deleteRange(Requests.delete(prefix + 3).build());
      var _ = client.kv().compact(CompactionRequest.newBuilder().setRevision(revision - 5).build());
    }
  }

  /**
   * Returns a summary of the store for comparison: its hash, its keys, the test lease's TTL and
   * keys, and its users.
   */
  private static List<Object> content(Server server) {
    try (Client client = server.client()) {
      RangeResponse keys = client.kv().range(Requests.all().build());
      LeaseTimeToLiveResponse lease =
          client
              .lease()
              .leaseTimeToLive(
                  LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build());
      return List.of(
          client.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHash(),
          keys.getKvsList(),
          lease.getGrantedTTL(),
          Set.copyOf(lease.getKeysList()),
          AuthGrpc.newBlockingStub(client.channel())
              .userList(AuthUserListRequest.getDefaultInstance())
              .getUsersList());
    }
  }
}
