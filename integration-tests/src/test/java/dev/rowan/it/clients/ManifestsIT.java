package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.features.history.kubernetes.Manifests;
import dev.rowan.features.history.kubernetes.ObjectYaml;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Launcher;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/**
 * Tests that Rowan prints objects exactly as a real kube-apiserver serves them, and that
 * kube-apiserver accepts Rowan's manifests.
 */
@Suite.Clients
final class ManifestsIT {
  private static final Duration CRD_READY_TIMEOUT = Duration.ofSeconds(30);

  /** The manual page, and patterns that match its commands for restoring a namespace. */
  private static final Path PAGE = Path.of("../docs/history.md");

  private static final Pattern DELETED =
      Pattern.compile("\\$ rowan (deleted --namespace shop .*--output manifest.*) [|>] ");

  private static final Pattern SHOW = Pattern.compile("`rowan (show --namespace shop --at [^`]*)`");

  @Test
  void kubeApiserverAcceptsManifestsGeneratedFromStoredObjects() throws Exception {
    try (Server server = Embedded.overSqlite();
        KubeApiserver apiserver = KubeApiserver.start(server);
        KubernetesApi api = KubernetesApi.connect(apiserver);
        Client client = server.client()) {
      Kubectl kubectl = new Kubectl(api);
      applyWithDefinition(kubectl, resource("shop.yaml"));
      List<KubernetesObject> stored = stored(client);
      SoftAssertions served = new SoftAssertions();
      for (KubernetesObject object : stored) {
        compareWithServed(kubectl, object, served);
      }
      served.assertAll();

      List<String> manifests = manifests(stored, named("shop"));
      applyWithDefinition(kubectl, twin(String.join("---\n", manifests)));

      assertThat(manifests).hasSizeGreaterThan(25);
      assertThat(manifests(stored(client), named("twin")))
          .containsExactlyElementsOf(manifests.stream().map(ManifestsIT::twin).toList());
    }
  }

  /**
   * Follows docs/history.md to restore a deleted namespace after a compaction: first as it was just
   * before the deletion, then as it was at an earlier time.
   */
  @Test
  void deletedNamespaceIsRestoredFromHistory() throws Exception {
    try (Server server = Embedded.overSqlite("--history-retention=24h");
        KubeApiserver apiserver = KubeApiserver.start(server);
        KubernetesApi api = KubernetesApi.connect(apiserver);
        Client client = server.client()) {
      Kubectl kubectl = new Kubectl(api);
      String shop = resource("shop.yaml");
      // The webhook is omitted, because kube-apiserver would call it for each deletion.
      applyWithDefinition(kubectl, shop.substring(0, shop.lastIndexOf("---\n")));
      List<String> before = manifests(stored(client), ManifestsIT::isInShop);
      assertThat(before)
          .hasSizeGreaterThan(20)
          .anyMatch(manifest -> manifest.contains("\nkind: ConfigMap\n"))
          .anyMatch(manifest -> manifest.contains("\nkind: Deployment\n"))
          .anyMatch(manifest -> manifest.contains("\nkind: Shop\n"));

      deleteShopAndCompact(kubectl, client);

      assertThat(kubectl.apply(run(server, command(DELETED)))).isEmpty();
      assertThat(manifests(stored(client), ManifestsIT::isInShop))
          .containsExactlyElementsOf(before);

      Instant pointInTime = Instant.now();
      await().until(() -> isAfter(pointInTime, server, client));
      clearConfigMap(api);
      deleteShopAndCompact(kubectl, client);

      String show = command(SHOW).replaceFirst("--at \\S+", "--show-secrets --at " + pointInTime);
      assertThat(kubectl.apply(run(server, show))).isEmpty();
      assertThat(manifests(stored(client), ManifestsIT::isInShop))
          .containsExactlyElementsOf(before);
    }
  }

  /**
   * Writes a key, and returns whether the history's timestamp for that write is later than the
   * given time. The history stores only one timestamp per second.
   */
  private static boolean isAfter(Instant pointInTime, Server server, Client client) {
    String value = "written at " + System.nanoTime();
    client.kv().put(Requests.put("/tick", value).build());
    String url = "--endpoints=http://127.0.0.1:" + server.port();
    return !Embedded.command(List.of("show", "/tick", "--at=" + pointInTime, url))
        .output()
        .contains(value);
  }

  private static void clearConfigMap(KubernetesApi api) throws Exception {
    String path = "/api/v1/namespaces/shop/configmaps/web";
    assertOk(api.send("PATCH", path, "application/merge-patch+json", "{\"data\": null}"));
  }

  private static void deleteShopAndCompact(Kubectl kubectl, Client client) throws Exception {
    deleteShop(kubectl, stored(client));
    compact(client);
    assertThat(stored(client)).noneMatch(ManifestsIT::isInShop);
  }

  private static Predicate<KubernetesObject> named(String name) {
    return object -> object.name().contains(name) || object.namespace().equals(name);
  }

  private static boolean isInShop(KubernetesObject object) {
    return object.namespace().equals("shop")
        || (object.kind().equals("Namespace") && object.name().equals("shop"));
  }

  /**
   * Changes the object name in a manifest, so that a second object can be created alongside the
   * original. This works only if no other value in the manifest must be unique.
   */
  private static String twin(String manifest) {
    return manifest.replace("shop", "twin").replace("Shop", "Twin");
  }

