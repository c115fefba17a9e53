package dev.rowan.it.clients;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Members;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A kube-apiserver process that runs without any other Kubernetes component. Closing it kills the
 * process.
 *
 * @param directory the directory that contains its certificate and the files written by {@code
 *     kubecheck -phase prepare}
 */
public record KubeApiserver(ServerProcess process, Path directory, int port)
    implements AutoCloseable {
  /** How long kube-apiserver retains events. */
  static final String EVENT_TTL = "10s";

  /**
   * Starts a kube-apiserver that uses the given server as its only store, without waiting until it
   * is ready.
   */
  public static KubeApiserver start(Server store) throws IOException {
    return start(GoProgram.KUBE_APISERVER, store);
  }

  /** Starts a kube-apiserver of the given version. */
  static KubeApiserver start(GoProgram version, Server store, String... flags) throws IOException {
    return start(GoBinaries.path(version), store, flags);
  }

  static KubeApiserver start(Path program, Server store, String... flags) throws IOException {
    return start(program, Members.url(store.port()), store.directory(), flags);
  }

  static KubeApiserver start(Path program, String store, Path parent, String... flags)
      throws IOException {
    Path directory = prepare(parent);
    int port = Ports.free();
    List<String> command = new ArrayList<>(command(program, store, directory, port));
    command.addAll(List.of(flags));
    ServerProcess process = ServerProcess.start(command, directory.resolve("log"));
    return new KubeApiserver(process, directory, port);
  }

  /** Creates and prepares a directory for a kube-apiserver inside the given parent directory. */
  static Path prepare(Path parent) throws IOException {
    Path directory = Files.createDirectory(parent.resolve("kubernetes"));
    Program prepared = kubecheck(directory, "prepare");
    if (prepared.status() != 0) {
      throw new IOException(prepared.output());
    }
    return directory;
  }

  /**
   * Returns the kube-apiserver command line, with the flags that are documented in kubecheck's
   * source.
   */
  static List<String> command(Path program, String store, Path directory, int port) {
    String key = directory.resolve("service-account.key").toString();
    return List.of(
        program.toString(),
        "--etcd-servers=" + store,
        "--bind-address=127.0.0.1",
        "--secure-port=" + port,
        "--advertise-address=192.0.2.1",
        "--cert-dir=" + directory,
        "--token-auth-file=" + directory.resolve("tokens.csv"),
        "--service-account-issuer=https://kubernetes.default.svc",
        "--service-account-key-file=" + key,
        "--service-account-signing-key-file=" + key,
        "--service-cluster-ip-range=10.0.0.0/24",
        "--authorization-mode=RBAC",
        "--disable-admission-plugins=ServiceAccount",
        "--event-ttl=" + EVENT_TTL,
        "--watch-cache-sizes=secrets#0",
        "--delete-collection-workers=8");
  }

  /** Returns the API server's URL. Its certificate is {@code apiserver.crt} in its directory. */
  public String url() {
    return "https://127.0.0.1:" + port;
  }

  /** Returns an administrator's bearer token. */
  public String token() throws IOException {
    String line = Files.readString(directory.resolve("tokens.csv"));
    return line.substring(0, line.indexOf(','));
  }

  /** Runs one phase of kubecheck against this API server. */
  Program check(String phase, String... more) {
    List<String> arguments = new ArrayList<>(List.of("-server", url()));
    arguments.addAll(List.of(more));
    return kubecheck(directory, phase, arguments.toArray(String[]::new));
  }

  private static Program kubecheck(Path directory, String phase, String... more) {
    List<String> arguments =
        new ArrayList<>(List.of("-dir", directory.toString(), "-phase", phase));
    arguments.addAll(List.of(more));
    return Program.run(GoProgram.KUBECHECK, "", arguments);
  }

  @Override
  public void close() {
    process.close();
  }
}
