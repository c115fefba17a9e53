package dev.rowan.it;

import dev.rowan.harness.DebianPackages;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A PgBouncer process in front of a local PostgreSQL server, in transaction mode by default. It
 * assigns server connections round-robin, so that no client keeps the same connection for long. Not
 * thread-safe.
 */
public final class PgBouncer implements AutoCloseable {
  private static final String READY = "process up";

  private final ServerProcess process;
  private final int port;

  private PgBouncer(ServerProcess process, int port) {
    this.process = process;
    this.port = port;
  }

  /**
   * Starts PgBouncer in front of the endpoint's server, and waits until it is ready. Aborts the
   * calling test if PgBouncer is unavailable.
   *
   * @param poolSize the maximum number of server connections per database
   */
  public static PgBouncer inFrontOf(String endpoint, int poolSize) {
    return start(endpoint, poolSize, "transaction");
  }

  /**
   * Like {@link #inFrontOf}, but in session mode, in which each client keeps its server connection.
   */
  public static PgBouncer inSessionMode(String endpoint, int poolSize) {
    return start(endpoint, poolSize, "session");
  }

  private static PgBouncer start(String endpoint, int poolSize, String mode) {
    List<String> program = DebianPackages.program("pgbouncer", "/usr/sbin/pgbouncer");
    int port = Ports.free();
    Path directory = Server.newDirectory("pgbouncer");
    try {
      Path users = Files.writeString(directory.resolve("users"), "\"postgres\" \"\"\n");
      String settings =
          """
          [databases]
          * = host=127.0.0.1 port=%d
          [pgbouncer]
          listen_addr = 127.0.0.1
          listen_port = %d
          unix_socket_dir =
          auth_type = trust
          auth_file = %s
          pool_mode = %s
          default_pool_size = %d
          server_round_robin = 1
          """
              .formatted(portOf(endpoint), port, users, mode, poolSize);
      List<String> command = new ArrayList<>();
      if (System.getProperty("user.name").equals("root")) {
        // Like PostgreSQL, PgBouncer refuses to run as root.
        command.addAll(List.of("unshare", "--user"));
      }
      command.addAll(program);
      command.add(Files.writeString(directory.resolve("settings"), settings).toString());
      ServerProcess process = ServerProcess.start(command, directory.resolve("log"), READY);
      return new PgBouncer(process.awaitReady(), port);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int portOf(String endpoint) {
    return Integer.parseInt(endpoint.replaceAll(".*:(\\d+)/.*", "$1"));
  }

  /** Returns the endpoint that reaches the same database through PgBouncer. */
  public String endpoint(String direct) {
    return direct.replaceAll(":\\d+/", ":" + port + "/");
  }

  /** Kills PgBouncer, which closes all connections. */
  public void kill() {
    process.killTree();
  }

  /** Restarts PgBouncer on the same port, and waits until it is ready. */
  public void startAgain() {
    process.startAgain();
  }

  /** Returns PgBouncer's log. */
  public String log() {
    return process.log();
  }

  @Override
  public void close() {
    process.killTree();
  }
}
