package dev.rowan.it.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.clients.Program;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares Rowan's metrics with those of a real etcd server, after sending the same calls to both
 * (H-7, H-8).
 */
@TestInstance(Lifecycle.PER_CLASS)
@Suite.Clients
class MetricsIT {
  private static final Path PAGE = Path.of("../docs/dev/etcd-metrics.md");
  private static final Pattern LEFT_OUT = Pattern.compile("\\| (`.+`) \\| (.*) \\|");
  private static final Pattern LABEL = Pattern.compile("([a-z_]+)=\"([^\"]*)\"");

  /**
   * The etcd counters that Rowan has to export as gauges, because its metrics library requires
   * counter names to end in _total.
   */
  private static final Set<String> COUNTERS_EXPORTED_AS_GAUGES =
      Set.of(
          "etcd_server_learner_promote_successes",
          "etcd_server_health_success",
          "etcd_server_health_failures");

  /** Matches the metrics that only quorum members export. */
  private static final Pattern QUORUM_ONLY =
      Pattern.compile(
          "etcd_network_(active_peers|known_peers|peer_|snapshot_)|etcd_snap_|rowan_early_elections"
              + "|etcd_server_(slow_)?read_indexes");

  /** The labels of a gRPC health method that Rowan's gRPC library doesn't implement. */
  private static final String HEALTH_LIST = "grpc_method=List, grpc_service=grpc.health.v1.Health";

  private final int metricsPort = Ports.free();
  private Server etcd;
  private Server rowan;
  private Scrape expected;
  private Scrape actual;

