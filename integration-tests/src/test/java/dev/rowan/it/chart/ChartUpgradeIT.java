package dev.rowan.it.chart;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Server;
import dev.rowan.it.clients.KubeApiserver;
import dev.rowan.it.clients.KubernetesApi;
import dev.rowan.it.clients.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Installs and upgrades the chart with Helm on a kube-apiserver. No pods run, because there is no
 * kubelet.
 */
@Suite.Packages
final class ChartUpgradeIT {
  private static final String PODS = "/api/v1/namespaces/default/pods/";

  private static final String OPEN = "allowUnauthenticated=true";

  @TempDir static Path chart;

  /** The chart of the last release. */
  @TempDir static Path released;

  private static Server store;
  private static KubeApiserver apiserver;
  private static KubernetesApi api;

  @BeforeAll
  static void start() throws Exception {
    // The tests' kube-apiserver is built without a version number, so the chart's kubeVersion
    // requirement is removed.
    var _ = Exec.output("cp", "-rT", Chart.DIRECTORY.toString(), chart.toString());
    var _ =
        Exec.output("sh", "-c", "git -C .. archive ff004070:charts/rowan | tar -x -C " + released);
    for (Path directory : List.of(chart, released)) {
      var _ =
          Exec.output("sed", "-i", "/^kubeVersion:/d", directory.resolve("Chart.yaml").toString());
    }
    store = Embedded.overSqlite();
    apiserver = KubeApiserver.start(store);
    api = KubernetesApi.connect(apiserver);
  }

  @AfterAll
  static void stop() {
    api.close();
    apiserver.close();
    store.close();
  }

  private static Exec helm(String command, String release, String... values) throws IOException {
    return helm(chart, command, release, values);
  }

