package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.MapDifference;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A deleted namespace comes back by the commands of docs/history.md, with real controllers. */
@Suite.Clients
final class UndeleteIT {
  private static final Path PAGE = Path.of("../docs/history.md");
  private static final String FILES = "src/test/resources/undelete/";
  private static final Duration SETTLED_MAX = Duration.ofMinutes(2);

  private static final String UPGRADE =
      "helm upgrade --install front " + FILES + "chart -n shop --set-string tag=";

  /** Fields that are new in every object that is created. */
  private static final Pattern NEW =
      Pattern.compile(
          "metadata\\.(uid|resourceVersion|creationTimestamp|generation|managedFields.*|.*last-change-trigger-time)");

  /** Objects with new names, which their controllers choose. */
  private static final Pattern GENERATED =
      Pattern.compile("(Event|EndpointSlice) .*|Pod .*-\\w{5}|ReplicaSet .*");

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"SQLite", "PostgreSQL"})
  void everyFieldComesBackOrIsNamed(String database) throws Exception {
    String endpoint =
        database.equals("SQLite") ? Rowan.newFile() : PostgresServer.shared().newDatabase();
    try (Server store = Rowan.over(endpoint, "--history-retention=24h");
        Cluster cluster =
            new Cluster(store, "--encryption-provider-config=" + FILES + "encryption.yaml")) {
      cluster.start();
      install(cluster);
      Map<String, JsonObject> before = cluster.objects("shop");
      cluster.run("kubectl delete namespace shop --timeout=180s");
      compact(store);

      String summary = undelete(cluster);

      assertThat(summary)
          .containsSubsequence("deleted before its namespace", "RoleBinding shop/former-employee");
      assertThat(summary)
          .containsSubsequence(
              "encrypted", "/registry/poddisruptionbudgets/shop/db", "rowan undelete");
      await()
          .atMost(SETTLED_MAX)
          .untilAsserted(() -> compare(before, cluster.objects("shop"), summary));
      System.out.println(
          database
              + ": compared "
              + before.keySet().stream().filter(name -> !GENERATED.matcher(name).matches()).count()
              + " objects field by field");
      cluster.run("kubectl delete -n shop resourcequota few");
      cluster.run(UPGRADE + "1.40");
      assertThat(cluster.run("rowan history deploy/front -n shop"))
          .contains("by helm", "nginx:1.30 → nginx:1.40");
      assertThat(cluster.run("rowan show wid/plain -n shop")).contains("ordinary data");
      cluster.run("kubectl delete -n shop clusters.example.com prod");
      cluster.run("kubectl wait -n shop --for=delete plane/masters secret/sealed --timeout=120s");
    }
  }

  @Test
  void thePrintedCommandsBringBackHeldRolloutsAndEncryptedSecrets() throws Exception {
    try (Server store = Rowan.overSqlite("--history-retention=24h");
        Cluster cluster =
            new Cluster(
                store, "--encryption-provider-config=" + FILES + "encrypted-secrets.yaml")) {
      cluster.start();
      String images = holdRollouts(cluster);
      cluster.run("kubectl delete namespace shop --wait=false");
      cluster.run(
          "kubectl wait namespace/shop --for=condition=NamespaceFinalizersRemaining --timeout=120s");

      String blocked = cluster.attempt("rowan deleted -n shop").err();
      assertThat(blocked).contains("configmap/guarded waits for the finalizers");
      cluster.run(String.join(" && ", commands(blocked)));
      cluster.run("kubectl wait --for=delete namespace/shop --timeout=120s");
      compact(store);

      List<String> next = commands(cluster.attempt(command("rowan deleted")).err());
      cluster.run(command("kubectl apply"));
      awaitImages(cluster, images);
      assertThat(next).hasSize(3);
      cluster.run(next.getFirst());
      Cluster.Output secrets = cluster.attempt(next.get(1));
      assertThat(secrets.status()).as(secrets.err()).isOne();
      cluster.run(String.join(" && ", commands(secrets.err())));
      cluster.run("kubectl delete -n shop pod db-0");

      awaitImages(cluster, images);
      assertThat(cluster.run("kubectl get -n shop secrets -o jsonpath={.items[*].data.password}"))
          .isEqualTo("bWFkZS11cA== bWFkZS11cA==");
    }
  }

  /** Returns the images of the pods. */
  private static String holdRollouts(Cluster cluster) throws IOException {
    cluster.run(
        "kubectl create namespace shop && kubectl create -n shop -f " + FILES + "rollouts.yaml");
    awaitImages(cluster, "db:15 db:15 db:15 web:1 web:1");
    cluster.run("kubectl -n shop rollout pause deployment/web");
    cluster.run("kubectl -n shop set image deployment/web web=web:2");
    cluster.run("kubectl -n shop set image statefulset/db db=db:16");
    cluster.run(
        "kubectl -n shop wait statefulset/db --for=jsonpath={.status.observedGeneration}=2");
    cluster.run("kubectl -n shop delete pod db-2 --ignore-not-found");
    String uid = cluster.run("kubectl get -n shop deployment web -o jsonpath={.metadata.uid}");
    cluster.run(
        """
        kubectl patch -n shop secret owned --type merge -p '{"metadata": {"ownerReferences":
          [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "%s"}]}}'
        """
            .formatted(uid));
    String images = "db:15 db:15 db:16 web:1 web:1";
    awaitImages(cluster, images);
    return images;
  }

  private static void awaitImages(Cluster cluster, String images) {
    String get = "kubectl get -n shop pods -o jsonpath={.items[*].spec.containers[0].image}";
    await().atMost(SETTLED_MAX).untilAsserted(() -> assertThat(cluster.run(get)).isEqualTo(images));
  }

  private static void install(Cluster cluster) throws IOException {
    cluster.run("kubectl create -f " + FILES + "definitions.yaml");
    cluster.run("kubectl wait --for=condition=Established crd --all --timeout=120s");
    cluster.run("kubectl create namespace shop");
    cluster.run(UPGRADE + "1.20");
    cluster.run(UPGRADE + "1.30");
    cluster.run("kubectl create -n shop -f " + FILES + "application.yaml");
    own(
        cluster,
        "Cluster",
        "prod",
        "plane/masters deployment/of-the-cluster configmap/of-the-cluster");
    own(cluster, "Plane", "masters", "secret/sealed");
    cluster.run("kubectl wait -n shop --for=create pod/db-0 --timeout=120s");
    cluster.run("kubectl create -n shop -f " + FILES + "limits.yaml");
    cluster.run("kubectl label namespace shop pod-security.kubernetes.io/enforce=baseline");
    cluster.run("kubectl delete -n shop rolebinding former-employee");
  }

  /** Adopts objects, as an operator does. */
  private static void own(Cluster cluster, String kind, String name, String objects)
      throws IOException {
    String uid =
        cluster.run(
            "kubectl get -n shop %s.example.com %s -o jsonpath={.metadata.uid}"
                .formatted(kind, name));
    cluster.run(
        """
        kubectl patch -n shop %s --field-manager operator --type merge -p '{"metadata": {"ownerReferences":
          [{"apiVersion": "example.com/v1", "kind": "%s", "name": "%s", "uid": "%s", "controller": true}]}}'
        """
            .formatted(objects, kind, name, uid));
  }

  private static void compact(Server store) {
    try (Client client = store.client()) {
      long newest = client.kv().put(Requests.put("/last", "").build()).getHeader().getRevision();
      var _ =
          client
              .kv()
              .compact(
                  CompactionRequest.newBuilder().setRevision(newest).setPhysical(true).build());
    }
  }

  /** Follows the page. Returns the summary of the first command. */
  private String undelete(Cluster cluster) throws IOException {
    String apply = command("rowan deleted") + " && " + command("kubectl apply");
    Cluster.Output first = cluster.attempt(apply);
    assertThat(first.status()).as(first.err()).isZero();
    System.out.println(first.err());
    // The page says to repeat a command after a conflict with a controller.
    await()
        .atMost(SETTLED_MAX)
        .untilAsserted(() -> {
          cluster.attempt(apply);
          assertThat(cluster.run("kubectl get -n shop secret sealed -o yaml"))
              .contains("kind: Plane");
        });
    // The LimitRange refuses every update of the claim, as it did before the deletion.
    String replace = commands(first.err()).getLast();
    await()
        .atMost(SETTLED_MAX)
        .untilAsserted(() ->
            assertThat(cluster.attempt(replace).err())
                .contains("objects in the manifests: 1 ", "maximum storage usage"));
    cluster.run(commands(first.err()).getFirst());
    assertThat(cluster.attempt(apply).err())
        .contains("objects in the manifests: 0")
        .doesNotContain("other content");
    return first.err();
  }

  private String command(String program) throws IOException {
    return Files.readAllLines(PAGE).stream()
        .filter(line -> line.startsWith("$ " + program))
        .findFirst()
        .orElseThrow()
        .substring(2)
        .replace("shop.yaml", folder.resolve("shop.yaml").toString());
  }

  /** The commands that Rowan has printed. */
  private static List<String> commands(String notes) {
    return notes.lines().filter(line -> line.matches(" +(rowan|kubectl) .*")).toList();
  }

  private static void compare(
      Map<String, JsonObject> before, Map<String, JsonObject> after, String summary) {
    Map<String, String> differing = new TreeMap<>();
    for (String name : Sets.union(before.keySet(), after.keySet())) {
      if (!GENERATED.matcher(name).matches()) {
        assertThat(before).containsKey(name);
        assertThat(after).containsKey(name);
        MapDifference<String, String> difference =
            Maps.difference(fields(before, name), fields(after, name));
        Set<String> paths = new TreeSet<>(difference.entriesDiffering().keySet());
        paths.addAll(difference.entriesOnlyOnLeft().keySet());
        paths.addAll(difference.entriesOnlyOnRight().keySet());
        if (!paths.isEmpty()) {
          differing.put(name, String.join(" ", paths));
        }
      }
    }
    assertThat(before.keySet())
        .filteredOn(name -> !GENERATED.matcher(name).matches())
        .hasSizeGreaterThan(35);
    assertThat(differing)
        .containsOnly(
            Map.entry("Service shop/front", "spec.clusterIP spec.clusterIPs[0]"),
            Map.entry("PersistentVolumeClaim shop/data", "managers"),
            Map.entry(
                "Deployment shop/front", "metadata.annotations.deployment.kubernetes.io/revision"),
            Map.entry("Secret shop/ci-token-admin", "data.token"),
            // Its controller has made it again, with the LimitRange that is newer than the old pod.
            Map.entry(
                "Pod shop/db-0",
                "metadata.annotations.kubernetes.io/limit-ranger spec.containers[0].resources.limits.cpu spec.containers[0].resources.requests.cpu"));
    differing.remove("PersistentVolumeClaim shop/data");
    // The summary only counts what controllers create.
    differing.remove("Pod shop/db-0");
    assertThat(summary).contains(differing.keySet());
  }

  /** The values of an object by their paths. Each uid is replaced with the name of its object. */
  private static Map<String, String> fields(Map<String, JsonObject> objects, String name) {
    Map<String, String> fields = new TreeMap<>();
    JsonObject object = Objects.requireNonNull(objects.get(name));
    flatten("", object, fields);
    Set<String> managers = new TreeSet<>();
    JsonElement entries = object.getAsJsonObject("metadata").get("managedFields");
    for (JsonElement entry : entries == null ? List.<JsonElement>of() : entries.getAsJsonArray()) {
      if (!entry.getAsJsonObject().has("subresource")) {
        managers.add(entry.getAsJsonObject().get("manager").getAsString());
      }
    }
    managers.removeAll(Set.of("kubectl-replace", "kube-controller-manager"));
    fields.put("managers", managers.toString());
    fields
        .keySet()
        .removeIf(path ->
            NEW.matcher(path).matches()
                || (path.startsWith("status") && !name.startsWith("Widget")));
    Map<String, String> byUid = new HashMap<>();
    objects.forEach(
        (each, json) -> byUid.put(json.getAsJsonObject("metadata").get("uid").toString(), each));
    fields.replaceAll((_, value) -> byUid.getOrDefault(value, value));
    return fields;
  }

  private static void flatten(String path, JsonElement value, Map<String, String> fields) {
    if (value.isJsonObject()) {
      value
          .getAsJsonObject()
          .asMap()
          .forEach(
              (name, inner) -> flatten(path.isEmpty() ? name : path + "." + name, inner, fields));
    } else if (value.isJsonArray()) {
      for (int i = 0; i < value.getAsJsonArray().size(); i++) {
        flatten(path + "[" + i + "]", value.getAsJsonArray().get(i), fields);
      }
    } else {
      fields.put(path, value.toString());
    }
  }
}
