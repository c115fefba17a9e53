package dev.rowan.it;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Starts the packaged Rowan as a user does: through its launcher, in a separate JVM. A test that
 * doesn't need signals, the log or JVM flags should use {@link Embedded}, which is much cheaper.
 */
public final class Rowan {
  /**
   * JVM flags that enable the optimising compiler, which the module's pom disables by default.
   * Tests that look for races need this compiler, because it reorders memory accesses.
   */
  public static final List<String> OPTIMISED = List.of("-XX:TieredStopAtLevel=4");

  private Rowan() {}

  /** Starts a server on a new SQLite file, and waits until it is ready. */
  public static Server overSqlite(String... flags) {
    Path directory = Server.newDirectory("rowan-sqlite");
    return start("rowan-sqlite", directory, "sqlite://" + directory.resolve("rowan.db"), flags);
  }

  /**
   * Starts a server with the given heap size in MiB on a new SQLite file, and waits until it is
   * ready.
   */
  public static Server withHeap(int megabytes, String... flags) {
    Path directory = Server.newDirectory("rowan-heap");
    return withJvmOptions(
        heap(megabytes), directory, "sqlite://" + directory.resolve("rowan.db"), flags);
  }

  /** Starts a server with the given heap size in MiB on a database, and waits until it is ready. */
  public static Server overWithHeap(String endpoint, int megabytes, String... flags) {
    return withJvmOptions(heap(megabytes), endpoint, flags);
  }

  private static Server withJvmOptions(
      List<String> jvm, Path directory, String endpoint, String... flags) {
    int port = Ports.free();
    ServerProcess process = launch(jvm, directory, port, endpoint, flags);
    return new Server("rowan-jvm", process.awaitReady(), port, directory);
  }

  private static List<String> heap(int megabytes) {
    return List.of("-Xmx" + megabytes + "m", "-XX:+ExitOnOutOfMemoryError");
  }

  /** Starts a server with 128 MiB of memory on a new SQLite file, and waits until it is ready. */
  public static Server onSmallMachine(String... flags) {
    return startingWithMemory(128, newFile(), flags).awaitReady();
  }

  /**
   * Starts a server with the profile and heap that the launcher chooses for a container with this
   * many MiB. Returns immediately.
   */
  public static Server startingWithMemory(int mib, String endpoint, String... flags) {
    Path directory = Server.newDirectory("rowan-sized");
    int port = Ports.free();
    List<String> command =
        new ArrayList<>(List.of("env", "ROWAN_PROFILE=" + (mib <= 256 ? "small" : "default")));
    command.addAll(
        Launcher.command(heap(heapMib(mib)), arguments(directory, port, endpoint, flags)));
    return new Server(
        "rowan-sized", ServerProcess.start(command, directory.resolve("log")), port, directory);
  }

  /** Returns the heap that the launcher gives a single server. */
  public static int heapMib(int containerMib) {
    return Math.min(containerMib / 2, containerMib - 92);
  }

  /** Starts a server on a new PostgreSQL database, and waits until it is ready. */
  public static Server overPostgres(String... flags) {
    return over(PostgresServer.shared().newDatabase(), flags);
  }

  /** Starts a server on a new MariaDB database, and waits until it is ready. */
  public static Server overMariaDb(String... flags) {
    return over(MariaDbServer.shared().newDatabase(), flags);
  }

  /** Starts a server on a database that may already contain data, and waits until it is ready. */
  public static Server over(String endpoint, String... flags) {
    return start("rowan-shared", Server.newDirectory("rowan-shared"), endpoint, flags);
  }

  /**
   * Starts a server on a database, and waits until it is ready. The server gets its own working
   * directory, so that it doesn't warn about files left behind by other tests. Requires GNU env.
   */
  public static Server inOwnDirectory(String endpoint, String... flags) {
    Path directory = Server.newDirectory("rowan-shared");
    int port = Ports.free();
    List<String> command = new ArrayList<>(List.of("env", "--chdir=" + directory));
    command.addAll(Launcher.command(List.of(), arguments(directory, port, endpoint, flags)));
    ServerProcess process = ServerProcess.start(command, directory.resolve("log"));
    return new Server("rowan-shared", process.awaitReady(), port, directory);
  }

  /** Starts an {@link #OPTIMISED} server on a database, and waits until it is ready. */
  public static Server optimised(String endpoint, String... flags) {
    return withJvmOptions(OPTIMISED, endpoint, flags);
  }

  /** Starts a server with additional JVM options on a database, and waits until it is ready. */
  public static Server withJvmOptions(List<String> jvm, String endpoint, String... flags) {
    return withJvmOptions(jvm, Server.newDirectory("rowan-jvm"), endpoint, flags);
  }

