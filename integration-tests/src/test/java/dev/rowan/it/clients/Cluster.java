package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rowan.harness.CondaPackages;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Helm;
import dev.rowan.it.Launcher;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A kube-apiserver with its controllers, and a shell in which kubectl, helm and rowan are
 * available.
 */
final class Cluster implements AutoCloseable {
  /**
   * The latest Kubernetes version on conda-forge. Building the binaries from source would take five
   * minutes.
   */
  private static final String VERSION = "1.34.3";

  private static final Duration READY_MAX = Duration.ofMinutes(3);

  private final Server store;
  private final Path programs = programs();
  private final KubeApiserver apiserver;
  private @Nullable ServerProcess controllers;

  /** The result of a command. */
  record Output(int status, String out, String err) {}

  /** Starts kube-apiserver without waiting until it is ready. */
  Cluster(Server store, String... flags) throws IOException {
    this.store = store;
    this.apiserver = KubeApiserver.start(GoProgram.KUBE_APISERVER, store, flags);
  }

  /** Returns the directory with the programs of Kubernetes 1.34. */
  static Path programs() {
    return CondaPackages.bin(
        "kubernetes-" + VERSION,
        "--no-deps",
        "kubernetes-server=" + VERSION,
        "kubernetes-client=" + VERSION);
  }

  /** Starts the controllers, and waits until they are running. */
  void start() throws IOException {
    Files.writeString(
        kubeconfig(),
        """
        apiVersion: v1
        kind: Config
        current-context: test
        clusters: [{name: test, cluster: {server: "%s", insecure-skip-tls-verify: true}}]
        users: [{name: test, user: {token: "%s"}}]
        contexts: [{name: test, context: {cluster: test, user: test}}]
        """
            .formatted(apiserver.url(), apiserver.token()));
    await()
        .atMost(READY_MAX)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> attempt("kubectl get --raw /readyz").status == 0);
    controllers =
        ServerProcess.start(
            List.of(
                programs.resolve("kube-controller-manager").toString(),
                "--kubeconfig=" + kubeconfig(),
                "--service-account-private-key-file="
                    + apiserver.directory().resolve("service-account.key"),
                "--leader-elect=false",
                "--kube-api-qps=500",
                "--kube-api-burst=500",
                "--secure-port=0"),
            apiserver.directory().resolve("controllers.log"));
    run(
        "kubectl wait --for=create serviceaccount/default --timeout="
            + READY_MAX.toSeconds()
            + "s");
  }

  private Path kubeconfig() {
    return apiserver.directory().resolve("kubeconfig");
  }

  /** Runs a shell command that must succeed, and returns its standard output. */
  String run(String command) throws IOException {
    Output output = attempt(command);
    assertThat(output.status).as("%s%n%s", command, output.err).isZero();
    return output.out;
  }

  /** Runs a shell command that is allowed to fail. */
  Output attempt(String command) throws IOException {
    Path errors = apiserver.directory().resolve("errors");
    String rowan = "rowan() { '" + Launcher.script() + "' \"$@\"; }; ";
    ProcessBuilder shell = new ProcessBuilder("bash", "-o", "pipefail", "-c", rowan + command);
    Map<String, String> env = shell.environment();
    env.put("PATH", programs + ":" + Helm.program().getParent() + ":" + env.get("PATH"));
    env.put("KUBECONFIG", kubeconfig().toString());
    env.put("KUBECACHEDIR", apiserver.directory().resolve("cache").toString());
    env.put("ETCDCTL_ENDPOINTS", "http://127.0.0.1:" + store.port());
    Process process = shell.redirectError(errors.toFile()).start();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Output(process.onExit().join().exitValue(), out, Files.readString(errors));
  }

  /**
   * Returns all objects in a namespace, and the namespace itself, keyed by "Kind namespace/name".
   */
  Map<String, JsonObject> objects(String namespace) throws IOException {
    String kinds =
        run("kubectl api-resources --namespaced --verbs=list -o name").strip().replace('\n', ',');
    String options = " -o json --show-managed-fields -n " + namespace;
    Map<String, JsonObject> objects = new TreeMap<>();
    JsonObject list =
        JsonParser.parseString(run("kubectl get " + kinds + options)).getAsJsonObject();
    for (JsonElement item : list.getAsJsonArray("items")) {
      JsonObject object = item.getAsJsonObject();
      String name = object.getAsJsonObject("metadata").get("name").getAsString();
      objects.put(object.get("kind").getAsString() + " " + namespace + "/" + name, object);
    }
    objects.put(
        "Namespace " + namespace,
        JsonParser.parseString(run("kubectl get namespace " + namespace + options))
            .getAsJsonObject());
    return objects;
  }

  @Override
  public void close() {
    if (controllers != null) {
      controllers.close();
    }
    apiserver.close();
  }
}