  private static List<String> manifests(
      List<KubernetesObject> objects, Predicate<KubernetesObject> wanted) {
    Manifests manifests = new Manifests(true);
    objects.stream().filter(wanted).forEach(each -> manifests.add(each, 0));
    List<String> documents = new ArrayList<>();
    manifests
        .iterator()
        .forEachRemaining(each -> documents.add(each.yaml().replaceAll("(?m)^# .*\n", "")));
    return documents.stream().filter(yaml -> !yaml.isEmpty()).toList();
  }

  private static List<KubernetesObject> stored(Client client) {
    List<KubernetesObject> objects = new ArrayList<>();
    registry(client)
        .getKvsList()
        .forEach(row -> {
          KubernetesObject object = KubernetesObject.of(row.getValue());
          if (object != null) {
            objects.add(object);
          }
        });
    return objects;
  }

  private static RangeResponse registry(Client client) {
    return client
        .kv()
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("/registry/"))
                .setRangeEnd(ByteString.copyFromUtf8("/registry0"))
                .build());
  }

  private static void compact(Client client) {
    long newest = registry(client).getHeader().getRevision();
    var _ =
        client
            .kv()
            .compact(CompactionRequest.newBuilder().setRevision(newest).setPhysical(true).build());
  }

  /**
   * Compares a stored object with the JSON that kube-apiserver serves for it, after formatting both
   * with the same YAML printer.
   */
  private static void compareWithServed(
      Kubectl kubectl, KubernetesObject object, SoftAssertions all)
      throws IOException, InterruptedException {
    String path = kubectl.path(object);
    // Skip objects that can't be compared: kube-apiserver's lease changes constantly, and its
    // internal objects aren't served.
    if (path.isEmpty() || object.name().isEmpty() || object.kind().equals("Lease")) {
      return;
    }
    // kube-apiserver's own events may have expired since the store was read.
    if (object.kind().equals("Event") && object.name().startsWith("kubernetes.")) {
      return;
    }
    JsonObject served = JsonParser.parseString(kubectl.api().get(path).body()).getAsJsonObject();
    served.getAsJsonObject("metadata").remove("resourceVersion");
    KubernetesObject same = KubernetesObject.of(ByteString.copyFromUtf8(served.toString()));
    all.assertThat(ObjectYaml.of(object, true))
        .as(path)
        .isEqualTo(ObjectYaml.of(Objects.requireNonNull(same), true));
  }

  /**
   * Applies a file that contains a CustomResourceDefinition and one resource of that kind. The
   * resource is only accepted when the file is applied again.
   */
  private static void applyWithDefinition(Kubectl kubectl, String file) throws Exception {
    assertThat(kubectl.apply(file)).singleElement().asString().startsWith(Kubectl.UNKNOWN_KIND);
    await()
        .atMost(CRD_READY_TIMEOUT)
        .untilAsserted(() -> assertThat(kubectl.apply(file)).isEmpty());
  }

  /**
   * Deletes the namespace, and then does the cleanup that controllers, kubelets and operators would
   * normally do.
   */
  private static void deleteShop(Kubectl kubectl, List<KubernetesObject> stored) throws Exception {
    String namespace = "/api/v1/namespaces/shop";
    assertOk(kubectl.api().send("DELETE", namespace, "application/json", ""));
    for (KubernetesObject object : stored) {
      if (object.namespace().equals("shop")) {
        delete(kubectl.api(), kubectl.path(object), object.kind().equals("Pod"));
      }
    }
    JsonObject empty =
        JsonParser.parseString(kubectl.api().get(namespace).body()).getAsJsonObject();
    empty.getAsJsonObject("spec").remove("finalizers");
    assertOk(
        kubectl.api().send("PUT", namespace + "/finalize", "application/json", empty.toString()));
  }

  private static void delete(KubernetesApi api, String path, boolean isPod) throws Exception {
    String merge = "application/merge-patch+json";
    assertOk(api.send("DELETE", path + "?propagationPolicy=Background", "application/json", ""));
    // A pod that isn't assigned to a node is removed immediately, and needs no further steps.
    if (isPod && api.get(path).statusCode() == 200) {
      assertOk(api.send("PATCH", path + "/status", merge, "{\"status\": {\"phase\": \"Failed\"}}"));
      assertOk(api.send("DELETE", path + "?gracePeriodSeconds=0", "application/json", ""));
    }
    if (api.get(path).statusCode() == 200) {
      assertOk(api.send("PATCH", path, merge, "{\"metadata\": {\"finalizers\": null}}"));
    }
  }

  private static void assertOk(HttpResponse<String> answer) {
    assertThat(answer.statusCode()).as(answer.body()).isBetween(200, 202);
  }

  /** Finds the command in the manual that matches the pattern, and returns its arguments. */
  private static String command(Pattern wanted) throws IOException {
    Matcher command = wanted.matcher(Files.readString(PAGE));
    assertThat(command.find()).isTrue();
    return command.group(1);
  }

  /** Runs a Rowan command and returns its output. */
  private static String run(Server server, String arguments) throws IOException {
    ProcessBuilder rowan = new ProcessBuilder(Launcher.script().toString());
    rowan.command().addAll(List.of(arguments.split(" ", -1)));
    rowan.environment().put("ETCDCTL_ENDPOINTS", "http://127.0.0.1:" + server.port());
    Process process = rowan.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String yaml = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.onExit().join().exitValue()).isZero();
    return yaml;
  }

  private static String resource(String name) throws IOException {
    try (var in = ManifestsIT.class.getResourceAsStream("/" + name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
