package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests restoring a snapshot of the database's volume while instances are running. Such a restore
 * doesn't change the database's timeline, so it can be detected only by an instance that has seen
 * the lost writes.
 */
abstract class BackwardsContract {
  private static final Duration RECONNECT_MAX = Duration.ofSeconds(30);

  /**
   * The number of writes after the volume is restored. It exceeds the number of writes that the
   * restore loses.
   */
  private static final int NEW_WRITES = 20;

  /** Starts a durable database server. */
  abstract DatabaseServer startDatabase();

  /**
   * Restores the volume twice. After the first restore, a new instance writes past the lost
   * revisions while the original instances are suspended, so they can't detect the restore from the
   * revision alone. The second restore happens while all instances are running.
   */
  @Test
  void runningInstancesDetectVolumeRestoreAndBumpRevision() throws Exception {
    try (DatabaseServer database = startDatabase()) {
      String endpoint = database.newDatabase();
      try (Server writer = Rowan.over(endpoint);
          Server reader = Rowan.over(endpoint);
          Client onWriter = writer.client();
          Client onReader = reader.client()) {
        put(onWriter, "kept");
        database.kill();
        database.backUp();
        database.startAgain();
        awaitValue(onWriter, "kept");
        awaitValue(onReader, "kept");
        long lost = put(onWriter, "lost");
        try (WatchSession watch = onReader.watch()) {
          watch.create(
              WatchCreateRequest.newBuilder().setKey(Requests.bytes("k")).setStartRevision(lost));
          assertThat(next(watch).getCreated()).isTrue();
          assertThat(next(watch).getEventsCount()).isEqualTo(1);
          List<Server> known = List.of(writer, reader);
          known.forEach(server -> server.process().suspend());
          restoreBackup(database);
          try (Server other = Rowan.over(endpoint)) {
            writePastLostRevision(other, lost);
            known.forEach(server -> server.process().resume());

            WatchResponse cancelled = next(watch);
            assertThat(cancelled.getEventsList()).isEmpty();
            assertThat(cancelled.getCompactRevision()).isGreaterThan(lost + 1_000_000);
            awaitValue(onWriter, "other");
            awaitValue(onReader, "other");
            long late = put(onWriter, "late");

            restoreBackup(database);
            awaitValue(onWriter, "kept");
            assertThat(put(onWriter, "again")).isGreaterThan(late + 1_000_000);
          }
        }
      }
    }
  }

  private static WatchResponse next(WatchSession watch) {
    Received<WatchResponse> got = watch.poll(RECONNECT_MAX).orElseThrow();
    return ((Received.Response<WatchResponse>) got).message();
  }

  private static void restoreBackup(DatabaseServer database) {
    database.kill();
    database.restoreBackup();
    database.startAgain();
  }

  private static void writePastLostRevision(Server other, long lost) {
    try (Client client = other.client()) {
      long revision = 0;
      for (int i = 0; i < NEW_WRITES; i++) {
        revision = put(client, "other");
      }
      assertThat(revision).as("the new instance has reused the lost revision").isGreaterThan(lost);
      client
          .kv()
          .compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    }
  }

  private static void awaitValue(Client client, String expected) {
    await()
        .atMost(RECONNECT_MAX)
        .ignoreException(StatusRuntimeException.class)
        .until(() -> value(client).equals(expected));
  }

  private static long put(Client client, String value) {
    return client.kv().put(Requests.put("k", value).build()).getHeader().getRevision();
  }

  private static String value(Client client) {
    return client.kv().range(Requests.get("k").build()).getKvs(0).getValue().toStringUtf8();
  }
}
