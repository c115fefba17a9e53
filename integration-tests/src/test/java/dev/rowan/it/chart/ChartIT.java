package dev.rowan.it.chart;

import static com.google.common.collect.MoreCollectors.onlyElement;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Exec;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.it.clients.KubeApiserver;
import dev.rowan.it.conformance.Requests;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that Helm, Kubernetes and Rowan accept the rendered chart, and that invalid values produce
 * clear errors.
 */
@Suite.Packages
final class ChartIT {
  private static final String VALUES = "dev.rowan.it.chart.Chart#values";

  private static final String DATABASE = "database-values.yaml";
  private static final String DATABASE_TLS = "database-tls-values.yaml";
  private static final String QUORUM = "quorum-values.yaml";
  private static final String QUORUM_TLS = "quorum-tls-values.yaml";

  private static final String[] BACKUP = {
    "backup.url=s3://backups/rowan",
    "backup.restoreIfEmpty=true",
    "backup.credentialsSecretName=aws",
    "backup.keySecretName=keys",
    "backup.s3.endpoint=https://s3.example.com",
    "backup.s3.pathStyle=true",
    "backup.s3.caSecretName=s3-ca",
    "backup.s3.kmsKeyId=alias/rowan"
  };

  /**
   * The kinds of custom resources in the chart. A bare kube-apiserver doesn't know them, because
   * Kubernetes operators define them.
   */
  private static final List<String> CUSTOM_RESOURCE_KINDS =
      List.of(
          "cert-manager.io/v1 Certificate",
          "monitoring.coreos.com/v1 ServiceMonitor",
          "monitoring.coreos.com/v1 PrometheusRule");

