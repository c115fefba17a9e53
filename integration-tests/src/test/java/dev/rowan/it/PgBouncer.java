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
 * A PgBouncer in transaction mode before a PostgreSQL on this machine, which hands out the server's
 * connections in turn, so that no client has the same one for long. Not thread-safe.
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
   * Starts one before the server of an endpoint; returns when it serves. Where no PgBouncer can be
   * had, the calling test is skipped.
   *
   * @param poolSize connections that it has to the server for each database at most
   */
  public static PgBouncer before(String endpoint, int poolSize) {
    List<String> program = DebianPackages.program("pgbouncer", "/usr/sbin/pgbouncer");
    int port = Ports.free();
    Path folder = Server.newFolder("pgbouncer");
    try {
      Path users = Files.writeString(folder.resolve("users"), "\"postgres\" \"\"\n");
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
          pool_mode = transaction
          default_pool_size = %d
          server_round_robin = 1
          """
              .formatted(portOf(endpoint), port, users, poolSize);
      List<String> command = new ArrayList<>();
      if (System.getProperty("user.name").equals("root")) {
        // It rejects to run as root, as PostgreSQL does.
        command.addAll(List.of("unshare", "--user"));
      }
      command.addAll(program);
      command.add(Files.writeString(folder.resolve("settings"), settings).toString());
      ServerProcess process = ServerProcess.start(command, folder.resolve("log"), READY);
      return new PgBouncer(process.awaitReady(), port);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int portOf(String endpoint) {
    return Integer.parseInt(endpoint.replaceAll(".*:(\\d+)/.*", "$1"));
  }

  /** The endpoint of the same database through it. */
  public String endpoint(String direct) {
    return direct.replaceAll(":\\d+/", ":" + port + "/");
  }

  /** Kills it, and every connection with it. */
  public void kill() {
    process.killTree();
  }

  /** Starts it again on the same port; returns when it serves. */
  public void startAgain() {
    process.startAgain();
  }

  /** All that it has logged. */
  public String log() {
    return process.log();
  }

  @Override
  public void close() {
    process.killTree();
  }
}