  /** Returns the endpoint of a new SQLite file. */
  public static String newFile() {
    return "sqlite://" + Server.newDirectory("rowan-file").resolve("rowan.db");
  }

  /** Starts a server on another server's port and database, and waits until it is ready. */
  public static Server onSamePort(Server other, String endpoint, String... flags) {
    Path directory = Server.newDirectory("rowan-beside");
    ServerProcess process = launch(directory, other.port(), endpoint, flags);
    return new Server("rowan-beside", process.awaitReady(), other.port(), directory);
  }

  /** Starts a server and returns immediately. The database may be unavailable. */
  public static Server starting(String endpoint, String... flags) {
    Path directory = Server.newDirectory("rowan-starting");
    int port = Ports.free();
    return new Server("rowan-starting", launch(directory, port, endpoint, flags), port, directory);
  }

  /** Starts a server that is expected to exit by itself. Returns immediately. */
  public static ServerProcess launch(String endpoint, String... flags) {
    return launch(Server.newDirectory("rowan"), Ports.free(), endpoint, flags);
  }

  /** Starts a subcommand, such as {@code rowan copy}, without waiting for it to finish. */
  public static ServerProcess command(List<String> arguments) {
    return ServerProcess.start(
        Launcher.command(List.of(), arguments), Server.newDirectory("command").resolve("log"));
  }

  /**
   * Starts a new quorum, and waits until all members are ready. Each member has its own directory.
   */
  public static List<Server> quorum(int count, String... flags) {
    return Members.start(
        count, (name, peerPort, cluster) -> member(name, peerPort, cluster, flags).awaitReady());
  }

  /** Like {@link #quorum}, with the given heap size in MiB for each member. */
  public static List<Server> quorumWithHeap(int count, int megabytes, String... flags) {
    return Members.start(
        count,
        (name, peerPort, cluster) ->
            member(heap(megabytes), name, Ports.free(), peerPort, cluster, flags).awaitReady());
  }

  /**
   * Starts a quorum member. Returns immediately, because the member may not become ready until
   * other members have started.
   */
  public static Server member(String name, int peerPort, String cluster, String... flags) {
    return member(List.of(), name, Ports.free(), peerPort, cluster, flags);
  }

  /**
   * Starts a quorum member with a new directory, without waiting until it is ready.
   *
   * @param jvm JVM flags
   * @param port the client port
   * @param listen the peer port
   * @param cluster all members, as in --initial-cluster
   */
  public static Server member(
      List<String> jvm, String name, int port, int listen, String cluster, String... flags) {
    List<String> own = new ArrayList<>(Members.flags(name, listen, cluster));
    own.addAll(Arrays.asList(flags));
    Path directory = Server.newDirectory("rowan-member");
    String endpoint = "sqlite://" + directory.resolve("data").resolve("rowan.db");
    ServerProcess process = launch(jvm, directory, port, endpoint, own.toArray(String[]::new));
    return new Server("rowan-member", process, port, directory);
  }

  /**
   * Starts a quorum member whose data is in the given directory, without waiting until it is ready.
   */
  public static Server member(Path directory, int port, String... flags) {
    String endpoint = "sqlite://" + directory.resolve("data").resolve("rowan.db");
    return new Server("rowan-member", launch(directory, port, endpoint, flags), port, directory);
  }

  private static Server start(String name, Path directory, String endpoint, String... flags) {
    int port = Ports.free();
    ServerProcess process = launch(directory, port, endpoint, flags);
    return new Server(name, process.awaitReady(), port, directory);
  }

  private static ServerProcess launch(Path directory, int port, String endpoint, String... flags) {
    return launch(List.of(), directory, port, endpoint, flags);
  }

  private static ServerProcess launch(
      List<String> jvm, Path directory, int port, String endpoint, String... flags) {
    List<String> arguments = arguments(directory, port, endpoint, flags);
    return ServerProcess.start(Launcher.command(jvm, arguments), directory.resolve("log"));
  }

  /**
   * Returns a server's flags. Unless it uses SQLite, they include a {@code --state-dir} of its own,
   * so that it shares no local files with the servers of other tests.
   */
  static List<String> arguments(Path directory, int port, String endpoint, String... flags) {
    List<String> arguments = arguments(port, endpoint, flags);
    if (!endpoint.startsWith("sqlite")) {
      arguments.addFirst("--state-dir=" + directory);
    }
    return arguments;
  }

  /** Returns the flags for a server that uses the given port and database. */
  static List<String> arguments(int port, String endpoint, String... flags) {
    String url = Members.url(port);
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--endpoint=" + endpoint,
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url));
    arguments.addAll(Arrays.asList(flags));
    return arguments;
  }
}