  private static Exec helm(Path directory, String command, String release, String... values)
      throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                command,
                release,
                directory.toString(),
                "--namespace=default",
                "--kubeconfig=/dev/null",
                "--kube-apiserver=" + apiserver.url(),
                "--kube-token=" + apiserver.token(),
                "--kube-ca-file=" + apiserver.directory().resolve("apiserver.crt")));
    if (command.equals("upgrade")) {
      arguments.add("--reset-then-reuse-values");
    }
    Stream.of(values)
        .forEach(value -> arguments.add(value.startsWith("--") ? value : "--set=" + value));
    return Chart.helm(arguments.toArray(String[]::new));
  }

  private static void assertSucceeds(Exec helm) {
    assertThat(helm.status()).as(helm.output()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a | mode=database,database.secretName=db | mode=quorum,database.secretName= | stores its data in database mode",
        "h | database.secretName=db | mode=file,database.secretName=,fullnameOverride=h2 | in database mode",
        "b | mode=quorum | mode=database,database.secretName=db | stores its data in quorum mode",
        "c | mode=file | mode=quorum | stores its data in file mode",
        "d | mode=quorum,replicas=1 | replicas=3 | grows by one at a time",
        "e | mode=quorum | tls.peer.source=none | know each other by URLs",
        "f | mode=file | fullnameOverride=other | new, empty volumes",
        "g | mode=quorum | quorum.persistence.size=20Gi | Grow a volume",
      })
  void destructiveUpgradeIsRefusedButHarmlessOneSucceeds(
      String release, String installed, String changed, String message) throws IOException {
    assertSucceeds(helm("install", release, installed));

    Exec refused = helm("upgrade", release, changed);

    assertThat(refused.output()).contains(message);
    assertThat(refused.status()).isNotZero();
    assertSucceeds(helm("upgrade", release, "history.retention=7d"));
  }

  /** Returns the objects that Helm has applied for a release. */
  private static List<Rendered> applied(String release) throws IOException {
    return Rendered.all(helm(Path.of(release), "get", "manifest").output());
  }

  private static List<String> flags(String release, String kind) throws IOException {
    return new Container(Chart.one(applied(release), kind)).flags();
  }

  private static Map<String, Map<String, String>> secrets(String release) throws IOException {
    Map<String, Map<String, String>> secrets = new HashMap<>();
    for (Rendered each : applied(release)) {
      if (each.kind().equals("Secret")) {
        Map<String, String> files = new HashMap<>();
        ((Map<?, ?>) each.at("data"))
            .forEach((name, content) ->
                files.put(
                    name.toString(),
                    new String(Base64.getDecoder().decode(content.toString()), UTF_8)));
        secrets.put(each.name(), files);
      }
    }
    return secrets;
  }

  @Test
  void newReleaseAdmitsOnlyItsOwnClientCertificate(@TempDir Path files) throws Exception {
    Exec installed = helm("install", "closed", "database.secretName=db");
    assertThat(installed.output())
        .contains("Secret closed-rowan-apiserver-tls", "--etcd-certfile=");
    assertSucceeds(helm("install", "stranger", "database.secretName=db"));
    for (String release : List.of("closed", "stranger")) {
      for (var file : secrets(release).get(release + "-rowan-apiserver-tls").entrySet()) {
        Files.writeString(files.resolve(release + "-" + file.getKey()), file.getValue());
      }
    }

    Rendered deployment = Chart.one(applied("closed"), "Deployment");
    try (Pods pods = Pods.start(deployment, secrets("closed").get("closed-rowan-generated-tls"))) {
      Function<String, Integer> put =
          owner ->
              Program.run(
                      GoProgram.ETCDCTL,
                      "",
                      List.of(
                          "--endpoints=https://localhost:" + pods.servers().getFirst().port(),
                          "--cacert=" + files.resolve("closed-ca.crt"),
                          "--cert=" + files.resolve(owner + "-tls.crt"),
                          "--key=" + files.resolve(owner + "-tls.key"),
                          "put",
                          "a",
                          "b"))
                  .status();
      assertThat(put.apply("closed")).isZero();
      assertThat(put.apply("stranger")).isNotZero();
    }
  }

  @Test
  void generatedCertificatesSurviveUpgradesAndAreNeverReplacedUnasked() throws Exception {
    assertSucceeds(helm("install", "kept", "mode=quorum"));
    Map<String, Map<String, String>> first = secrets("kept");
    assertThat(first).hasSize(3);
    assertThat(flags("kept", "StatefulSet"))
        .contains("--client-cert-auth", "--peer-client-cert-auth");

    assertSucceeds(helm("upgrade", "kept", "logLevel=warn", OPEN));
    assertThat(secrets("kept")).isEqualTo(first);

    String path = "/api/v1/namespaces/default/secrets/kept-rowan-generated-tls";
    assertThat(api.send("DELETE", path, "application/json", "{}").statusCode()).isEqualTo(200);
    assertThat(helm("upgrade", "kept").output()).contains("kept-rowan-generated-tls is missing");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "old-a | database.secretName=db | Deployment | allowUnauthenticated=true",
        "old-b | mode=quorum | StatefulSet | allowUnauthenticated=true",
        "old-c | mode=quorum,auth.rootPassword=x | StatefulSet | allowUnauthenticated=true",
        "old-d | mode=file,auth.rootPassword=x | StatefulSet |",
        "old-e | mode=file,tls.client.source=secret,tls.client.secretName=a | StatefulSet | allowUnauthenticated=true",
        "old-f | mode=file,tls.client.source=secret,tls.client.secretName=a,tls.client.clientCertAuth=true | StatefulSet |"
      })
  void upgradeFromTheLastReleaseKeepsItsClientsOrNamesTheValueThatDoes(
      String release, String values, String kind, @Nullable String named) throws IOException {
    assertSucceeds(helm(released, "install", release, values));
    List<String> before = flags(release, kind);

    if (named == null) {
      assertSucceeds(helm("upgrade", release));
    } else {
      assertThat(helm("upgrade", release).output()).contains("expected " + named);
      assertSucceeds(helm("upgrade", release, named));
    }

    assertThat(flags(release, kind)).isEqualTo(before);
  }

  @Test
  void releaseOfAnotherChartIsNotReplacedWithEmptyStore(@TempDir Path other) throws IOException {
    Files.writeString(other.resolve("Chart.yaml"), "{apiVersion: v2, name: etcd, version: 10.2.0}");
    Files.writeString(
        Files.createDirectory(other.resolve("templates")).resolve("etcd.yaml"),
        """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: etcd}
        spec:
          selector: {matchLabels: {app: etcd}}
          template: {metadata: {labels: {app: etcd}}, spec: {containers: [{name: etcd, image: etcd}]}}
        """);
    assertSucceeds(helm(other, "install", "etcd"));

    assertThat(helm("upgrade", "etcd", "mode=quorum").output()).contains("etcd isn't Rowan's");
  }

  @Test
  void modeCannotChangeWhileStatefulSetIsDeletedToGrowItsVolumes() throws Exception {
    assertSucceeds(helm("install", "grown", "mode=quorum"));
    String path = "/apis/apps/v1/namespaces/default/statefulsets/grown-rowan";
    assertThat(api.send("DELETE", path, "application/json", "{}").statusCode()).isEqualTo(200);

    assertThat(helm("upgrade", "grown", "mode=file").output()).contains("data in quorum mode");
    assertSucceeds(helm("upgrade", "grown", "quorum.persistence.size=20Gi"));
  }

  @Test
  void quorumShrinksOnlyOnceTheLastPodHasLeftIt() throws Exception {
    assertSucceeds(helm("install", "rowan", "mode=quorum"));
    assertSucceeds(helm("upgrade", "rowan", "replicas=4"));
    assertThat(helm("upgrade", "rowan", "replicas=3").output()).contains("rowan-0 isn't ready");
    for (int i = 0; i < 4; i++) {
      createReadyPod("rowan-" + i);
    }

    assertThat(helm("upgrade", "rowan", "replicas=3").output())
        .contains("rowan-3 is still a member");

    setReady("rowan-3", "False");
    assertSucceeds(helm("upgrade", "rowan", "replicas=3"));
  }

  @Test
  void upgradeIsRefusedIfRestartingTheLastPodWouldLoseTheMajority() throws Exception {
    assertSucceeds(helm("install", "sick", "mode=quorum"));
    for (int i = 0; i < 3; i++) {
      createReadyPod("sick-rowan-" + i);
    }
    setReady("sick-rowan-2", "False");
    assertSucceeds(helm("upgrade", "sick", "logLevel=warn"));
    setReady("sick-rowan-2", "True");
    setReady("sick-rowan-0", "False");

    assertThat(helm("upgrade", "sick", "logLevel=info").output())
        .contains("sick-rowan-0 isn't ready");

    String patch = "{\"spec\":{\"updateStrategy\":{\"type\":\"OnDelete\",\"rollingUpdate\":null}}}";
    String path = "/apis/apps/v1/namespaces/default/statefulsets/sick-rowan";
    assertThat(api.send("PATCH", path, "application/merge-patch+json", patch).statusCode())
        .isEqualTo(200);
    assertSucceeds(helm("upgrade", "sick", "logLevel=info", "updateStrategy.type=OnDelete"));
    setReady("sick-rowan-0", "True");
    assertSucceeds(
        helm("upgrade", "sick", "updateStrategy.type=RollingUpdate", "--force-conflicts"));
  }

  private static void createReadyPod(String name) throws Exception {
    String pod =
        "{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: {containers: [{name: a, image: a}]}}"
            .formatted(name);
    assertThat(api.apply(PODS + name + "?fieldManager=test", pod).statusCode()).isEqualTo(201);
    setReady(name, "True");
  }

  private static void setReady(String pod, String status) throws Exception {
    String patch =
        "{\"status\": {\"conditions\": [{\"type\": \"Ready\", \"status\": \"" + status + "\"}]}}";
    assertThat(
            api.send("PATCH", PODS + pod + "/status", "application/merge-patch+json", patch)
                .statusCode())
        .isEqualTo(200);
  }

  /**
   * Applies the output of {@code helm template}, as Argo CD does. The chart then can't look up the
   * installed release, so Kubernetes itself must reject the change.
   */
  @Test
  void kubernetesRejectsChangeOfModeThatWasRenderedWithoutCluster() throws Exception {
    String path =
        "/api/v1/namespaces/default/configmaps/offline-rowan-mode?fieldManager=argocd&force=true";
    List<Rendered> database =
        Rendered.all(helm("template", "offline", "database.secretName=db", OPEN).output());
    List<Rendered> quorum = Rendered.all(helm("template", "offline", "mode=quorum", OPEN).output());
    assertThat(api.apply(path, Chart.one(database, "ConfigMap").text()).statusCode())
        .isEqualTo(201);

    assertThat(api.apply(path, Chart.one(quorum, "ConfigMap").text()).body()).contains("immutable");
    assertThat(Chart.one(database, "ConfigMap").find("data", "quorum")).isEmpty();
    assertThat(Chart.one(quorum, "StatefulSet").text())
        .containsPattern("name: offline-rowan-mode\\s+key: quorum");
  }
}
