package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.StartException;
import dev.rowan.net.grpc.ClientPort;
import dev.rowan.net.grpc.EventLoops;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.telemetry.metrics.HealthMetrics;
import dev.rowan.telemetry.metrics.Metrics;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;

class PagesTest {
  private static final HttpOrigins ACCESS =
      new HttpOrigins(Set.of(), Set.of(), Set.of(), () -> false);
  private static final URI ANY_PORT = URI.create("http://127.0.0.1:0");

  private final Metrics metrics = new Metrics("1.2.3");
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private volatile Consumer<LinearizableRead> gate = LinearizableRead::run;
  private volatile List<AlarmMember> alarms = List.of();
  private final SettableLeadership leadership = new SettableLeadership();
  private EventLoops loops;
  private Pages pages;
  private ClientPort port;
  private InetSocketAddress address;

  @BeforeEach
  void open() throws StartException {
    loops = EventLoops.open();
    Health health =
        new Health(
            read -> gate.accept(read),
            new KeyIndex()::view,
            () -> alarms,
            leadership,
            new HealthMetrics(metrics.registry()));
    pages =
        new Pages(
            health,
            metrics.registry(),
            threads,
            () -> new Pages.Versions("3.7.3", "3.7.0", "3.7.0"),
            JsonObject::new);
    port = HttpPort.open(loops);
    address = HttpPort.serve(port, ANY_PORT, new HttpPipeline(Site.forMetrics(pages, ACCESS)));
  }

  @AfterEach
  void close() {
    port.stop(Duration.ZERO, () -> {});
    threads.shutdownNow();
    loops.close();
  }

  @Test
  void metricsAreInPrometheusTextFormat() throws Exception {
    metrics.committed(1_000_000, 3, 5);
    metrics.commitConflicted();
    metrics.commitFailed();
    metrics.eventsSent(4);
    metrics.leaseGranted(60);
    metrics.leaseRevoked();
    metrics.leasesExpired(2);
    metrics.pruned(1_000, 9);
    metrics.backgroundFailed("prune");
    metrics.gauge("rowan_leases", "Active leases.", () -> 12);

    HttpResponse<String> reply = send("GET", "/metrics");

    assertThat(reply.statusCode()).isEqualTo(200);
    assertThat(reply.headers().firstValue("Content-Type"))
        .contains("text/plain; version=0.0.4; charset=utf-8; escaping=underscores");
    assertThat(reply.body().lines())
        .contains(
            "rowan_build_info{version=\"1.2.3\"} 1",
            "rowan_commit_rows_sum 5.0",
            "rowan_commit_conflicts_total 1.0",
            "rowan_commit_failures_total 1.0",
            "rowan_watch_events_sent_total 4.0",
            "rowan_leases_expired_total 2.0",
            "rowan_compaction_rows_pruned_total 9.0",
            "rowan_background_failures_total{task=\"prune\"} 1.0",
            "rowan_leases 12.0");
    assertThat(reply.body()).contains("process_cpu_seconds_total ", "jvm_gc_seconds");
    assertThat(reply.body().contains("process_resident_memory_bytes "))
        .isEqualTo(OS.LINUX.isCurrentOs());
  }

  /** Covers H-2. */
  @Test
  void healthResponseMatchesEtcd() throws Exception {
    HttpResponse<String> reply = send("GET", "/health");

    assertThat(reply.statusCode()).isEqualTo(200);
    assertThat(reply.headers().firstValue("Content-Type")).contains("text/plain; charset=utf-8");
    assertThat(reply.body()).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
  }

  /**
   * H-2, H-3: a NOSPACE alarm fails only /health. A CORRUPT alarm fails both /health and /readyz.
   */
  @Test
  void alarmsFailHealthCheckUnlessExcluded() throws Exception {
    alarms = List.of(AlarmMember.newBuilder().setAlarm(AlarmType.NOSPACE).build());

    assertThat(send("GET", "/health").statusCode()).isEqualTo(503);
    assertThat(send("GET", "/health").body())
        .isEqualTo("{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n");
    assertThat(send("GET", "/health?exclude=CORRUPT").statusCode()).isEqualTo(503);
    assertThat(send("GET", "/health?exclude=CORRUPT&exclude=NOSPACE").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);

    alarms = List.of(AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).build());

