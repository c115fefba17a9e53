package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DefragmentRequest;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.HashRequest;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that two instances on the same database agree on store-wide state, such as alarms and
 * hashes.
 */
@Suite.Databases
final class PostgresMaintenanceIT {
  private static final Duration WAIT_MAX = Duration.ofSeconds(30);

  private final String database = PostgresServer.shared().newDatabase();
  private Server first;
  private Server second;
  private Client one;
  private Client other;

  @BeforeEach
  void start() {
    first = Embedded.over(database, "--name=first");
    second = Embedded.over(database, "--name=second");
    one = first.client();
    other = second.client();
  }

  @AfterEach
  void stop() {
    one.close();
    other.close();
    first.close();
    second.close();
  }

  private static long put(Client client, String key) {
    return client.kv().put(Requests.put(key, "value").build()).getHeader().getRevision();
  }

  private static AlarmRequest alarm(AlarmAction action) {
    return AlarmRequest.newBuilder()
        .setAction(action)
        .setMemberID(1)
        .setAlarm(AlarmType.NOSPACE)
        .build();
  }

  /** Covers M-2 and M-11. */
  @Test
  void alarmRaisedOnOneInstanceAppliesToBothImmediately() {
    put(one, "a");
    put(other, "b");
    one.maintenance().alarm(alarm(AlarmAction.ACTIVATE));

    assertThatThrownBy(() -> put(other, "c")).hasMessageContaining("database space exceeded");
    assertThat(other.maintenance().alarm(alarm(AlarmAction.GET)).getAlarmsCount()).isEqualTo(1);
    assertThat(other.maintenance().status(StatusRequest.getDefaultInstance()).getErrorsList())
        .containsExactly("memberID:1 alarm:NOSPACE");

    other.maintenance().alarm(alarm(AlarmAction.DEACTIVATE));
    assertThat(put(one, "c")).isEqualTo(4);
  }

  /** Covers M-4 and M-5. */
  @Test
  void bothInstancesReturnTheSameHashes() {
    for (int i = 0; i < 50; i++) {
      put(i % 2 == 0 ? one : other, "key-" + i % 7);
    }
    awaitRevision(51);
    assertThat(hash(one, 30)).isEqualTo(hash(other, 30));
    one.kv().compact(CompactionRequest.newBuilder().setRevision(40).setPhysical(true).build());
    await().atMost(WAIT_MAX).until(() -> hash(other, 45).getCompactRevision() == 40);
    for (int revision = 41; revision <= 51; revision++) {
      assertThat(hash(other, revision)).isEqualTo(hash(one, revision));
    }
    assertThat(other.maintenance().hash(HashRequest.getDefaultInstance()).getHash())
        .isEqualTo(one.maintenance().hash(HashRequest.getDefaultInstance()).getHash());
  }

  private void awaitRevision(long revision) {
    for (Client client : new Client[] {one, other}) {
      await()
          .atMost(WAIT_MAX)
          .until(() ->
              client.kv().range(Requests.get("a").build()).getHeader().getRevision() == revision);
    }
  }

  private static HashKVResponse hash(Client client, long revision) {
    return client
        .maintenance()
        .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
        .toBuilder()
        .clearHeader()
        .build();
  }

  /** Covers M-3. */
  @Test
  void writesContinueWhileOtherInstanceDefragments() {
    for (int i = 0; i < 200; i++) {
      put(one, "key");
    }
    try (Load load = Load.throughFailures(second, new SplittableRandom(1))) {
      load.awaitAcknowledged(10);
      for (int i = 0; i < 5; i++) {
        var _ = one.maintenance().defragment(DefragmentRequest.getDefaultInstance());
      }
      load.awaitAcknowledged(10);
      assertThat(load.stop())
          .map(Write::outcome)
          .doesNotHaveAnyElementsOfTypes(Write.Unknown.class);
    }
  }

  /** T-9. The trigger terminates every session that tries to store key a at revision 2. */
  @Test
  void writeSucceedsAfterLosingItsConnectionAndThenItsRevision() throws Exception {
    try (Connection connection = PostgresServer.connect(database);
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          CREATE SEQUENCE attempts;
          CREATE FUNCTION disconnect() RETURNS trigger LANGUAGE plpgsql AS
            $$ BEGIN PERFORM nextval('attempts'), pg_terminate_backend(pg_backend_pid()); END $$;
          CREATE TRIGGER disconnect BEFORE INSERT ON log FOR EACH ROW
            WHEN (NEW.key = 'a' AND NEW.create_revision = 2) EXECUTE FUNCTION disconnect()
          """);
      CompletableFuture<Long> disconnected = CompletableFuture.supplyAsync(() -> put(one, "a"));
      await().until(() -> statement.executeQuery("SELECT FROM attempts WHERE is_called").next());

      assertThat(put(other, "b")).isEqualTo(2);

      assertThat(disconnected.get()).isEqualTo(3);
    }
  }
}
