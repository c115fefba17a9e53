package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Server;
import dev.rowan.net.tls.Authority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the commands in docs/takeover.md against three etcd members and two kube-apiservers under
 * load. The commands start mirroring etcd, point the clients at Rowan, switch over, and roll back.
 * {@code -Drowan.takeover.rate} sets the number of writes per second.
 */
@Suite.Follow
final class KubeadmTakeoverIT {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```shell\n(.*?)^```$");
  private static final Pattern WATCH_CACHE_INITIALIZATIONS =
      Pattern.compile("(?m)^apiserver_watch_cache_initializations_total\\{.*} (\\d+)$");
  private static final String EVENTS = "/api/v1/namespaces/default/events";
  private static final Duration AWAIT_MAX = Duration.ofMinutes(2);
  private static final int APISERVERS = 2;

  /**
   * The prefix of this test's loopback addresses. It is derived from a port number that no other
   * test gets, so concurrent tests use different addresses.
   */
  private final String network = network(Ports.free());

  private final List<ControlPlaneNode> nodes = new ArrayList<>();
  private final List<KubernetesApi> apis = new ArrayList<>();
  private final List<Integer> ports = List.of(Ports.free(), Ports.free());
  private final ConfigMapLoad load = new ConfigMapLoad();
  private Iterator<String> blocks;
  private String variables;

  private static String network(int port) {
    return "127.%d.%d.".formatted(port >> 8, port & 0xff);
  }

