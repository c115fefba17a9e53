package dev.rowan.it.chart;

import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.Launcher;
import dev.rowan.it.Server;
import dev.rowan.net.tls.Authority;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Runs the pods of a Deployment or StatefulSet as local processes. Each process runs the packaged
 * server with the flags, variables and volumes that Helm rendered. Only addresses and directories
 * are replaced with local ones. For a Deployment, only the first pod is started, and it uses a
 * SQLite file.
 */
final class Pods implements AutoCloseable {
  private static final Duration START_MAX = Duration.ofSeconds(90);
  private static final Duration POLL = Duration.ofMillis(50);
  private static final String CONTAINER_ADDRESS = "0.0.0.0";
  private static final Pattern VARIABLE = Pattern.compile("\\$\\(([A-Z_]+)\\)");

  private final Map<String, String> secret;
  private Rendered workload;
  private Container container;
  private final List<Pod> pods;
  private final List<Server> servers = new ArrayList<>();

  /** A pod's local ports and the directory that contains its volumes. */
  private record Pod(String name, int client, int peer, int metrics, Path directory) {
    /** Returns the local address that corresponds to a container port in the chart. */
    String localAddress(String port) {
      return "127.0.0.1:"
          + switch (port) {
            case "2379" -> client;
            case "2380" -> peer;
            case "2381" -> metrics;
            default -> throw new IllegalArgumentException(port);
          };
    }
  }

  private Pods(Rendered workload, Map<String, String> secret) {
    this.secret = secret;
    this.workload = workload;
    this.container = new Container(workload);
    int count = workload.kind().equals("StatefulSet") ? replicas(workload) : 1;
    pods =
        IntStream.range(0, count)
            .mapToObj(i ->
                new Pod(
                    workload.name() + "-" + i,
                    Ports.free(),
                    Ports.free(),
                    Ports.free(),
                    Server.newDirectory("chart")))
            .toList();
  }

  private static int replicas(Rendered workload) {
    return Integer.parseInt(workload.text("spec", "replicas"));
  }

  /** Starts the pods, and waits until all of them are ready. */
  static Pods start(Rendered workload) throws IOException {
    return start(workload, secret());
  }

  /** Starts pods whose Secrets all contain the given files. */
  static Pods start(Rendered workload, Map<String, String> secret) throws IOException {
    Pods started = new Pods(workload, secret);
    try {
      for (Pod pod : started.pods) {
        started.servers.add(started.launch(pod));
      }
      started.awaitReady();
    } catch (IOException | RuntimeException | Error e) {
      started.close();
      throw e;
    }
    return started;
  }

  /**
   * Waits until the readiness probes succeed. Watching the log wouldn't work, because the chart's
   * log level may hide the ready message.
   */
  void awaitReady() {
    await().atMost(START_MAX).pollInterval(POLL).until(this::ready);
  }

  /**
   * Applies a changed workload. If all pods are running, performs a rolling restart. Otherwise,
   * restarts all pods together.
   */
  void update(Rendered changed) throws IOException {
    workload = changed;
    container = new Container(changed);
    boolean rolling = servers.stream().allMatch(server -> server.process().isAlive());
    for (int i = pods.size() - 1; i >= 0; i--) {
      restart(i);
      if (rolling) {
        awaitReady();
      }
    }
    awaitReady();
  }

  /**
   * Stops a pod if it is running, and starts it again with the same volume, without waiting until
   * it is ready.
   */
  void restart(int ordinal) throws IOException {
    servers.get(ordinal).process().terminate();
    servers.set(ordinal, launch(pods.get(ordinal)));
  }

  List<Server> servers() {
    return servers;
  }

  /** Returns the directory that backs the data volume of a StatefulSet pod. */
  Path volume(int ordinal) {
    return pods.get(ordinal).directory().resolve("data");
  }

  /** Replaces the pods' host names and ports in a string with local addresses. */
  String withLocalHosts(String text) {
    String localized = text;
    for (String port : List.of("2379", "2380", "2381")) {
      for (Pod each : pods) {
        localized = localized.replace(host(each) + ":" + port, each.localAddress(port));
      }
    }
    return localized;
  }

  private Server launch(Pod pod) throws IOException {
    Map<String, Path> mounts = container.mounts(pod.directory(), secret);
    Map<String, String> variables =
        container.variables(
            Map.of("metadata.name", pod.name(), "status.podIP", "127.0.0.1"),
            "sqlite://" + pod.directory().resolve("rowan.db"));
    List<String> command = new ArrayList<>(List.of("env"));
    variables.forEach((name, value) -> command.add(name + "=" + value));
    command.add(Launcher.script().toString());
    container.flags().stream()
        .map(flag -> localized(expanded(flag, variables), pod, mounts))
        .forEach(command::add);
    ServerProcess process = ServerProcess.start(command, pod.directory().resolve("log"));
    return new Server("chart", process, pod.client(), pod.directory());
  }

  /** Expands variable references in an argument, as Kubernetes does. */
  private static String expanded(String flag, Map<String, String> variables) {
    return VARIABLE
        .matcher(flag)
        .replaceAll(found ->
            Matcher.quoteReplacement(
                Objects.requireNonNull(variables.get(found.group(1)), found.group())));
  }

  private String localized(String flag, Pod self, Map<String, Path> mounts) {
    String localized = flag;
    for (String port : List.of("2379", "2380", "2381")) {
      localized =
          localized
              .replace(CONTAINER_ADDRESS + ":" + port, self.localAddress(port))
              .replace("127.0.0.1:" + port, self.localAddress(port));
    }
    localized = withLocalHosts(localized);
    for (Map.Entry<String, Path> mount : mounts.entrySet()) {
      localized = localized.replace("=" + mount.getKey() + "/", "=" + mount.getValue() + "/");
    }
    return localized.replaceFirst("(?<=^--peer-cert-allowed-hostname=).*", "localhost");
  }

  private String host(Pod pod) {
    String service = workload.find("spec", "serviceName").map(Object::toString).orElse("none");
    return "%s.%s.%s.svc.cluster.local".formatted(pod.name(), service, Chart.NAMESPACE);
  }

  /** Returns the files of a TLS Secret that all pods use for both their client and peer ports. */
  private static Map<String, String> secret() {
    Authority authority = new Authority();
    X509Bundle server = authority.server();
    return Map.of(
        "tls.crt",
        server.getCertificatePathPEM(),
        "tls.key",
        server.getPrivateKeyPEM(),
        "root-password",
        "secret",
        "ca.crt",
        authority.root().getCertificatePEM());
  }

  private boolean ready() throws InterruptedException {
    for (Server server : servers) {
      if (!server.process().isAlive()) {
        throw new IllegalStateException("ended:\n" + server.process().log());
      }
    }
    try {
      return probeStatuses("readinessProbe").stream().allMatch(status -> status == 200);
    } catch (IOException e) {
      return false;
    }
  }

  /** Sends a probe to each pod and returns the HTTP status codes. */
  List<Integer> probeStatuses(String probe) throws IOException, InterruptedException {
    List<Integer> statuses = new ArrayList<>();
    String path = container.probe(probe, "path");
    String number = container.port(container.probe(probe, "port"));
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (Pod pod : pods) {
        URI url = URI.create("http://" + pod.localAddress(number) + path);
        statuses.add(
            http.send(HttpRequest.newBuilder(url).build(), BodyHandlers.discarding()).statusCode());
      }
    }
    return statuses;
  }

  @Override
  public void close() {
    servers.forEach(Server::close);
  }
}
