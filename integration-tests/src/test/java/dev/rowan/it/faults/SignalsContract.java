package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests sending SIGTERM to Rowan while clients are writing and watching. */
abstract class SignalsContract {
  /** etcd's grace period of 7 s, plus some slack for a busy machine. */
  static final Duration STOP_MAX = Duration.ofSeconds(9);

  /** Timeout for an expected event, with slack for a busy machine. */
  static final Duration SOON = Duration.ofSeconds(60);

  /** Starts a server with an empty store. */
  abstract Server start();

  @Test
  void sigtermStopsServerPromptlyWithoutLosingWrites() {
    try (AuditedServer audited = AuditedServer.open(start());
        Load load = Load.untilFailure(audited.server(), audited.random());
        StallDetector stalls = new StallDetector()) {
      load.awaitAcknowledged(200);
      long startNanos = System.nanoTime();
      int status = audited.server().process().terminate();
      Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
      List<Write> writes = load.stop();

      assertThat(status).isZero();
      assertThat(took).isLessThan(STOP_MAX.plus(stalls.longest()));
      assertThat(writes)
          .map(Write::outcome)
          .filteredOn(Write.Unknown.class::isInstance)
          .allSatisfy(end -> assertThat(end.toString()).contains("status=UNAVAILABLE"));
      audited.server().process().startAgain();
      audited.resumeWatcher();
      audited.check(writes);
      audited.checkFullReplay();
    }
  }

  /** CFG-4 for HTTP: the server completes in-flight requests, closes streams, and then exits. */
  @Test
  void sigtermLetsInFlightHttpRequestsComplete() throws IOException {
    try (Server server = start();
        StallDetector stalls = new StallDetector();
        HttpExchange watch = HttpExchange.open(server.port());
        HttpExchange put = HttpExchange.open(server.port());
        HttpExchange idle = HttpExchange.open(server.port())) {
      idle.send("GET /version HTTP/1.1\r\nHost: a\r\n\r\n");
      assertThat(idle.readThrough("}")).startsWith("HTTP/1.1 200");
      watch.post("/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}");
      assertThat(watch.readThrough("created")).startsWith("HTTP/1.1 200");
      String rest = put.beginPost(10, "/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"MQ==\"}");

      long startNanos = System.nanoTime();
      CompletableFuture<Integer> status =
          CompletableFuture.supplyAsync(
              server.process()::terminate, task -> Thread.ofVirtual().start(task));
      await().atMost(SOON).until(() -> server.process().log().contains("stopping"));
      assertThat(idle.readToEnd()).isEmpty();
      put.send(rest);

      assertThat(put.readToEnd()).startsWith("HTTP/1.1 200").contains("\"revision\":\"2\"");
      assertThat(watch.readToEnd()).as("the stream's last chunk").endsWith("\r\n0\r\n\r\n");
      assertThat(status.join()).isZero();
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isLessThan(STOP_MAX.plus(stalls.longest()));
      server.process().startAgain();
      try (Client client = server.client()) {
        assertThat(client.kv().range(Requests.get("a").build()).getCount()).isEqualTo(1);
      }
    }
  }
}
