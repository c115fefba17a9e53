package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.ReplicatedDatabase;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import io.grpc.StatusRuntimeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the promotion of an asynchronous standby, with and without replication lag. */
abstract class FailoverContract {
  private static final String LOSS = "rowan_lost_writes_timestamp_seconds";

  protected ReplicatedDatabase database;

  abstract ReplicatedDatabase startDatabase();

  @BeforeEach
  void start() {
    database = startDatabase();
  }

  @AfterEach
  void stop() {
    database.close();
  }

  /**
   * Puts a key with its own name as the value, retrying until the server accepts the write. Waits
   * for a successful read first, because a put that times out during recovery from a failover may
   * still be applied.
   */
  static long put(Server server, String key) {
    var _ = keys(server);
    try (Client client = server.client()) {
      return await()
          .ignoreException(StatusRuntimeException.class)
          .until(
              () -> client.kv().put(Requests.put(key, key).build()).getHeader().getRevision(),
              _ -> true);
    }
  }

  static List<String> keys(Server server) {
    try (Client client = server.client()) {
      var all = Requests.get(Requests.OPEN).setRangeEnd(Requests.bytes(Requests.OPEN)).build();
      return await()
          .ignoreException(StatusRuntimeException.class)
          .until(() -> client.kv().range(all).getKvsList(), _ -> true)
          .stream()
          .map(row -> row.getKey().toStringUtf8())
          .toList();
    }
  }

  static void assertCompacted(Server server, long revision) {
    try (Client client = server.client()) {
      assertThatThrownBy(() -> client.kv().range(Requests.get("any").setRevision(revision).build()))
          .hasMessageContaining("required revision has been compacted");
    }
  }

  @Test
  void survivingInstancesReplayWritesMissingFromStandby() throws Exception {
    try (Server a = Rowan.over(database.endpoint(), "--history-retention=1h");
        Server b = Rowan.over(database.endpoint(), "--history-retention=1h");
        Client client = a.client();
        ResumingWatcher watcher = ResumingWatcher.from(b, 2)) {
      put(a, "kept");
      put(b, "kept");
      database.stopReplication();
      long lease =
          client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
      client.kv().put(Requests.put("leased", "").setLease(lease).build());
      put(b, "of b");
      long last = put(a, "of a");

      database.failOver();

      assertThat(put(b, "new")).isEqualTo(last + 1);
      assertThat(watcher.awaitRevision(last + 1)).hasSize(6);
      assertThat(Scrape.of(a.port()).value(LOSS)).isZero();
      try (Server loaded = Rowan.over(database.endpoint(database.standby()));
          Client fresh = loaded.client()) {
        assertThat(keys(loaded)).containsExactly("kept", "leased", "new", "of a", "of b");
        fresh.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
        assertThat(keys(a)).containsExactly("kept", "new", "of a", "of b");
      }
    }
  }

  @Test
  void survivingInstanceReplaysKnownWritesAndBumpsRevision() throws Exception {
    try (Server a = Rowan.over(database.endpoint());
        Server b = Rowan.over(database.endpoint())) {
      put(a, "kept");
      put(b, "kept");
      database.stopReplication();
      put(a, "read by b");
      put(a, "read by b");
      assertThat(keys(b)).contains("read by b");
      b.process().suspend();
      long lost = put(a, "lost");
      a.process().kill();

      database.failOver();
      b.process().resume();

      await()
          .failFast(
              "work piles up behind the recovery",
              () -> Scrape.of(b.port()).value("rowan_queue_requests") > 50)
          .until(() -> b.process().log().contains("may have lost acknowledged writes"));
      assertThat(put(b, "new")).isGreaterThan(lost + 1_000_000);
      assertCompacted(b, lost);
      assertThat(keys(b)).containsExactly("kept", "new", "read by b");
      assertThat(Scrape.of(b.port()).value(LOSS)).isPositive();
    }
  }

  @Test
  void failoverWhileAllInstancesAreDownBumpsRevisionAndKeepsHistory() throws Exception {
    long first;
    long lost;
    try (Server before = Rowan.over(database.endpoint(), "--history-retention=1h")) {
      first = put(before, "kept");
      put(before, "kept");
      database.stopReplication();
      lost = put(before, "lost");
    }

    database.failOver();

    try (Server after = Rowan.over(database.endpoint(), "--history-retention=1h")) {
      assertThat(put(after, "new")).isGreaterThan(lost + 1_000_000);
      assertCompacted(after, lost);
      ServerProcess show =
          Rowan.command(
              List.of(
                  "show", "kept", "--at=" + first, "--endpoints=http://127.0.0.1:" + after.port()));
      assertThat(show.awaitExit()).as(show.log()).isZero();
    }
  }

  @Test
  void serverConfiguredToStopOnLostWritesRestartsOnlyAfterRevisionBump() throws Exception {
    String[] flags = {"--on-lost-writes=stop", "--failover-replay=false"};
    long lost;
    try (Server server = Rowan.over(database.endpoint(), flags)) {
      put(server, "kept");
      database.stopReplication();
      lost = put(server, "lost");

      database.failOver();

      assertThat(server.process().awaitExit()).isEqualTo(1);
    }
    ServerProcess again = Rowan.launch(database.endpoint(), flags);
    assertThat(again.awaitExit()).isEqualTo(1);
    assertThat(again.log()).contains("an instance has seen revision " + lost, "rowan bump");

    assertThat(Rowan.command(List.of("bump", "--endpoint=" + database.endpoint())).awaitExit())
        .isZero();

    try (Server server = Rowan.over(database.endpoint(), flags)) {
      assertThat(put(server, "new")).isGreaterThan(1_000_000_000);
      assertThat(keys(server)).containsExactly("kept", "new");
    }
  }