  @ParameterizedTest
  @MethodSource(VALUES)
  void helmLintReportsNoWarningsOrErrors(String values) {
    Exec lint = Chart.lint(values);

    assertThat(lint.status()).as(lint.output()).isZero();
    assertThat(lint.output()).contains("0 chart(s) failed").doesNotContain("[WARNING]", "[ERROR]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "mode=etcd | mode | 'database', 'quorum'",
        "replicas=0 | replicas | minimum",
        "replicas=three | replicas | integer",
        "replica=3 | replica | additional properties",
        "image.name=rowan | image | additional properties",
        "tls.client.source=files | source | 'certManager'",
        "quorum.initialClusterState=old | initialClusterState | 'existing'",
        "extraArgs={metrics} | extraArgs | pattern",
        "service.port=70000 | port | maximum",
        "image.digest=latest | digest | pattern",
      })
  void valuesThatViolateSchemaAreRejected(String set, String name, String expected) {
    Exec rejected = Chart.template(DATABASE, set);

    assertThat(rejected.status()).as(rejected.output()).isNotZero();
    assertThat(rejected.output()).contains(name, expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "database.secretName= | database.secretName is empty",
        "mode=quorum | database.secretName is rowan-database",
        "tls.peer.source=auto | tls.peer.source is auto",
        "tls.client.source=secret | tls.client.secretName is empty",
        "tls.client.secretName=server | tls.client.secretName is server",
        "tls.client.source=certManager | tls.client.certManager.issuerRef.name is empty",
        "tls.client.clientCertAuth=true | tls.client.clientCertAuth is true",
        "tls.client.caSecretName=clients | tls.client.caSecretName is clients",
        "tls.peer.allowedCommonName=member | tls.peer.allowedCommonName is member",
        "backup.restoreIfEmpty=true | backup.url is empty",
        "restore.at=5 | restore.url is empty",
        "restore.url=s3://b/a,backup.url=s3://b/a/ | a new prefix in backup.url",
        "restore.url=s3://b/a,mode=file,database.secretName= | restore.url is set",
        "compaction.mode=revision,compaction.retention=1h | compaction.retention is 1h",
        "backup.url=s3://b,backup.restoreIfEmpty=true,follow.urls={http://etcd:2379} | a mirror gets its data",
        "enabled=false | enabled is false",
        "allowUnauthenticated=false | Helm can't see the cluster",
        "allowUnauthenticated=false,tls.client.source=none | expected allowUnauthenticated=true",
        "allowUnauthenticated=false,tls.client.source=secret,tls.client.secretName=a | expected allowUnauthenticated=true",
        "tls.client.source=certManager,tls.client.certManager.issuerRef.name=a,tls.client.clientCertAuth=true | any certificate from the issuer",
        "follow.urls={https://etcd:2379},follow.certSecretName=a | anonymous clients would get",
        "mode=file,database.secretName=,file.persistence.size=8Gi | needs a volume of 9Gi",
        "follow.caSecretName=ca | follow.urls is empty",
        "history.quota=1GiB | history.quota is set",
        "mode=file,database.secretName=,replicas=3 | each pod would have a separate store",
        "follow.urls={http://etcd:2379},auth.rootPassword=x | a mirror has no users",
        "fullnameOverride=1rowan | the name 1rowan can't be that of a Service",
        "extraArgs[0]=--force-new-cluster | extraArgs has --force-new-cluster",
      })
  void conflictingValuesAreRejectedWithExplanation(String set, String message) {
    Exec rejected = Chart.template(DATABASE, set);

    assertThat(rejected.status()).as(rejected.output()).isNotZero();
    assertThat(rejected.output()).contains(message).containsPattern("expected|needs");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "logLevel=warn | 10Gi",
        "quota.policy=alarm | 8Gi",
        "quota.bytes=8GiB | 36Gi",
        "quota.bytes=4294967296,history.retention=1d,history.quota=1024MiB | 22Gi"
      })
  void defaultVolumeFitsTheQuota(String set, String size) {
    assertThat(Chart.one(Chart.render(QUORUM, set), "StatefulSet").text())
        .contains("storage: \"" + size + "\"");
  }

  @Test
  void certificatesFromASharedIssuerMustNameTheRelease() {
    assertThat(new Container(workload(QUORUM_TLS)).flags())
        .contains(
            "--client-cert-allowed-hostname=client.rowan.chart.svc.cluster.local",
            "--peer-cert-allowed-hostname=rowan-0.rowan-headless.chart.svc.cluster.local");
  }

  @Test
  void everyMetricInTheAlertsAndTheDashboardIsRestrictedToTheRelease() {
    List<Rendered> rendered = Chart.render(DATABASE_TLS);
    List<String> queries = new ArrayList<>();
    for (Object rule : Chart.one(rendered, "PrometheusRule").list("spec", "groups", 0, "rules")) {
      queries.add(String.valueOf(((Map<?, ?>) rule).get("expr")));
    }
    Rendered dashboard =
        rendered.stream().filter(each -> each.name().endsWith("-dashboard")).collect(onlyElement());
    Pattern.compile("\"(?:expr|query|definition)\": \"(.*\\{.*)\"")
        .matcher(dashboard.text())
        .results()
        .forEach(found -> queries.add(found.group(1).replace("\\\"", "\"")));

    // A metric's name is followed by its matchers, whereas a function's is followed by a
    // parenthesis.
    Pattern unscoped =
        Pattern.compile(
            "\\b(up|(?!grpc_(service|method|code|type))[a-z]+_\\w+)\\b(?![(=]|\\{namespace=\"chart\",service=\"rowan-metrics\")");
    assertThat(queries)
        .hasSizeGreaterThan(100)
        .allSatisfy(query ->
            assertThat(query.replaceAll("data_corruption|bidi_stream|\\$__\\w+|group_left", ""))
                .doesNotContainPattern(unscoped));
    assertThat(dashboard.text())
        .contains("\"title\": \"Rowan: chart/rowan\"")
        .doesNotContain("\"uid\": \"rowan\"");
  }

  @Test
  void featureValuesAreRenderedAsFlags() {
    assertThat(new Container(workload("file-values.yaml")).flags())
        .contains(
            "--quota-backend-bytes=4294967296",
            "--quota-policy=fair",
            "--auto-compaction-retention=1000000",
            "--history-retention=7d",
            "--enable-console",
            "--log-level=warn",
            "--root-password-file=/etc/rowan/auth/root/root-password");
    Rendered mirror =
        Chart.one(
            Chart.render(
                DATABASE, "follow.urls={https://a:2379,https://b:2379}", "follow.caSecretName=ca"),
            "Deployment");
    assertThat(mirror.text())
        .contains(
            "--follow=https://a:2379,https://b:2379",
            "--follow-cacert=/etc/rowan/follow/ca/ca.crt",
            "mountPath: /etc/rowan/follow/ca");
  }

  @Test
  void globalRegistryAndCommonAnnotationsApply() {
    List<Rendered> rendered =
        Chart.render(
            DATABASE_TLS, "global.imageRegistry=mirror:5000", "commonAnnotations.team=storage");

    assertThat(Chart.one(rendered, "Deployment").text())
        .contains("image: \"mirror:5000/rowan@sha256");
    assertThat(rendered)
        .allSatisfy(
            each -> assertThat(each.text("metadata", "annotations", "team")).isEqualTo("storage"));
  }

  @Test
  void chartWorksAsConditionalDependency(@TempDir Path parent) throws IOException {
    Files.writeString(
        parent.resolve("Chart.yaml"),
        "{apiVersion: v2, name: shop, version: 1.0.0, dependencies: [{name: rowan, version: '*', condition: rowan.enabled}]}");
    var _ =
        Exec.output(
            "cp",
            "-r",
            Chart.DIRECTORY.toString(),
            Files.createDirectory(parent.resolve("charts")).toString());

    assertThat(
            Chart.helm(
                    "template",
                    parent.toString(),
                    "--set=rowan.enabled=true,rowan.mode=quorum,rowan.allowUnauthenticated=true")
                .output())
        .contains("kind: StatefulSet");
    assertThat(Chart.helm("template", parent.toString(), "--set=rowan.enabled=false").output())
        .isBlank();
  }

  @Test
  void ipv6AddressesAreEnclosedInBrackets() {
    Exec rendered = Chart.template(DATABASE, "listenAddress=[::]");

    assertThat(rendered.status()).as(rendered.output()).isZero();
    assertThat(rendered.output())
        .contains("--listen-client-urls=http://[::]:2379")
        .contains("--advertise-client-urls=http://[$(POD_IP)]:2379");
  }

  @Test
  void backupValuesAreRenderedAsFlagsAndSecretMounts() {
    Rendered deployment = Chart.one(Chart.render(DATABASE, BACKUP), "Deployment");

    assertThat(new Container(deployment).flags())
        .contains(
            "--backup-url=s3://backups/rowan",
            "--backup-interval=10s",
            "--backup-retention=7d",
            "--restore-if-empty",
            "--backup-key-file=/etc/rowan/backup/key/backup.key",
            "--backup-s3-endpoint=https://s3.example.com",
            "--backup-s3-path-style",
            "--backup-s3-ca-file=/etc/rowan/backup/ca/ca.crt",
            "--backup-s3-kms-key-id=alias/rowan");
    assertThat(deployment.text())
        .contains("name: \"aws\"", "secretName: \"keys\"", "secretName: \"s3-ca\"")
        .contains("mountPath: /etc/rowan/backup/key", "mountPath: /etc/rowan/backup/ca");
  }

  @Test
  void declaredRestoreFillsOnlyAnEmptyDatabase(@TempDir Path directory) throws Exception {
    String archive = "file://" + directory.resolve("archive");
    try (Server source = Embedded.overSqlite("--backup-url=" + archive, "--backup-interval=1s");
        Client client = source.client()) {
      await().until(() -> !Embedded.command(List.of("backup", "list", archive)).failed());
      var _ = client.kv().put(Requests.put("a", "wanted").build());
      var _ = client.kv().put(Requests.put("a", "too late").build());
    }
    Rendered deployment =
        Chart.one(Chart.render(DATABASE, "restore.url=" + archive, "restore.at=2"), "Deployment");
    String database = PostgresServer.shared().newDatabase();
    List<String> restore = new ArrayList<>();
    deployment
        .list("spec", "template", "spec", "initContainers", 0, "args")
        .forEach(word -> restore.add(word.toString()));
    restore.add("--endpoint=" + database);

    assertThat(Embedded.output(restore.toArray(String[]::new))).contains("restored");

    try (Server restored = Embedded.over(database);
        Client client = restored.client()) {
      assertThat(client.kv().range(Requests.get("a").build()).getKvs(0).getValue().toStringUtf8())
          .isEqualTo("wanted");
      var _ = client.kv().put(Requests.put("a", "new").build());
      assertThat(Embedded.output(restore.toArray(String[]::new))).contains("nothing was restored");
      assertThat(client.kv().range(Requests.get("a").build()).getKvs(0).getValue().toStringUtf8())
          .isEqualTo("new");
    }
  }

  @Test
  void discontinuedBackupIsRenderedWithoutOtherBackupFlags() {
    Rendered deployment = Chart.one(Chart.render(DATABASE, "backup.url=off"), "Deployment");

    assertThat(new Container(deployment).flags())
        .filteredOn(flag -> flag.startsWith("--backup"))
        .containsExactly("--backup-url=off");
  }

  @Test
  void databaseModeRendersDeploymentOfIdenticalInstances() {
    List<Rendered> rendered = Chart.render(DATABASE);

    assertThat(names(rendered))
        .containsExactlyInAnyOrder(
            "PodDisruptionBudget rowan",
            "ServiceAccount rowan",
            "ConfigMap rowan-mode",
            "Service rowan",
            "Deployment rowan");
    Rendered deployment = Chart.one(rendered, "Deployment");
    assertThat(new Container(deployment).flags())
        .containsExactly(
            "--name=$(POD_NAME)",
            "--listen-client-urls=http://0.0.0.0:2379",
            "--advertise-client-urls=http://$(POD_IP):2379",
            "--listen-metrics-urls=http://0.0.0.0:2381",
            "--quota-policy=fair");
    assertThat(deployment.text())
        .contains("image: \"rowan:", "name: ROWAN_ENDPOINT", "name: \"rowan-database\"")
        .contains("automountServiceAccountToken: false", "enableServiceLinks: false");
  }

  @Test
  void optionalResourcesAreRenderedWhenEnabled() {
    List<Rendered> rendered = Chart.render(DATABASE_TLS);

    List<String> expected =
        new ArrayList<>(
            List.of(
                "NetworkPolicy rowan",
                "PodDisruptionBudget rowan",
                "ServiceAccount rowan",
                "ConfigMap rowan-mode",
                "Service rowan",
                "Service rowan-metrics",
                "Deployment rowan",
                "ServiceMonitor rowan"));
    if (Files.exists(Chart.DIRECTORY.resolve("files/rules.yaml"))) {
      expected.add("PrometheusRule rowan");
    }
    if (Files.exists(Chart.DIRECTORY.resolve("files/dashboard.json"))) {
      expected.add("ConfigMap rowan-dashboard");
    }
    assertThat(names(rendered)).containsExactlyInAnyOrderElementsOf(expected);
    assertThat(new Container(Chart.one(rendered, "Deployment")).flags())
        .contains(
            "--listen-client-urls=https://0.0.0.0:2379",
            "--advertise-client-urls=https://rowan.chart.svc.cluster.local:443",
            "--client-cert-auth",
            "--metrics=extensive");
  }

  @Test
  void quorumMembersAddressEachOtherThroughHeadlessService() {
    List<Rendered> rendered = Chart.render(QUORUM);

    assertThat(names(rendered))
        .containsExactlyInAnyOrder(
            "PodDisruptionBudget rowan",
            "ServiceAccount rowan",
            "ConfigMap rowan-mode",
            "Service rowan",
            "Service rowan-headless",
            "StatefulSet rowan");
    Rendered members = Chart.one(rendered, "StatefulSet");
    String domain = ".rowan-headless.chart.svc.cluster.local:";
    assertThat(new Container(members).flags())
        .contains(
            "--data-dir=/var/lib/rowan/data",
            "--advertise-client-urls=http://$(POD_NAME)" + domain + "2379",
            "--initial-advertise-peer-urls=http://$(POD_NAME)" + domain + "2380",
            "--initial-cluster="
                + String.join(
                    ",",
                    "rowan-0=http://rowan-0" + domain + "2380",
                    "rowan-1=http://rowan-1" + domain + "2380",
                    "rowan-2=http://rowan-2" + domain + "2380"));
    assertThat(members.text("spec", "podManagementPolicy")).isEqualTo("Parallel");
    assertThat(Chart.one(rendered, "PodDisruptionBudget").text("spec", "maxUnavailable"))
        .isEqualTo("1");
    assertThat(
            rendered.stream()
                .filter(each -> each.name().equals("rowan-headless"))
                .map(each -> each.text("spec", "publishNotReadyAddresses")))
        .containsExactly("true");
  }

  @Test
  void certManagerCertificatesAreRenderedForClientAndPeerTls() {
    List<Rendered> certificates =
        Chart.render(QUORUM_TLS).stream()
            .filter(each -> each.kind().equals("Certificate"))
            .toList();

    assertThat(certificates)
        .extracting(each -> each.text("spec", "secretName"))
        .containsExactlyInAnyOrder("rowan-client-tls", "rowan-peer-tls", "rowan-apiserver-tls");
    assertThat(certificates)
        .filteredOn(each -> !each.name().equals("rowan-apiserver-tls"))
        .allSatisfy(each ->
            assertThat(each.text()).contains("\"*.rowan-headless.chart.svc.cluster.local\""));
  }

  @Test
  void installationNotesWarnAboutIncompleteConfiguration() {
    Exec notes = Chart.notes(QUORUM, "replicas=4");

    assertThat(notes.status()).as(notes.output()).isZero();
    assertThat(notes.output())
        .contains(
            "EVEN NUMBER OF MEMBERS: 4 members survive the loss of 1",
            "IMAGE: nothing is published")
        .contains("NO TLS BETWEEN MEMBERS")
        .doesNotContain("METRICS:");
    assertThat(
            Chart.notes(QUORUM, "networkPolicy.enabled=true", "serviceMonitor.enabled=true")
                .output())
        .contains("METRICS: networkPolicy lets in");
  }

  /**
   * Renders the chart with each values file, and submits all objects to one kube-apiserver that is
   * backed by Rowan.
   */
  @Test
  void kubeApiserverAcceptsRenderedObjects() throws Exception {
    List<String> types = new ArrayList<>();
    try (Server store = Embedded.overSqlite();
        KubeApiserver apiserver = KubeApiserver.start(store);
        Kubernetes kubernetes = Kubernetes.connect(apiserver)) {
      assertThat(kubernetes.createRestrictedNamespace(Chart.NAMESPACE).statusCode()).isEqualTo(201);
      assertIsStrict(kubernetes);
      Rendered backedUp = Chart.one(Chart.render(DATABASE, BACKUP), "Deployment");
      assertThat(kubernetes.dryRun(backedUp).statusCode()).isEqualTo(201);
      for (String values : Chart.values().toList()) {
        for (Rendered each : Chart.render(values)) {
          String type = each.apiVersion() + " " + each.kind();
          types.add(type);
          if (Kubernetes.knows(each)) {
            HttpResponse<String> answer = kubernetes.dryRun(each);
            assertThat(answer.statusCode()).as(answer.body() + each.text()).isEqualTo(201);
            assertThat(answer.headers().allValues("Warning")).as(each.text()).isEmpty();
          } else {
            assertThat(CUSTOM_RESOURCE_KINDS).contains(type);
            assertThat(each.name()).startsWith("rowan");
            assertThat(each.find("spec")).isPresent();
          }
        }
      }
    }
    assertThat(types).contains("apps/v1 Deployment", "apps/v1 StatefulSet");
  }

  /**
   * Asserts that the API server rejects unknown fields and warns about pods that violate the
   * restricted policy.
   */
  private static void assertIsStrict(Kubernetes kubernetes) throws Exception {
    Rendered deployment = Chart.one(Chart.render(DATABASE), "Deployment");
    String wrong = deployment.text().replace("imagePullPolicy:", "imagePullPolice:");
    assertThat(kubernetes.dryRun(new Rendered(wrong, deployment.fields())).body())
        .contains("imagePullPolice");
    List<Rendered> root = Chart.render(DATABASE, "podSecurityContext.runAsNonRoot=false");
    assertThat(kubernetes.dryRun(Chart.one(root, "Deployment")).headers().allValues("Warning"))
        .anyMatch(warning -> warning.contains("runAsNonRoot"));
  }

  @ParameterizedTest
  @MethodSource(VALUES)
  void rowanStartsWithRenderedFlagsAndPassesProbes(String values) throws Exception {
    try (Pods pods = Pods.start(workload(values))) {
      for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
        assertThat(pods.probeStatuses(probe)).as(probe).isNotEmpty().containsOnly(200);
      }
    }
  }

  private static Rendered workload(String values) {
    return Chart.one(
        Chart.render(values), values.startsWith("database") ? "Deployment" : "StatefulSet");
  }

  private static Stream<String> names(List<Rendered> rendered) {
    return rendered.stream().map(each -> each.kind() + " " + each.name());
  }
}
