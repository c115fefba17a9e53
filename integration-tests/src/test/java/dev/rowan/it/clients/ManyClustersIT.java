package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Stopwatch;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.net.tls.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests three kube-apiservers that share a store on PostgreSQL, each with its own certificate and
 * user. One is rolled back, one is moved in from kine, and the third keeps writing.
 *
 * <p>{@code -Drowan.rollback.writes=12000} goes back by that many of the third cluster's writes, or
 * ten minutes.
 */
@Suite.Clients
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class ManyClustersIT {
  private static final int ROLLBACK_WRITES = Integer.getInteger("rowan.rollback.writes", 300);
  private static final String MAPS = ConfigMapLoad.PATH;
  private static final int OBJECTS = 300;

  private final Authority authority = new Authority();
  private final Path files = Server.newDirectory("clusters");
  private final Path ca = authority.writeRoot(files);
  private final String url = "https://127.0.0.1:" + Ports.free();

  @Test
  void oneClusterIsRolledBackAndOneMovesInWhileAThirdKeepsWriting() throws Exception {
    List<Path> pair = Authority.write(files, "server", authority.server());
    try (Server store =
        Rowan.overPostgres(
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url,
            "--cert-file=" + pair.get(0),
            "--key-file=" + pair.get(1),
            "--client-cert-auth",
            "--trusted-ca-file=" + ca,
            "--history-retention=1h",
            "--auto-compaction-retention=5s",
            "--watch-progress-notify-interval=1s",
            "--quota-policy=fair")) {
      addUsers();
      try (KubeApiserver third = start(store, "c");
          KubernetesApi api = KubernetesApi.connect(third)) {
        long lists = KubernetesFailoverIT.lists(api);
        ConfigMapLoad load = new ConfigMapLoad();
        try (load) {
          load.add(0, api);
          load.start(20);
          rollBack(store, load);
          moveInFromKine(store);
        }
        long relists = KubernetesFailoverIT.lists(api) - lists;
        System.out.printf("the third cluster: %s, %d relists%n", load.report(), relists);
        assertThat(load.failures).isEmpty();
        assertThat(relists).isZero();
      }
    }
  }

  private void rollBack(Server store, ConfigMapLoad third) throws Exception {
    Map<String, JsonObject> originals;
    long at;
    try (KubeApiserver apiserver = start(store, "a");
        KubernetesApi api = KubernetesApi.connect(apiserver)) {
      originals = fill(api);
      at =
          Long.parseLong(
              ConfigMapLoad.version(
                  JsonParser.parseString(api.get(MAPS).body()).getAsJsonObject()));
      for (int i = 0; i < OBJECTS; i += 3) {
        assertThat(api.send("DELETE", MAPS + "/m" + i, "application/json", "{}").statusCode())
            .isEqualTo(200);
        apply(api, "m" + (i + 1), "changed");
        apply(api, "intruder" + i, "new");
      }
      await()
          .atMost(Duration.ofMinutes(20))
          .until(() -> third.versions.tailSet(at).size() >= ROLLBACK_WRITES);

      Exec refused = Embedded.command(as("a", "sync", "/a/", "--at=" + at, "--write"));
      assertThat(refused.output()).contains("Stop this cluster's control plane");
    }
    sync(store, "a", originals, "--at=" + at);
  }

  private void moveInFromKine(Server store) throws Exception {
    Path directory = Server.newDirectory("kine");
    String database = "sqlite://" + files.resolve("state.db") + "?_journal=WAL&_busy_timeout=30000";
    int port = Ports.free();
    List<String> command =
        List.of(
            GoBinaries.path(GoProgram.KINE).toString(),
            "--endpoint=" + database,
            "--listen-address=127.0.0.1:" + port,
            "--metrics-bind-address=0");
    Map<String, JsonObject> originals;
    try (Server kine =
            new Server(
                "kine", ServerProcess.start(command, directory.resolve("log")), port, directory);
        KubeApiserver apiserver = KubeApiserver.start(kine);
        KubernetesApi api = KubernetesApi.connect(apiserver)) {
      originals = fill(api);
    }
    sync(store, "b", originals, "--from=kine:" + database, "--from-prefix=/registry/");
  }

  /** Syncs a stopped cluster as its own user, starts it, and compares its objects. */
  private void sync(
      Server store, String cluster, Map<String, JsonObject> originals, String... source)
      throws Exception {
    List<String> command =
        as(cluster, "sync", "/" + cluster + "/", "--write", "--undo-dir=" + files);
    command.addAll(List.of(source));
    Stopwatch took = Stopwatch.createStarted();
    String printed = Embedded.output(command.toArray(String[]::new));
    System.out.printf("%sThat took %s.%n", printed, took);

    try (KubeApiserver apiserver = start(store, cluster);
        KubernetesApi api = KubernetesApi.connect(apiserver)) {
      assertThat(objects(api)).hasSize(OBJECTS).isEqualTo(originals);
      System.out.printf("/%s/: %d of %<d objects equal their originals%n", cluster, OBJECTS);
      apply(api, "m0", "still writable");
    }
  }

  private static Map<String, JsonObject> fill(KubernetesApi api) throws Exception {
    await().until(() -> api.get("/api/v1/namespaces/default").statusCode() == 200);
    for (int i = 0; i < OBJECTS; i++) {
      apply(api, "m" + i, "original");
    }
    return objects(api);
  }

  private static void apply(KubernetesApi api, String name, String value) throws Exception {
    String map =
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {a: %s}}"
            .formatted(name, value);
    assertThat(api.apply(MAPS + "/" + name + "?fieldManager=test", map).statusCode())
        .isBetween(200, 201);
  }

  /** Returns the ConfigMaps by name, with everything but their resource versions. */
  private static Map<String, JsonObject> objects(KubernetesApi api) throws Exception {
    Map<String, JsonObject> objects = new HashMap<>();
    for (JsonElement item :
        JsonParser.parseString(api.get(MAPS).body()).getAsJsonObject().getAsJsonArray("items")) {
      JsonObject metadata = item.getAsJsonObject().getAsJsonObject("metadata");
      metadata.remove("resourceVersion");
      objects.put(metadata.get("name").getAsString(), item.getAsJsonObject());
    }
    return objects;
  }

  private void addUsers() {
    for (String user : List.of("root", "a", "b", "c")) {
      var _ = Authority.write(files, user, authority.client(user));
      etcdctl("user", "add", user, "--no-password");
      etcdctl("role", "add", user);
      etcdctl("role", "grant-permission", user, "--prefix", "readwrite", "/" + user + "/");
      etcdctl("user", "grant-role", user, user);
    }
    etcdctl("auth", "enable");
  }

  private void etcdctl(String... arguments) {
    Program ended = Program.run(GoProgram.ETCDCTL, "", as("root", arguments));
    assertThat(ended.status()).as(ended.output()).isZero();
  }

  private List<String> as(String user, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(
        List.of(
            "--endpoints=" + url,
            "--cacert=" + ca,
            "--cert=" + files.resolve(user + ".pem"),
            "--key=" + files.resolve(user + ".key")));
    return all;
  }

  private KubeApiserver start(Server store, String cluster) throws IOException {
    return KubeApiserver.start(
        GoBinaries.path(GoProgram.KUBE_APISERVER),
        url,
        Files.createTempDirectory(store.directory(), cluster),
        "--etcd-prefix=/" + cluster,
        "--etcd-compaction-interval=0",
        "--etcd-cafile=" + ca,
        "--etcd-certfile=" + files.resolve(cluster + ".pem"),
        "--etcd-keyfile=" + files.resolve(cluster + ".key"));
  }
}