    assertThat(send("GET", "/health").body()).contains("ALARM CORRUPT");
    assertThat(send("GET", "/readyz").body())
        .startsWith("[-]data_corruption failed: alarm activated: CORRUPT\n[+]");
    assertThat(send("GET", "/readyz?exclude=data_corruption").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/livez").statusCode()).isEqualTo(200);

    alarms = List.of(AlarmMember.newBuilder().setAlarmValue(7).build());

    assertThat(send("GET", "/health").body()).contains("ALARM UNKNOWN");
    assertThat(send("GET", "/metrics").body())
        .contains(
            "etcd_server_health_success 1.0",
            "etcd_server_healthcheck{name=\"data_corruption\",type=\"readyz\"} 0.0",
            "etcd_server_healthchecks_total{name=\"serializable_read\","
                + "status=\"success\",type=\"livez\"} 1.0");
  }

  /** H-2, H-3: only linearizable reads need the database. */
  @Test
  void timedOutLinearizableReadFailsHealthCheck() throws Exception {
    gate = read -> read.reject(EtcdError.TIMED_OUT.exception());

    assertThat(send("GET", "/health").statusCode()).isEqualTo(503);
    assertThat(send("GET", "/health").body())
        .isEqualTo(
            "{\"health\":\"false\",\"reason\":\"RANGE ERROR:etcdserver: request timed out\"}\n");
    assertThat(send("GET", "/health?serializable=true").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/livez").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(503);
    assertThat(send("GET", "/readyz/linearizable_read").body())
        .isEqualTo("[-]linearizable_read failed: etcdserver: request timed out\n\n");
    assertThat(send("GET", "/readyz?exclude=linearizable_read").statusCode()).isEqualTo(200);
  }

  /**
   * H-2: an alarm takes precedence over a missing leader in the response. Serializable reads don't
   * need a leader.
   */
  @Test
  void memberWithoutLeaderIsUnhealthy() throws Exception {
    leadership.set(0, false);

    assertThat(send("GET", "/health").statusCode()).isEqualTo(503);
    assertThat(send("GET", "/health").body())
        .isEqualTo("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n");
    assertThat(send("GET", "/health?serializable=true").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/livez").statusCode()).isEqualTo(200);

    alarms = List.of(AlarmMember.newBuilder().setAlarm(AlarmType.NOSPACE).build());

    assertThat(send("GET", "/health").body()).contains("ALARM NOSPACE");
  }

  /** Covers H-3. */
  @Test
  void learnerFailsReadinessCheck() throws Exception {
    leadership.set(2, true);

    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(503);
    assertThat(send("GET", "/readyz/non_learner").body())
        .isEqualTo("[-]non_learner failed: not supported for learner\n\n");
    assertThat(send("GET", "/readyz?exclude=non_learner").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/health").statusCode()).isEqualTo(200);
  }

  /** Covers H-7 and H-8. */
  @Test
  void metricsReportLeadershipState() throws Exception {
    leadership.register(metrics);
    leadership.set(2, true);

    assertThat(send("GET", "/metrics").body())
        .contains(
            "etcd_server_has_leader 1.0",
            "etcd_server_is_leader 0.0",
            "etcd_server_is_learner 1.0",
            "etcd_server_leader_changes_seen_total 3.0",
            "etcd_server_learner_promote_successes 4.0",
            "etcd_server_proposals_committed_total 5.0",
            "etcd_server_proposals_applied_total 5.0");
  }

  /** Covers H-3. */
  @Test
  void verboseParameterListsIndividualChecks() throws Exception {
    assertThat(send("GET", "/livez").body()).isEqualTo("ok\n");
    assertThat(send("GET", "/livez?verbose").body()).isEqualTo("[+]serializable_read ok\nok\n");
    assertThat(send("GET", "/readyz?verbose").body().lines())
        .containsExactlyInAnyOrder(
            "[+]data_corruption ok",
            "[+]serializable_read ok",
            "[+]linearizable_read ok",
            "[+]non_learner ok",
            "ok");
    assertThat(send("GET", "/readyz/non_learner?verbose").body())
        .isEqualTo("[+]non_learner ok\nok\n");
    assertThat(send("GET", "/readyz/nothing").statusCode()).isEqualTo(404);
  }

  @Test
  void unknownPathsAndUnsupportedMethodsAreRejected() throws Exception {
    assertThat(send("GET", "/").body()).isEqualTo("404 page not found\n");
    assertThat(send("GET", "/metrics/x").statusCode()).isEqualTo(404);
    assertThat(send("GET", "/version").statusCode()).isEqualTo(404);
    assertThat(send("POST", "/v3/kv/range").statusCode()).isEqualTo(404);
    HttpResponse<String> rejected = send("POST", "/health");
    assertThat(rejected.statusCode()).isEqualTo(405);
    assertThat(rejected.headers().firstValue("Allow")).contains("GET");
    assertThat(send("HEAD", "/livez").statusCode()).isEqualTo(405);
    assertThat(send("POST", "/metrics").statusCode()).isEqualTo(200);
  }

  /** The server responds to each request before it starts the next one. */
  @Test
  void pipelinedRequestsGetResponsesInOrder() throws Exception {
    String get = "GET /livez HTTP/1.1\r\nHost: a\r\n\r\n";
    String post = "POST /health HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nx\r\n\r\n";
    String last = "GET /nothing HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    try (var connection = new RawConnection(address())) {
      String answers = connection.send((get + post).repeat(50) + last).readAll();

      assertThat(answers.lines().filter(line -> line.startsWith("HTTP/1.1 ")))
          .hasSize(101)
          .startsWith("HTTP/1.1 200 OK", "HTTP/1.1 405 Method Not Allowed", "HTTP/1.1 200 OK")
          .endsWith("HTTP/1.1 405 Method Not Allowed", "HTTP/1.1 404 Not Found");
    }
  }

  /** Thousands of chunks that arrive together must not overflow the stack. */
  @Test
  void bodyWithManyTinyChunksIsReadCompletely() throws Exception {
    String head = "POST /health HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
    try (var connection = new RawConnection(address())) {
      connection.send(head + "1\r\nx\r\n".repeat(100_000) + "0\r\n\r\n");

      assertThat(connection.readUntil("Method Not Allowed\n")).startsWith("HTTP/1.1 405 ");
    }
  }

  @Test
  void oversizedOrMalformedRequestIsRejectedAndConnectionClosed() throws Exception {
    String large = "x".repeat(HttpPipeline.HEADERS_BYTES_MAX + 1);
    assertThat(answerTo("GET /livez HTTP/1.1\r\nHost: a\r\nX: " + large))
        .startsWith("HTTP/1.1 431 Request Header Fields Too Large\r\n");
    assertThat(answerTo("GET /" + large)).startsWith("HTTP/1.1 431 ");
    assertThat(answerTo("GARBAGE\r\n\r\n")).startsWith("HTTP/1.1 400 ");
    assertThat(answerTo("GET /livez HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400 ");
    assertThat(answerTo("GET /%zz HTTP/1.1\r\nHost: a\r\n\r\n")).startsWith("HTTP/1.1 400 ");
    String chunked = "POST /livez HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
    assertThat(answerTo(chunked + "zz\r\n")).startsWith("HTTP/1.1 400 ");
  }

  @Test
  void http10ConnectionClosesAfterResponse() throws Exception {
    assertThat(answerTo("GET /livez HTTP/1.0\r\n\r\n"))
        .startsWith("HTTP/1.1 200 OK\r\n")
        .endsWith("ok\n");
  }

  @Test
  void errorForPortInUseIncludesUrl() {
    URI taken = URI.create("http://127.0.0.1:" + address().getPort());

    assertThatThrownBy(
            () -> port.serve(List.of(taken), new HttpPipeline(Site.forMetrics(pages, ACCESS))))
        .isInstanceOf(StartException.class)
        .hasMessageStartingWith("cannot listen on " + taken + ": ");
  }

  private InetSocketAddress address() {
    return address;
  }

  private String answerTo(String request) throws Exception {
    try (var connection = new RawConnection(address())) {
      String answer = connection.send(request).readUntil("\r\n\r\n");
      return answer + connection.readAll();
    }
  }

  private HttpResponse<String> send(String method, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + address().getPort() + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest request =
          HttpRequest.newBuilder(uri)
              .timeout(Duration.ofSeconds(60))
              .method(method, HttpRequest.BodyPublishers.noBody())
              .build();
      return client.send(request, HttpResponse.BodyHandlers.ofString());
    }
  }
}
