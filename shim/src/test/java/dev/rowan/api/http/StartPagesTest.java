package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.rowan.api.http.StartPages.Stage;
import dev.rowan.net.grpc.ClientPort;
import dev.rowan.net.grpc.EventLoops;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.telemetry.metrics.HealthMetrics;
import dev.rowan.telemetry.metrics.Metrics;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the HTTP responses of a process that is still starting. */
final class StartPagesTest {
  private final Metrics metrics = new Metrics("test");
  private final HealthMetrics checks = new HealthMetrics(metrics.registry());
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final EventLoops loops = EventLoops.open();
  private final StartPages starting = new StartPages(checks, metrics.registry(), threads);
  private final HttpOrigins access =
      new HttpOrigins(Set.of("*"), Set.of("*"), Set.of(), () -> false);
  private final HttpPipeline pipeline = new HttpPipeline(Site.forClients(starting, access));
  private ClientPort port;
  private InetSocketAddress address;

  @BeforeEach
  void open() throws Exception {
    port = HttpPort.open(loops);
    address = HttpPort.serve(port, URI.create("http://127.0.0.1:0"), pipeline);
  }

  @AfterEach
  void close() {
    port.stop(Duration.ZERO, () -> {});
    threads.shutdownNow();
    loops.close();
  }

  @Test
  void startingProcessIsLiveButNotReadyAndReportsItsStage() throws Exception {
    starting.reached(Stage.DATABASE);

    assertThat(get("/livez")).startsWith("HTTP/1.1 200 OK").endsWith("ok\n");
    assertThat(get("/livez/serializable_read")).startsWith("HTTP/1.1 200 OK");
    assertThat(get("/readyz?exclude=linearizable_read"))
        .startsWith("HTTP/1.1 503 ")
        .contains("[-]linearizable_read failed: waiting for the database\n")
        .contains("[-]serializable_read failed: waiting for the database\n");
    assertThat(get("/readyz/non_learner")).startsWith("HTTP/1.1 503 ");
    assertThat(get("/health"))
        .startsWith("HTTP/1.1 503 ")
        .contains("{\"health\":\"false\",\"reason\":\"waiting for the database\"}");
    assertThat(get("/health?serializable=true"))
        .startsWith("HTTP/1.1 200 OK")
        .endsWith("{\"health\":\"true\",\"reason\":\"\"}");
    assertThat(get("/metrics"))
        .startsWith("HTTP/1.1 200 OK")
        .contains("\netcd_server_has_leader 0.0\n", "\netcd_server_health_failures 1.0\n")
        .doesNotContain("etcd_server_healthcheck{", "etcd_server_healthchecks_total{");

    starting.reached(Stage.LOADING);
    assertThat(get("/readyz")).contains("[-]data_corruption failed: loading the store\n");
  }

  @Test
  void gatewayIsUnavailableDuringStartup() throws Exception {
    starting.reached(Stage.MEMBERS);

    assertThat(answerTo("POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n", "{}"))
        .startsWith("HTTP/1.1 503 ")
        .endsWith("{\"code\":14,\"message\":\"waiting for the other members\"}");
  }

  @Test
  void connectionOpenedDuringStartupGetsRegularPagesAfterwards() throws Exception {
    try (RawConnection connection = new RawConnection(address)) {
      String request = "GET /readyz HTTP/1.1\r\nHost: a\r\n\r\n";
      assertThat(connection.send(request).readUntil("[-]non_learner failed: loading the store\n"))
          .startsWith("HTTP/1.1 503 ");

      pipeline.serve(Site.forMetrics(pages(), access));

      assertThat(connection.send(request).readUntil("\r\n\r\nok\n")).contains("HTTP/1.1 200 OK");
    }
  }

  @Test
  void startupPagesHaveSamePathsAsRegularPages() {
    assertThat(starting.all()).containsOnlyKeys(pages().forMetrics().keySet());
  }

  private Pages pages() {
    return new Pages(
        new Health(
            LinearizableRead::run,
            new KeyIndex()::view,
            List::of,
            new SettableLeadership(),
            checks),
        metrics.registry(),
        threads,
        () -> new Pages.Versions("3.7.3", "3.7.0", "3.7.0"),
        JsonObject::new);
  }

  private String get(String path) throws Exception {
    return answerTo("GET " + path + " HTTP/1.1\r\nHost: a\r\n", "");
  }

  private String answerTo(String head, String body) throws Exception {
    try (RawConnection connection = new RawConnection(address)) {
      return connection.send(head + "Connection: close\r\n\r\n" + body).readAll();
    }
  }
}
