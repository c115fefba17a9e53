package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests replacing kine with Rowan while kube-apiserver and one of its watches keep running. */
@Suite.Clients
final class KineSwapIT {
  private static final String MAPS = "/api/v1/namespaces/kube-system/configmaps";

  private final Path directory = Server.newDirectory("kine");
  private final int port = Ports.free();

  private List<String> command(String program) {
    return List.of(
        program,
        "--endpoint=sqlite://"
            + directory.resolve("state.db")
            + "?_journal=WAL&_busy_timeout=30000",
        "--listen-address=127.0.0.1:" + port,
        "--metrics-bind-address=0");
  }

  @Test
  void kubeApiserverKeepsCompactingAndWatchingAfterKineIsReplaced() throws Exception {
    ServerProcess process =
        ServerProcess.start(
            command(GoBinaries.path(GoProgram.KINE).toString()), directory.resolve("kine.log"));
    try (Server kine = new Server("kine", process, port, directory);
        KubeApiserver apiserver =
            KubeApiserver.start(GoProgram.KUBE_APISERVER, kine, "--etcd-compaction-interval=2s");
        KubernetesApi api = KubernetesApi.connect(apiserver);
        Stream<String> watch = api.watch(MAPS + "?watch=true&labelSelector=swap")) {
      Iterator<String> events = watch.iterator();
      create(api, "before");
      assertThat(events.next()).contains("ADDED", "before");
      awaitCompactions(2);

      process.terminate();
      try (ServerProcess _ = Rowan.command(command("kine")).awaitReady()) {
        awaitCompactions(compactions(port) + 2);
        create(api, "after");
        assertThat(events.next()).contains("ADDED", "after");
        assertThat(api.get(MAPS + "/before").statusCode()).isEqualTo(200);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres", "mysql"})
  void kineServesTheCopiedWritesAndAResumedWatchMissesNothing(String kind) throws Exception {
    String store = Rowan.newFile();
    String table =
        switch (kind) {
          case "postgres" -> PostgresServer.shared().newDatabase() + "?sslmode=disable";
          case "mysql" ->
              MariaDbServer.shared()
                  .newDatabase()
                  .replaceFirst("^\\w+://(.*)@([^/]*)", "mysql://$1@tcp($2)");
          default ->
              "sqlite://" + directory.resolve("state.db") + "?_journal=WAL&_busy_timeout=30000";
        };
    try (Server rowan = Rowan.over(store);
        KubeApiserver apiserver =
            KubeApiserver.start(GoProgram.KUBE_APISERVER, rowan, "--etcd-compaction-interval=2s");
        KubernetesApi api = KubernetesApi.connect(apiserver)) {
      create(api, "before");
      String before = api.get(MAPS + "/before").body();
      String seen = ConfigMapLoad.version(JsonParser.parseString(before).getAsJsonObject());
      rowan.process().terminate();

      assertThat(Embedded.output("copy", store, "kine:" + table)).contains("kine continues above");

      List<String> kine =
          List.of(
              GoBinaries.path(GoProgram.KINE).toString(),
              "--endpoint=" + table,
              "--listen-address=127.0.0.1:" + rowan.port(),
              "--metrics-bind-address=0");
      try (ServerProcess _ = ServerProcess.start(kine, directory.resolve("kine.log"))) {
        create(api, "after");
        assertThat(api.get(MAPS + "/before").body()).isEqualTo(before);
        try (Stream<String> watch =
            api.watch(MAPS + "?watch=true&labelSelector=swap&resourceVersion=" + seen)) {
          // kube-apiserver lists again if its own watch was behind the store's last revision.
          assertThat(watch.iterator().next())
              .satisfiesAnyOf(
                  event -> assertThat(event).contains("ADDED", "after"),
                  event -> assertThat(event).contains("ERROR", "too old resource version"));
        }
        String after =
            ConfigMapLoad.version(
                JsonParser.parseString(api.get(MAPS + "/after").body()).getAsJsonObject());
        assertThat(Long.parseLong(after)).isGreaterThan(Long.parseLong(seen));
        // kine rejects the updates of kube-apiserver 1.38, so this has the form of earlier
        // versions.
        String key = "/registry/configmaps/kube-system/before";
        TxnRequest.Builder update = TxnRequest.newBuilder();
        update
            .addCompareBuilder()
            .setKey(Requests.bytes(key))
            .setTarget(Compare.CompareTarget.MOD)
            .setModRevision(Long.parseLong(seen));
        update.addFailureBuilder().setRequestRange(Requests.get(key));
        try (Client client = Client.connect(rowan.port())) {
          ByteString value = client.kv().range(Requests.get(key).build()).getKvs(0).getValue();
          update
              .addSuccessBuilder()
              .getRequestPutBuilder()
              .setKey(Requests.bytes(key))
              .setValue(value);
          assertThat(client.kv().txn(update.build()).getSucceeded()).isTrue();
        }
        long compactions = compactions(rowan.port());
        await().until(() -> compactions(rowan.port()) > compactions);
      }
    }
  }

  private static void create(KubernetesApi api, String name) {
    String map =
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: " + name + ", labels: {swap: x}}}";
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> api.apply(MAPS + "/" + name + "?fieldManager=test", map).statusCode() < 300);
  }

