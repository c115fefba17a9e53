package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Exec;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ReplicatedDatabase;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@Suite.Failover
final class PostgresFailoverIT extends FailoverContract {
  @Override
  ReplicatedDatabase startDatabase() {
    return ReplicatedDatabase.postgres();
  }

  private void execute(String... statements) throws SQLException {
    try (Connection connection = database.connect(database.primary());
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  private void replicateSynchronously() throws SQLException {
    execute("ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()");
  }

  @Test
  void instanceFailsOverWhenSynchronousStandbyIsPromoted() throws Exception {
    replicateSynchronously();
    try (Server server = Rowan.over(database.endpoint())) {
      long last = put(server, "before");

      database.promote();

      await().until(() -> Scrape.of(server.port()).value("rowan_database_failovers_total") == 1);
      assertThat(put(server, "after")).isEqualTo(last + 1);
    }
  }

  /**
   * The standby missed the failovers to timelines 2 and 3, so its promotion creates a second
   * timeline 2. The former primary then restarts on the higher timeline 3.
   */
  @Test
  void promotedStandbyThatMissedTwoFailoversRemainsPrimary() throws Exception {
    var first = (PostgresServer) database.primary();
    try (PostgresServer remote = first.startStandby()) {
      String all = database.endpoint().replace("@", "@127.0.0.1:" + remote.port() + ",");
      try (Server server = Rowan.over(all)) {
        put(server, "kept");
        long position = database.position(first);
        await().ignoreExceptions().until(() -> database.position(remote) >= position);
        remote.kill();
        database.failOver();
        put(server, "on timeline 2");
        database.rejoinFailedPrimary();
        database.awaitReplication();
        database.failOver();
        long lost = put(server, "on timeline 3");

        first.kill();
        remote.startAgain();
        remote.promote();
        assertThat(put(server, "remote")).isGreaterThan(lost + 1_000_000);
        first.startAgain();

        await().until(() -> server.process().log().contains("other database hosts accept writes"));
        put(server, "later");
        try (Server fresh = Rowan.over(all)) {
          assertThat(keys(fresh)).containsExactly("kept", "later", "remote");
        }
      }
    }
  }

  @Test
  void cancellingReplicationWaitDoesNotAcknowledgeOrExposeWrite() throws Exception {
    replicateSynchronously();
    try (Server writer = Rowan.over(database.endpoint());
        Server reader = Rowan.over(database.endpoint());
        Client writing = writer.client();
        Client reading = reader.client()) {
      put(writer, "kept");
      put(reader, "kept");
      database.stopReplication();
      long position = database.position(database.primary());

      Future<PutResponse> put =
          KVGrpc.newFutureStub(writing.channel()).put(Requests.put("alone", "").build());
      await()
          .until(() -> {
            execute(
                "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
            return put.isDone();
          });

      assertThat(database.position(database.primary())).isGreaterThan(position);
      assertThatThrownBy(put::get).hasMessageContaining("timed out");
      assertThatThrownBy(() -> reading.kv().range(Requests.get("alone").build()))
          .hasMessageContaining("timed out");
      assertThat(
              reading.kv().range(Requests.get("alone").setSerializable(true).build()).getKvsList())
          .isEmpty();
      database.standby().startAgain();
      assertThat(keys(reader)).containsExactly("alone", "kept");
    }
  }

  @Test
  void instanceIsNotReadyWhileSynchronousStandbyIsUnavailable() throws Exception {
    replicateSynchronously();
    try (Server server = Rowan.over(database.endpoint())) {
      put(server, "kept");

      database.stopReplication();
      await().until(() -> Scrape.fetch(server.port(), "/readyz").contains("failed"));

      database.standby().startAgain();
      await().until(() -> Scrape.fetch(server.port(), "/readyz").equals("ok\n"));
    }
  }

  /** A linearizable member list waits for a commit, whereas a hash only reads the database. */
  @Test
  void memberListsDoNotBlockReadsWhileSynchronousStandbyIsUnavailable() throws Exception {
    replicateSynchronously();
    try (Server server = Rowan.over(database.endpoint());
        Client client = server.client()) {
      long revision = put(server, "kept");
      database.stopReplication();

      var list = MemberListRequest.newBuilder().setLinearizable(true).build();
      var cluster = ClusterGrpc.newFutureStub(client.channel());
      for (Future<?> call : Stream.generate(() -> cluster.memberList(list)).limit(100).toList()) {
        assertThatThrownBy(call::get).hasMessageContaining("timed out");
      }

      assertThat(client.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHashRevision())
          .isEqualTo(revision);
      await().until(() -> Scrape.fetch(server.port(), "/readyz").contains("failed"));
      database.standby().startAgain();
      await()
          .ignoreExceptions()
          .until(() -> client.cluster().memberList(list).getMembersCount() == 1);
    }
  }

  @Test
  void revisionsAreNotReusedEvenIfTimelineIsUnreadable() throws Exception {
    execute(
        "CREATE ROLE plain LOGIN",
        "GRANT CREATE ON SCHEMA public TO plain",
        "REVOKE EXECUTE ON FUNCTION pg_control_system(), pg_walfile_name(pg_lsn) FROM PUBLIC");
    try (Server server = Rowan.over(database.endpoint().replace("postgres@", "plain@"))) {
      put(server, "kept");
      database.stopReplication();
      long lost = put(server, "lost");

      database.failOver();

      assertThat(put(server, "new")).isGreaterThan(lost + 1_000_000);
      assertThat(server.process().log()).contains("the server does not expose its timeline");
    }
  }

  @Test
  void otherRolesThatCanReadTheTablesAreLogged() throws Exception {
    Rowan.over(database.endpoint()).close();
    execute("CREATE ROLE anon", "GRANT SELECT ON log TO anon");

    try (Server server = Rowan.over(database.endpoint())) {
      assertThat(server.process().log()).containsPattern("other roles can read.*anon");
    }
  }

  /** A node that runs both the primary and an instance is drained. */
  @Test
  void instanceThatStopsDuringASwitchoverCausesNoRevisionSkip() throws Exception {
    try (Server stopping = Rowan.over(database.endpoint());
        Server surviving = Rowan.over(database.endpoint())) {
      put(stopping, "a");
      long last = put(surviving, "b");
      database.awaitReplication();
      database.primary().kill();

      Exec.output("kill", "-TERM", "" + stopping.process().pid());
      await()
          .until(
              () -> stopping.process().log().contains("waiting for the database before it exits"));
      Exec.output("kill", "-TERM", "" + stopping.process().pid());
      database.promote();

      assertThat(stopping.process().awaitExit()).isZero();
      assertThat(put(surviving, "c")).isEqualTo(last + 1);
      assertThat(Scrape.of(surviving.port()).value("rowan_lost_writes_timestamp_seconds")).isZero();
    }
  }
}
