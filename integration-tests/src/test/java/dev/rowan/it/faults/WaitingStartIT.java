package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests starting Rowan before its database or the other quorum members are available. The process
 * must pass liveness checks, report why it isn't ready, and later begin serving without a restart.
 */
@Suite.Databases
final class WaitingStartIT {
  private static final Duration START_MAX = Duration.ofSeconds(60);

  @Test
  void startupWaitsForUnavailableDatabase() throws Exception {
    int metrics = Ports.free();
    try (PostgresServer database = PostgresServer.start()) {
      String endpoint = database.newDatabase();
      database.kill();
      try (Server server = Rowan.starting(endpoint, "--listen-metrics-urls=" + url(metrics));
          ServerProcess stopped = Rowan.launch(endpoint);
          Client client = server.client()) {
        awaitAlive(metrics);
        Future<PutResponse> put = put(client);
        assertWaits(metrics, "waiting for the database");
        assertWaits(server.port(), "waiting for the database");
        await()
            .atMost(START_MAX)
            .until(() -> stopped.log().contains("the database is not available"));
        assertThat(stopped.terminate()).isZero();
        assertThat(put.isDone()).isFalse();

        database.startAgain();

        assertServes(server, put);
        assertThat(get(metrics, "/readyz")).startsWith("HTTP/1.1 200 ");
        assertThat(server.process().log())
            .containsOnlyOnce("the database is available again")
            .doesNotContain("\"level\":\"error\"");
      }
    }
  }

  @Test
  void startupFailsIfDatabaseRejectsLogin() {
    try (PostgresServer database = PostgresServer.start()) {
      String endpoint = database.newDatabase();
      database.execute("CREATE ROLE nobody NOLOGIN");
      try (ServerProcess rejected = Rowan.launch(endpoint.replace("postgres@", "nobody@"))) {
        assertThat(rejected.awaitExit()).isEqualTo(1);
        assertThat(rejected.log()).contains("\"level\":\"fatal\"", "not permitted to log in");
      }
    }
  }

  @Test
  void startupWaitsForOtherMembers() throws Exception {
    int first = Ports.free();
    int second = Ports.free();
    String cluster = "a=%s,b=%s,c=%s".formatted(url(first), url(second), url(Ports.free()));
    try (Server alone = Rowan.member("a", first, cluster);
        Client client = alone.client()) {
      awaitAlive(alone.port());
      Future<PutResponse> put = put(client);
      assertWaits(alone.port(), "waiting for the other members");
      assertThat(put.isDone()).isFalse();

      try (Server other = Rowan.member("b", second, cluster)) {
        assertServes(alone, put);
        other.process().awaitReady();
      }
    }
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  private static void awaitAlive(int port) {
    await()
        .atMost(START_MAX)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> assertThat(get(port, "/livez")).startsWith("HTTP/1.1 200 "));
  }

  private static void assertWaits(int port, String reason) throws IOException {
    // Poll, because the port starts responding before the server reports why it is waiting.
    String failed = "[-]linearizable_read failed: " + reason;
    await()
        .atMost(START_MAX)
        .untilAsserted(() -> assertThat(get(port, "/readyz")).contains(failed));
    assertThat(get(port, "/readyz")).startsWith("HTTP/1.1 503 ");
    assertThat(get(port, "/livez")).startsWith("HTTP/1.1 200 ");
    assertThat(get(port, "/health")).startsWith("HTTP/1.1 503 ").contains(reason);
    assertThat(get(port, "/health?serializable=true")).startsWith("HTTP/1.1 200 ");
    assertThat(Scrape.of(port).series()).containsEntry("etcd_server_has_leader", 0.0);
  }

  private static void assertServes(Server server, Future<PutResponse> put) throws Exception {
    server.process().awaitReady();
    assertThat(put.get(START_MAX.toSeconds(), TimeUnit.SECONDS).getHeader().getRevision())
        .isEqualTo(2);
    assertThat(get(server.port(), "/readyz")).startsWith("HTTP/1.1 200 ").endsWith("ok\n");
    assertThat(Scrape.of(server.port()).series()).containsEntry("etcd_server_has_leader", 1.0);
  }

  /** Sends a put that waits until the connection is ready, as etcd's client does. */
  private static Future<PutResponse> put(Client client) {
    return KVGrpc.newFutureStub(client.channel())
        .withWaitForReady()
        .put(Requests.put("a", "1").build());
  }

  private static String get(int port, String path) throws IOException {
    try (HttpExchange exchange = HttpExchange.open(port)) {
      exchange.send("GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
      return exchange.readToEnd();
    }
  }
}