  private void awaitCompactions(long count) {
    await().atMost(Duration.ofMinutes(1)).until(() -> compactions(port) >= count);
  }

  /**
   * Returns the number of compactions. kube-apiserver updates a marker key before each compaction,
   * so that key's version is the count.
   */
  private static long compactions(int port) {
    try (Client client = Client.connect(port)) {
      return client.kv().range(Requests.get("compact_rev_key").build()).getKvsList().stream()
          .mapToLong(key -> key.getVersion())
          .sum();
    }
  }

  /**
   * Checks that kine fails if it is accidentally started on Rowan's file. Then puts kine's original
   * file back.
   */
  @Test
  void kineFailsOnRowanFileButServesOriginalDataAfterRollback() throws Exception {
    List<String> kine = command(GoBinaries.path(GoProgram.KINE).toString());
    try (ServerProcess process = ServerProcess.start(kine, directory.resolve("first.log"))) {
      await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> createKey("/a/before"));
      process.terminate();
    }
    try (ServerProcess rowan = Rowan.command(command("kine")).awaitReady()) {
      assertThat(createKey("/a/after")).isTrue();
      rowan.terminate();
    }

    try (ServerProcess stray = ServerProcess.start(kine, directory.resolve("stray.log"))) {
      assertThat(stray.awaitExit()).isNotZero();
      assertThat(stray.log()).contains("views may not be indexed");
    }
    try (ServerProcess rowan = Rowan.command(command("kine")).awaitReady()) {
      assertThat(createKey("/a/after")).isFalse();
      rowan.terminate();
    }

    Path aside = Files.createDirectory(directory.resolve("rowan"));
    Files.move(directory.resolve("state.db"), aside.resolve("state.db"));
    Files.move(directory.resolve("state.db.kine"), directory.resolve("state.db"));
    try (ServerProcess _ = ServerProcess.start(kine, directory.resolve("back.log"))) {
      await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> createKey("/a/after"));
      assertThat(createKey("/a/before")).isFalse();
    }
  }

  /**
   * Creates a key, or returns false if it already exists. The transaction has the same form as
   * kube-apiserver's, because kine supports no other forms.
   */
  private boolean createKey(String key) {
    Compare missing =
        Compare.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setTarget(Compare.CompareTarget.MOD)
            .setModRevision(0)
            .build();
    TxnRequest create =
        TxnRequest.newBuilder()
            .addCompare(missing)
            .addSuccess(RequestOp.newBuilder().setRequestPut(Requests.put(key, "v")))
            .build();
    try (Client client = Client.connect(port)) {
      return client.kv().txn(create).getSucceeded();
    }
  }
}