  @BeforeAll
  void sendSameCallsToBoth() {
    etcd = Etcd.start("--metrics=extensive");
    rowan =
        Rowan.overSqlite(
            "--metrics=extensive",
            "--listen-metrics-urls=http://127.0.0.1:" + metricsPort,
            "--backup-url=file://" + Server.newDirectory("archive"));
    call(etcd);
    call(rowan);
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> Scrape.of(metricsPort).value("rowan_watchers") == 0);
    assertThat(Scrape.fetch(etcd.port(), "/readyz")).isEqualTo("ok\n");
    assertThat(Scrape.fetch(rowan.port(), "/readyz")).isEqualTo("ok\n");
    expected = Scrape.of(etcd.port());
    actual = Scrape.of(metricsPort);
  }

  @AfterAll
  void stop() {
    etcd.close();
    rowan.close();
  }

  private static void call(Server server) {
    try (Client client = server.client()) {
      for (String key : List.of("a", "b", "c")) {
        var _ = client.kv().put(Requests.put(key, "value").build());
      }
      var _ = client.kv().range(Requests.all().build());
      var _ = client.kv().deleteRange(Requests.delete("a").build());
      var _ =
          client
              .kv()
              .txn(
                  Requests.then(Requests.op(Requests.put("d", "1")), Requests.op(Requests.get("b")))
                      .build());
      var _ = client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(100).build());
      try {
        var _ = client.kv().put(Requests.put("", "refused").build());
      } catch (StatusRuntimeException rejected) {
        assertThat(rejected).hasMessageContaining("key is not provided");
      }
      try (var watch = client.watch()) {
        watch.create(Requests.watch("a"));
        var _ = watch.next();
      }
      var _ =
          client
              .kv()
              .compact(CompactionRequest.newBuilder().setRevision(4).setPhysical(true).build());
    }
  }

  @Test
  void everyEtcdMetricIsExportedOrDocumentedAsOmitted() throws IOException {
    Set<String> missing = new TreeSet<>(expected.names());
    missing.removeAll(actual.names());
    missing.removeIf(name -> name.startsWith("go_"));
    Set<String> listed = new TreeSet<>(leftOut().keySet());

    assertThat(listed).contains("go_…");
    listed.remove("go_…");
    assertThat(missing).containsExactlyElementsOf(listed);
  }

  /** Returns the metrics that the documentation lists as omitted, each with its reason. */
  static Map<String, String> leftOut() throws IOException {
    Map<String, String> reasons = new TreeMap<>();
    boolean within = false;
    for (String line : Files.readAllLines(PAGE)) {
      within = line.startsWith("## ") ? line.equals("## Left out") : within;
      Matcher row = LEFT_OUT.matcher(line);
      if (within && row.matches()) {
        for (String name : row.group(1).replace("`", "").split(", ", -1)) {
          reasons.put(name, row.group(2));
        }
      }
    }
    return reasons;
  }

  @Test
  void metricTypesMatchEtcd() {
    Map<String, String> types =
        actual.types().entrySet().stream()
            .filter(metric -> expected.names().contains(metric.getKey()))
            .filter(metric -> !COUNTERS_EXPORTED_AS_GAUGES.contains(metric.getKey()))
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));

    assertThat(types).hasSizeGreaterThan(50);
    assertThat(expected.types()).containsAllEntriesOf(types);
    assertThat(actual.types())
        .containsAllEntriesOf(
            COUNTERS_EXPORTED_AS_GAUGES.stream()
                .collect(Collectors.toMap(name -> name, name -> "gauge")));
  }

  /**
   * For each of Rowan's services, the series for every method and status code must exist from
   * startup, with a value of zero.
   */
  @Test
  void allEtcdGrpcSeriesAreExported() {
    Set<String> served =
        series(actual, name -> name.startsWith("grpc_server_started_total"))
            .map(MetricsIT::service)
            .collect(Collectors.toSet());
    Set<String> ofEtcd =
        series(expected, name -> name.startsWith("grpc_server_"))
            .filter(name -> !name.startsWith("grpc_server_handling_seconds"))
            .filter(name -> served.contains(service(name)))
            .filter(name -> !name.contains(HEALTH_LIST))
            .collect(Collectors.toSet());

    assertThat(ofEtcd).hasSizeGreaterThan(400);
    assertThat(series(actual, name -> name.startsWith("grpc_server_"))).containsAll(ofEtcd);
  }

  @Test
  void grpcCallCountersMatchEtcd() {
    for (String counter :
        List.of(
            "grpc_server_started_total",
            "grpc_server_handled_total",
            "grpc_server_msg_received_total",
            "grpc_server_msg_sent_total",
            "grpc_server_handling_seconds_count")) {
      for (String service : List.of("etcdserverpb.KV", "etcdserverpb.Lease")) {
        assertThat(nonZeroSeries(actual, counter, service))
            .as(counter)
            .isNotEmpty()
            .isEqualTo(nonZeroSeries(expected, counter, service));
      }
    }
  }

  private static Map<String, Double> nonZeroSeries(Scrape scrape, String counter, String service) {
    return scrape.series().entrySet().stream()
        .filter(series -> series.getKey().startsWith(counter + "{"))
        .filter(series -> service(series.getKey()).equals(service) && series.getValue() > 0)
        .collect(Collectors.toMap(series -> canonical(series.getKey()), Map.Entry::getValue));
  }

  @Test
  void keyAndLeaseMetricsMatchEtcd() {
    for (String name :
        List.of(
            "etcd_mvcc_put_total",
            "etcd_mvcc_delete_total",
            "etcd_mvcc_txn_total",
            "etcd_debugging_mvcc_total_put_size_in_bytes",
            "etcd_debugging_mvcc_keys_total",
            "etcd_debugging_mvcc_current_revision",
            "etcd_debugging_mvcc_compact_revision",
            "etcd_debugging_mvcc_db_compaction_keys_total",
            "etcd_debugging_mvcc_watcher_total",
            "etcd_debugging_lease_granted_total",
            "etcd_debugging_lease_ttl_total_sum",
            "etcd_server_has_leader",
            "etcd_server_is_leader",
            "etcd_server_is_learner",
            "etcd_server_leader_changes_seen_total",
            "etcd_server_proposals_failed_total",
            "etcd_server_version{server_version=\"3.7.3\"}",
            "etcd_cluster_version{cluster_version=\"3.7\"}")) {
      assertThat(actual.value(name)).as(name).isEqualTo(expected.value(name));
    }
    assertThat(actual.value("etcd_network_client_grpc_received_bytes_total")).isPositive();
    assertThat(actual.value("etcd_network_client_grpc_sent_bytes_total")).isPositive();
    assertThat(actual.value("etcd_disk_wal_fsync_duration_seconds_count")).isPositive();
  }

  /** The expressions are checked with Prometheus's own parser. */
  @Test
  void dashboardAndAlertExpressionsAreValidPromQl() throws IOException {
    List<String> expressions = Queries.expressions();

    Program check =
        Program.run(GoProgram.RULECHECK, String.join("\n", expressions) + "\n", List.of());

    assertThat(check.output()).isEqualTo(expressions.size() + " expressions\n");
    assertThat(check.status()).isZero();
  }

  /**
   * The rules are evaluated by Prometheus's own engine. Each alert must fire in one scenario and
   * stay silent in others.
   */
  @Test
  void alertsFireInExpectedScenarios() {
    Program evaluation =
        Program.run(
            GoProgram.RULECHECK,
            "",
            List.of(Queries.RULES.toString(), "go/rulecheck/scenarios.yaml"));

    assertThat(evaluation.status()).as(evaluation.output()).isZero();
    assertThat(evaluation.output()).matches("[1-9][0-9]+ alerts\n");
  }

  /**
   * Series that only quorum members export are excluded, because {@link QuorumMetricsIT} checks
   * them.
   */
  @Test
  void seriesUsedByRowanDashboardAndAlertsAreExported() throws IOException {
    assertThat(Queries.missing(actual))
        .isNotEmpty()
        .allMatch(query -> QUORUM_ONLY.matcher(query).lookingAt() || Queries.isConditional(query));
  }

  @Test
  void mirrorMetricsAreExportedInFollowMode() throws IOException {
    try (Server source = Embedded.overSqlite();
        Server mirror = Embedded.overSqlite("--follow=" + Members.url(source.port()))) {
      Scrape scrape = Scrape.of(mirror.port());

      assertThat(Queries.missing(scrape)).noneMatch(Queries::isMirrorMetric);
      assertThat(Queries.named())
          .filteredOn(Queries::isMirrorMetric)
          .isNotEmpty()
          .isSubsetOf(scrape.names());
      assertThat(scrape.value("rowan_follow_phase")).isOne();
      assertThat(scrape.value("rowan_follow_copy_ratio")).isOne();
    }
  }

  @Test
  void certificateMetricsAreExportedWithTls() throws IOException {
    try (Server secure =
        Embedded.overSqlite(
            "--auto-tls", "--listen-metrics-urls=https://127.0.0.1:" + Ports.free())) {
      Scrape scrape = Scrape.of(secure.port());

      assertThat(Queries.missing(scrape)).noneMatch(Queries::isCertificateMetric);
      assertThat(Queries.named())
          .filteredOn(Queries::isCertificateMetric)
          .hasSize(2)
          .isSubsetOf(scrape.names());
      assertThat(scrape.value("rowan_certificate_renewal_due{flag=\"--auto-tls\"}")).isZero();
    }
  }

  @Test
  void perPrefixMetricsAreExportedWhenPrefixQuotaIsReached() throws IOException {
    try (Server flooded = Embedded.overSqlite("--quota-policy=fair", "--quota-limits=/a/=100KiB");
        Client client = flooded.client()) {
      var put = Requests.put("/a/report", "x".repeat(60_000)).build();
      var _ = client.kv().put(put);
      assertThatThrownBy(() -> client.kv().put(put)).hasMessageContaining("exceed the limit");

      Scrape scrape = Scrape.of(flooded.port());

      assertThat(Queries.missing(scrape)).noneMatch(Queries::isQuotaOwnerMetric);
      assertThat(Queries.named())
          .filteredOn(Queries::isQuotaOwnerMetric)
          .hasSize(5)
          .isSubsetOf(scrape.names());
    }
  }

  /** Returns the series selectors that etcd's own dashboard and alert rules use. */
  static Stream<String> selectors() {
    return Stream.of(
        "etcd_server_has_leader",
        "etcd_server_leader_changes_seen_total",
        "etcd_server_proposals_failed_total",
        "etcd_server_quota_backend_bytes",
        "etcd_mvcc_db_total_size_in_bytes",
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "etcd_network_client_grpc_received_bytes_total",
        "etcd_network_client_grpc_sent_bytes_total",
        "process_resident_memory_bytes",
        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.512\"}",
        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"}",
        "etcd_disk_backend_commit_duration_seconds_bucket{le=\"0.256\"}",
        "etcd_disk_backend_commit_duration_seconds_bucket{le=\"+Inf\"}",
        "grpc_server_started_total{grpc_type=\"unary\"}",
        "grpc_server_started_total{grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}",
        "grpc_server_started_total{grpc_service=\"etcdserverpb.Lease\",grpc_type=\"bidi_stream\"}",
        "grpc_server_handled_total{grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}",
        "grpc_server_handled_total{grpc_service=\"etcdserverpb.Lease\",grpc_type=\"bidi_stream\"}",
        "grpc_server_handled_total{grpc_type=\"unary\",grpc_code=\"Unavailable\"}",
        "grpc_server_handled_total{grpc_type=\"unary\",grpc_code=\"DeadlineExceeded\"}",
        "grpc_server_handling_seconds_bucket{grpc_type=\"unary\",grpc_method=\"Put\",le=\"0.1\"}");
  }

  @ParameterizedTest
  @MethodSource("selectors")
  void seriesUsedByEtcdDashboardAndAlertsAreExported(String selector) {
    for (Scrape scrape : List.of(expected, actual)) {
      assertThat(scrape.series().keySet()).anyMatch(series -> selects(selector, series));
    }
  }

  private static boolean selects(String selector, String series) {
    return name(series).equals(name(selector))
        && labels(series).entrySet().containsAll(labels(selector).entrySet());
  }

  private static Stream<String> series(Scrape scrape, Predicate<String> wanted) {
    return scrape.series().keySet().stream().filter(wanted).map(MetricsIT::canonical);
  }

  private static String canonical(String series) {
    return name(series) + new TreeMap<>(labels(series));
  }

  private static String service(String series) {
    Matcher label = Pattern.compile("grpc_service=\"?([A-Za-z0-9.]+)").matcher(series);
    return label.find() ? label.group(1) : "";
  }

  private static String name(String series) {
    return Arrays.asList(series.split("\\{", 2)).getFirst();
  }

  private static Map<String, String> labels(String series) {
    return LABEL
        .matcher(series)
        .results()
        .collect(Collectors.toMap(label -> label.group(1), label -> label.group(2)));
  }

  /**
   * The service labels in the metrics must contain the full gRPC service names, as sent on the
   * wire.
   */
  @Test
  void serviceLabelUsesFullGrpcServiceName() {
    assertThat(series(actual, name -> name.startsWith("grpc_server_started_total")))
        .anyMatch(name -> service(name).equals(KVGrpc.SERVICE_NAME));
  }
}