  @Test
  void forcedTakeoverBumpsRevisionIfFailoverLostEarlierTakeover() throws Exception {
    String follow;
    long lost;
    try (Server source = Rowan.overSqlite()) {
      follow = "--follow=http://127.0.0.1:" + source.port();
      try (Server first = Rowan.over(database.endpoint(), follow)) {
        put(first, "kept");
        database.stopReplication();
        switchOver(first, "--observe=0s");
        lost = put(first, "lost");
        first.process().kill();
      }
    }

    database.failOver();

    try (Server withoutRecord = Rowan.over(database.endpoint(), follow)) {
      switchOver(withoutRecord, "--force");
      assertThat(put(withoutRecord, "new")).isGreaterThan(lost + 1_000_000);
      assertThat(keys(withoutRecord)).containsExactly("kept", "new");
    }
  }

  private static void switchOver(Server server, String flag) {
    ServerProcess command =
        Rowan.command(List.of("switch", flag, "--endpoints=http://127.0.0.1:" + server.port()));
    assertThat(command.awaitExit()).as(command.log()).isZero();
  }

  @Test
  void restartedFormerPrimaryIsNotUsed() throws Exception {
    try (Server running = Rowan.over(database.endpoint())) {
      long last = put(running, "before");
      database.awaitReplication();
      database.failOver();
      assertThat(put(running, "after")).isEqualTo(last + 1);

      database.primary().startAgain();
      long former = database.position(database.primary());

      try (Server started = Rowan.over(database.endpoint())) {
        assertThat(put(started, "later")).isEqualTo(last + 2);
      }
      database.standby().kill();
      await().until(() -> running.process().log().contains("is a former primary"));
      assertThat(database.position(database.primary())).isEqualTo(former);
      database.standby().startAgain();
      if (database.standby() instanceof MariaDbServer restarted) {
        restarted.execute("SET GLOBAL read_only=0");
      }
      assertThat(put(running, "last")).isEqualTo(last + 3);
    }
  }

  @Test
  void formerPrimaryIsPreferredToPromotedStandbyAfterRevisionBump() throws Exception {
    try (Server first = Rowan.over(database.endpoint())) {
      put(first, "before");
      database.awaitReplication();
      database.failOver();
      put(first, "abandoned");
    }
    database.standby().kill();
    database.primary().startAgain();
    assertThat(Rowan.command(List.of("bump", "--endpoint=" + database.endpoint())).awaitExit())
        .isZero();

    database.standby().startAgain();
    if (database.standby() instanceof MariaDbServer restarted) {
      restarted.execute("SET GLOBAL read_only=0");
    }

    try (Server later = Rowan.over(database.endpoint())) {
      assertThat(keys(later)).containsExactly("before");
    }
  }

  @Test
  void droppedStoreIsNotSilentlyReplacedByEmptyStore() throws Exception {
    try (Server server = Rowan.over(database.endpoint())) {
      long last = put(server, "lost");
      dropTables();
      await()
          .until(() ->
              Files.readString(server.directory().resolve("last-served")).contains("vanished=1"));
      server.process().kill();
      String state = "--state-dir=" + server.directory();

      ServerProcess again = Rowan.launch(database.endpoint(), state);

      assertThat(again.awaitExit()).isEqualTo(1);
      assertThat(again.log()).contains("shows that Rowan served it");
      try (Server empty = Rowan.over(database.endpoint(), state, "--begin-empty")) {
        assertThat(put(empty, "new")).isGreaterThan(last + 1_000_000);
      }
    }
  }

  @Test
  void restartFailsIfDatabaseIsEmptyAfterOutage() throws Exception {
    try (Server server = Rowan.over(database.endpoint(database.primary()))) {
      put(server, "lost");
      database.primary().kill();
      await()
          .until(() ->
              Files.readString(server.directory().resolve("last-served")).contains("vanished=1"));
      server.process().kill();
      database.primary().startAgain();
      dropTables();

      ServerProcess again =
          Rowan.launch(database.endpoint(database.primary()), "--state-dir=" + server.directory());

      assertThat(again.awaitExit()).isEqualTo(1);
      assertThat(again.log()).contains("shows that Rowan served it");
    }
  }

  @Test
  void restartFailsIfDatabaseIsEmptyAfterRowanAndDatabaseCrash() throws Exception {
    try (Server server = Rowan.over(database.endpoint(database.primary()))) {
      put(server, "lost");
      server.process().kill();
      dropTables();
      database.primary().kill();
      ServerProcess again =
          Rowan.launch(database.endpoint(database.primary()), "--state-dir=" + server.directory());
      await().until(() -> again.log().contains("the database is not available"));

      database.primary().startAgain();

      assertThat(again.awaitExit()).isEqualTo(1);
      assertThat(again.log()).contains("shows that Rowan served it");
    }
  }

  private void dropTables() throws SQLException {
    try (Connection connection = database.connect(database.primary());
        Statement statement = connection.createStatement()) {
      statement.execute("DROP TABLE log, head, meta, instance, store, rowan_schema_history");
    }
  }

  @Test
  void backupContinuesAfterAFailoverThatLostArchivedWrites(@TempDir Path bucket) throws Exception {
    String[] flags = {"--backup-url=file://" + bucket, "--backup-interval=1s"};
    try (Server before = Rowan.over(database.endpoint(), flags)) {
      put(before, "kept");
      awaitGeneration(before);
      database.stopReplication();
      put(before, "lost");
      assertThat(before.process().terminate()).isZero();
    }

    database.failOver();

    try (Server after = Rowan.over(database.endpoint(), flags)) {
      awaitGeneration(after);
    }
  }

  private static void awaitGeneration(Server server) {
    await().until(() -> server.process().log().contains("began a generation of the backup"));
  }
}
