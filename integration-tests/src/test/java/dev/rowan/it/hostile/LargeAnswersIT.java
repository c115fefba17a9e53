package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.WatchSession;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests single requests whose values don't fit in the heap. The server must reject them and keep
 * running.
 */
@Suite.Clients
class LargeAnswersIT {
  private static final int HEAP_MIB = 96;

  /**
   * A long election timeout, which raises the request timeout to 25 s. A server with a small heap
   * is slow on a busy machine, and this test is only about memory.
   */
  private static final String LONG_TIMEOUT_FLAG = "--election-timeout=10000";

  private static final int KEYS = 110;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1_000_000]);
  private static final ByteString FROM = bytes("k");
  private static final ByteString TO = bytes("l");
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).build();
  private static final DeleteRangeRequest DELETE_ALL =
      DeleteRangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).build();

  @ParameterizedTest
  @ValueSource(strings = {"SQLite", "PostgreSQL", "MariaDB"})
  void oversizedRequestsAreRejectedWithoutCrashingServer(String database) throws Exception {
    String endpoint =
        switch (database) {
          case "PostgreSQL" -> PostgresServer.shared().newDatabase();
          case "MariaDB" -> MariaDbServer.shared().newDatabase();
          default -> Rowan.newFile();
        };
    try (Server server = Rowan.overWithHeap(endpoint, HEAP_MIB, LONG_TIMEOUT_FLAG);
        Client client = server.client()) {
      for (int i = 0; i < KEYS; i++) {
        var _ =
            client.kv().put(PutRequest.newBuilder().setKey(bytes("k" + i)).setValue(VALUE).build());
      }

      assertThatThrownBy(() -> client.kv().range(ALL)).hasMessageContaining("larger than max");
      assertOversizedWritesAreRejected(client);
      // A database's driver needs copies of the rows, so the limit for all responses comes first.
      jsonIsLimited(server, database.equals("SQLite") ? "too large for JSON" : "larger than max");
      assertOnlyOversizedWatcherIsCancelled(client);

      assertThat(server.process().isAlive()).isTrue();
    }
  }

  private static void assertOversizedWritesAreRejected(Client client) {
    var put = RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes("k-new")));
    var range = RequestOp.newBuilder().setRequestRange(ALL);
    var txn = TxnRequest.newBuilder().addSuccess(put).addSuccess(range).build();
    var deletion = DELETE_ALL.toBuilder().setPrevKv(true).build();

    assertThatThrownBy(() -> client.kv().txn(txn)).hasMessageContaining("request is too large");
    assertThatThrownBy(() -> client.kv().deleteRange(deletion))
        .hasMessageContaining("request is too large");

    var count = client.kv().range(ALL.toBuilder().setCountOnly(true).build());
    assertThat(count.getCount()).isEqualTo(KEYS);
    assertThat(count.getHeader().getRevision()).isEqualTo(KEYS + 1);
  }

  private static void jsonIsLimited(Server server, String refusal)
      throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpResponse<String> tooMany = range(http, server, 15);
      assertThat(tooMany.statusCode()).isEqualTo(429);
      assertThat(tooMany.body()).contains(refusal);
      // Together these responses exceed the memory limit, so the requests succeed only if the
      // server frees the memory after each response.
      for (int i = 0; i < 4; i++) {
        assertThat(range(http, server, 5).body().length()).isGreaterThan(5 * VALUE.size());
      }
    }
  }

  private static HttpResponse<String> range(HttpClient http, Server server, int limit)
      throws IOException, InterruptedException {
    String body = "{\"key\":\"aw==\",\"range_end\":\"bA==\",\"limit\":" + limit + "}";
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/kv/range"))
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static void assertOnlyOversizedWatcherIsCancelled(Client client) {
    try (WatchSession all = client.watch();
        WatchSession one = client.watch()) {
      all.create(WatchCreateRequest.newBuilder().setKey(FROM).setRangeEnd(TO).setPrevKv(true));
      one.create(WatchCreateRequest.newBuilder().setKey(bytes("k1")).setPrevKv(true));
      assertThat(all.response().getCreated()).isTrue();
      assertThat(one.response().getCreated()).isTrue();

      assertThat(client.kv().deleteRange(DELETE_ALL).getDeleted()).isEqualTo(KEYS);

      assertThat(all.response().getCancelReason()).contains("memory");
      assertThat(one.response().getEvents(0).getPrevKv().getValue()).isEqualTo(VALUE);
    }
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