  @AfterEach
  void stop() {
    load.close();
    nodes.forEach(ControlPlaneNode::close);
    apis.forEach(KubernetesApi::close);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void clusterMigratesToRowanAndBackWithoutFailedRequests(int instances) throws Exception {
    String database = instances == 1 ? "" : PostgresServer.shared().newDatabase();
    startCluster();
    List<ControlPlaneNode> rowans = nodes.subList(0, instances);
    blocks =
        BLOCK
            .matcher(Files.readString(Path.of("../docs/takeover.md")))
            .results()
            .map(block -> block.group(1))
            .iterator();
    Path archive = Server.newDirectory("archive").toAbsolutePath();
    variables =
        blocks.next()
            + "BACKUP=file://%s BACKUP_KEY=%s\n".formatted(archive, "ab".repeat(32))
            + "DATABASE='%s' ROWAN=%s\n"
                .formatted(database, list(rowans, node -> "https://" + node.ip + ":12379"));
    load.start(Integer.getInteger("rowan.takeover.rate", 200));
    awaitWrites();
    report("on etcd");

    run(rowans, blocks.next());
    rowans.forEach(node -> node.rowan().awaitReady());
    report("follow");
    String move = blocks.next();
    restartApiserver(0, move);
    assertThatThrownBy(
            () -> run(nodes.subList(2, 3), "rowan switch --observe 15s --endpoints $ROWAN"))
        .hasMessageContaining("a client still writes to the source directly");
    restartApiserver(1, move);
    awaitWrites();
    report("move");

    List<Long> lists = lists();
    try (var watch = new ConfigMapWatch(apis.getFirst())) {
      System.out.print(run(nodes.subList(2, 3), blocks.next()));
      report("switch");
      run(nodes, blocks.next());
      assertThat(run(nodes.subList(0, 1), blocks.next())).contains(": ok from ");
      awaitExpiryOfAnEvent();
      watch.check();
      assertThat(lists()).as("lists that kube-apiserver repeated").isEqualTo(lists);
      report("on Rowan");

      rollBack();
      watch.check();
      assertThat(lists()).as("lists that kube-apiserver repeated").isEqualTo(lists);
    }
    String back = blocks.next();
    restartApiserver(0, back);
    restartApiserver(1, back);
    rowans.forEach(node -> assertThat(node.rowan().terminate()).isZero());
    awaitWrites();
    report("move back");
    assertThat(blocks).isExhausted();
    rowans.forEach(node -> assertThat(node.rowan().log()).doesNotContain("\"level\":\"error\""));
  }

  private void startCluster() throws Exception {
    var authority = new Authority();
    for (int number = 1; number <= 3; number++) {
      nodes.add(new ControlPlaneNode(number, network, authority));
    }
    for (ControlPlaneNode node : nodes) {
      node.addEtcd(list(nodes, each -> each.name + "=https://" + each.ip + ":2380"));
      node.reconcile();
    }
    nodes.forEach(node -> node.etcd().awaitReady());
    for (int i = 0; i < APISERVERS; i++) {
      nodes.get(i).addApiserver(KubeApiserver.prepare(nodes.get(i).root), ports.get(i));
      nodes.get(i).reconcile();
      apis.add(connect(i));
      load.add(i, apis.get(i));
    }
  }

  private static String list(List<ControlPlaneNode> of, Function<ControlPlaneNode, String> item) {
    return of.stream().map(item).collect(Collectors.joining(","));
  }

  private KubernetesApi connect(int number) throws Exception {
    ControlPlaneNode node = nodes.get(number);
    return KubernetesApi.connect(
        new KubeApiserver(node.apiserver(), node.root.resolve("kubernetes"), ports.get(number)));
  }

  private String run(List<ControlPlaneNode> on, String commands) throws Exception {
    StringBuilder printed = new StringBuilder();
    for (ControlPlaneNode node : on) {
      printed.append(
          node.run(variables + "NODE=%s IP=%s\n".formatted(node.name, node.ip) + commands));
    }
    return printed.toString();
  }

  private void restartApiserver(int number, String commands) throws Exception {
    KubernetesApi old = load.drain(number);
    run(nodes.subList(number, number + 1), commands);
    old.close();
    apis.set(number, connect(number));
    load.add(number, apis.get(number));
  }

  private void rollBack() throws Exception {
    System.out.print(
        run(nodes.subList(2, 3), blocks.next()).lines().findFirst().orElseThrow() + "\n");
    for (ControlPlaneNode node : nodes.subList(0, 2)) {
      Files.copy(
          nodes.getLast().root.resolve("root/rowan.snapshot"),
          node.root.resolve("root/rowan.snapshot"));
    }
    run(nodes, blocks.next());
    System.out.print(run(nodes.subList(2, 3), blocks.next()));
    awaitWrites();
    report("go back");
  }

  private void awaitWrites() {
    int before = load.versions.size();
    await()
        .atMost(AWAIT_MAX)
        .until(() -> load.versions.size() > before + 1000 || !load.failures.isEmpty());
  }

  private void report(String phase) {
    System.out.println("takeover, " + phase + ": " + load.report());
    assertThat(load.failures).isEmpty();
  }

  /**
   * Returns how many times each kube-apiserver has initialized a watch cache with a list request.
   */
  private List<Long> lists() throws Exception {
    List<Long> counts = new ArrayList<>();
    for (KubernetesApi api : apis) {
      counts.add(
          WATCH_CACHE_INITIALIZATIONS
              .matcher(api.get("/metrics").body())
              .results()
              .mapToLong(count -> Long.parseLong(count.group(1)))
              .sum());
    }
    assertThat(counts).allMatch(count -> count > 0);
    return counts;
  }

  private void awaitExpiryOfAnEvent() throws Exception {
    String event =
        "{\"metadata\": {\"name\": \"moved\"}, \"involvedObject\": {\"namespace\": \"default\"}}";
    assertThat(apis.getFirst().send("POST", EVENTS, "application/json", event).statusCode())
        .isEqualTo(201);
    await()
        .atMost(AWAIT_MAX)
        .until(() -> apis.getLast().get(EVENTS + "/moved").statusCode() == 404);
  }

  /** A single watch on the ConfigMaps that the load generator writes. It is never reopened. */
  private final class ConfigMapWatch implements AutoCloseable {
    private final long from = load.versions.last();
    private final List<Long> versions = Collections.synchronizedList(new ArrayList<>());
    private final Stream<String> lines;

    ConfigMapWatch(KubernetesApi api) throws Exception {
      lines = api.watch(ConfigMapLoad.PATH + "?watch=1&labelSelector=load&resourceVersion=" + from);
      var _ =
          CompletableFuture.runAsync(
              () ->
                  lines
                      .map(line ->
                          JsonParser.parseString(line).getAsJsonObject().getAsJsonObject("object"))
                      .forEach(
                          object -> versions.add(Long.parseLong(ConfigMapLoad.version(object)))),
              task -> Thread.ofVirtual().start(task));
    }

    /**
     * Checks that the watch has received each acknowledged write exactly once, in order, and
     * nothing else.
     */
    void check() {
      long to = load.versions.last();
      await()
          .atMost(AWAIT_MAX)
          .until(() ->
              versions.contains(to)
                  && List.copyOf(versions).stream()
                      .filter(version -> version <= to)
                      .toList()
                      .equals(List.copyOf(load.versions.subSet(from, false, to, true))));
    }

    @Override
    public void close() {
      lines.close();
    }
  }
}
