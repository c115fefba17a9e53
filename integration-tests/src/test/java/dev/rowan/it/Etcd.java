package dev.rowan.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Starts real etcd servers, which the tests use as the reference. */
public final class Etcd {
  /** The {@link Server#name} of a single etcd server. */
  public static final String NAME = "etcd";

  /**
   * The message that etcd logs once it can handle SIGTERM. etcd installs its signal handler only
   * after it has become ready.
   */
  private static final String HANDLES_SIGNALS = "notifying init daemon";

  private Etcd() {}

  /** Starts a server with a new data directory, and waits until it is ready. */
  public static Server start(String... flags) {
    return over(Server.newDirectory("etcd"), Ports.free(), flags);
  }

  /**
   * Starts a server whose data directory may already exist, and waits until it is ready.
   *
   * @param directory the parent of the data directory, {@code data}
   */
  public static Server over(Path directory, int peerPort, String... flags) {
    int port = Ports.free();
    String peerUrl = Members.url(peerPort);
    ServerProcess process =
        launch(directory, "oracle", port, peerPort, "oracle=" + peerUrl, peerUrl, flags);
    return new Server(NAME, process.awaitReady(), port, directory);
  }

  /**
   * Stops a server gracefully, so that it flushes all changes to its store. First waits for etcd to
   * install its signal handler, because an earlier SIGTERM would kill the process.
   */
  public static void stop(Server etcd) {
    ServerProcess process = etcd.process();
    await().until(() -> process.lastLog().contains(HANDLES_SIGNALS));
    process.terminate();
    assertThat(process.lastLog()).contains("received signal; shutting down");
  }

  /** Starts a new cluster, and waits until all members are ready. */
  public static List<Server> quorum(int count, String... flags) {
    return Members.start(
        count, (name, peerPort, cluster) -> member(name, peerPort, cluster, flags).awaitReady());
  }

  /**
   * Starts a cluster member. Returns immediately, because the member may not become ready until
   * other members have started.
   */
  public static Server member(String name, int peerPort, String cluster, String... flags) {
    return member(name, Ports.free(), peerPort, cluster, Members.url(peerPort), flags);
  }

  /**
   * Starts a cluster member with a new directory, without waiting until it is ready.
   *
   * @param port the client port
   * @param listen the peer port
   * @param cluster all members, as in --initial-cluster
   * @param peerUrl this member's URL in {@code cluster}
   */
  public static Server member(
      String name, int port, int listen, String cluster, String peerUrl, String... flags) {
    Path directory = Server.newDirectory("etcd-member");
    return new Server(
        "etcd-member",
        launch(directory, name, port, listen, cluster, peerUrl, flags),
        port,
        directory);
  }

  private static ServerProcess launch(
      Path directory,
      String name,
      int port,
      int listen,
      String cluster,
      String peerUrl,
      String... flags) {
    List<String> command =
        new ArrayList<>(
            List.of(
                GoBinaries.path(GoProgram.ETCD).toString(),
                "--name=" + name,
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + Members.url(port),
                "--advertise-client-urls=" + Members.url(port),
                "--listen-peer-urls=" + Members.url(listen),
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=" + cluster,
                "--log-outputs=stderr",
                // Skipping fsync is safe because no test simulates a power failure. It also reduces
                // the load on the shared disk.
                "--unsafe-no-fsync"));
    command.addAll(Arrays.asList(flags));
    return ServerProcess.start(command, directory.resolve("log"));
  }
}
