package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/**
 * A database is restored from an older backup while instances run. An instance that knew newer
 * revisions must exit before a client sees a reused revision.
 */
abstract class BackwardsContract {
  private static final Duration RECONNECT_MAX = Duration.ofSeconds(30);

  /** More writes than the restore lost. */
  private static final int NEW_WRITES = 20;

  /** Starts a durable database server. */
  abstract DatabaseServer startDatabase();

  /**
   * After the first restore, a new instance writes while the old ones are suspended. The revision
   * is then higher than ever, so it does not reveal the restore. The second restore happens under
   * that new instance.
   */
  @Test
  void whoeverKnewMoreEnds() throws Exception {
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
        awaitReconnected(onWriter);
        awaitReconnected(onReader);
        long lost = put(onWriter, "lost");
        try (ResumingWatcher watcher = ResumingWatcher.from(reader, lost)) {
          watcher.awaitRevision(lost);
          List<Server> known = List.of(writer, reader);
          known.forEach(server -> server.process().suspend());
          restoreBackup(database);
          try (Server other = Rowan.over(endpoint)) {
            writePastLostRevision(other, lost);
            Future<PutResponse> written = stub(onWriter).put(Requests.put("k", "late").build());
            Future<RangeResponse> read = stub(onReader).range(Requests.get("k").build());
            known.forEach(server -> server.process().resume());

            assertThatThrownBy(written::get).hasMessageContaining("UNAVAILABLE");
            assertThatThrownBy(read::get).hasMessageContaining("UNAVAILABLE");
            known.forEach(
                server -> assertExitedFatally(server, "went backwards and was written on"));
            watcher.awaitEnd();
            assertThat(watcher.seen()).hasSize(1);

            restoreBackup(database);
            assertExitedFatally(other, "the database went backwards: it was at revision");
          }
        }
      }
      try (Server fresh = Rowan.over(endpoint);
          Client client = fresh.client()) {
        assertThat(value(client)).isEqualTo("kept");
      }
    }
  }

  private static void restoreBackup(DatabaseServer database) {
    database.kill();
    database.putBack();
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

  private static void awaitReconnected(Client client) {
    await()
        .atMost(RECONNECT_MAX)
        .ignoreException(StatusRuntimeException.class)
        .until(() -> value(client).equals("kept"));
  }

  private static long put(Client client, String value) {
    return client.kv().put(Requests.put("k", value).build()).getHeader().getRevision();
  }

  private static String value(Client client) {
    return client.kv().range(Requests.get("k").build()).getKvs(0).getValue().toStringUtf8();
  }

  private static KVGrpc.KVFutureStub stub(Client client) {
    return KVGrpc.newFutureStub(client.channel()).withDeadlineAfter(Client.CALL_MAX);
  }

  private static void assertExitedFatally(Server server, String reason) {
    assertThat(server.process().awaitExit()).isEqualTo(1);
    assertThat(server.process().log()).contains("\"level\":\"fatal\"").contains(reason);
  }
}
