package dev.rowan.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A Patroni from PyPI, which manages a PostgreSQL server from conda-forge. */
public final class Patroni implements AutoCloseable {
  private static final String VERSION = "5.0.0";

  private final Path directory = Directories.temporary();
  private @Nullable ServerProcess process;

  /** Returns the directory for certificates, which becomes the property of Patroni's user. */
  public Path directory() {
    return directory;
  }

  /**
   * Starts Patroni, and waits until it is the leader.
   *
   * @param store the section of the configuration that names the store
   */
  public ServerProcess start(String store) throws IOException {
    Path bin =
        CondaPackages.bin(
            PostgresPrograms.CACHE,
            "patroni-host",
            "python=3.13",
            "pip",
            "psycopg2",
            "postgresql=18");
    Exec.output(
        bin.resolve("python").toString(), "-m", "pip", "install", "patroni[etcd3]==" + VERSION);
    Path config = directory.resolve("patroni.yml");
    Files.writeString(config, settings(bin) + store);
    Exec.output("chown", "-R", PostgresPrograms.USER, directory.toString());
    List<String> command = new ArrayList<>(List.of("env", "-C", directory.toString()));
    command.addAll(PostgresPrograms.command(bin.resolve(".."), "patroni"));
    command.add(config.toString());
    Path log = Directories.createRetained("patroni").resolve("log");
    process = ServerProcess.start(command, log, "the leader with the lock");
    return process.awaitReady();
  }

  @Override
  public void close() {
    if (process != null) {
      var _ = process.terminate();
    }
  }

  /**
   * Uses the shortest timeouts that Patroni accepts, so that a test sees many rounds of its loop.
   */
  private String settings(Path bin) {
    return """
    scope: shop
    name: a
    restapi: {listen: "127.0.0.1:%1$s", connect_address: "127.0.0.1:%1$s"}
    bootstrap:
      dcs: {ttl: 20, loop_wait: 1, retry_timeout: 9}
      initdb: [no-sync]
    postgresql:
      listen: 127.0.0.1:%2$s
      connect_address: 127.0.0.1:%2$s
      data_dir: %3$s/data
      bin_dir: %4$s
      pgpass: %3$s/pgpass
      parameters: {unix_socket_directories: ""}
      pg_hba: [host all all 127.0.0.1/32 trust, host replication all 127.0.0.1/32 trust]
      authentication: {superuser: {username: admin}, replication: {username: copier}}
    """
        .formatted(Ports.free(), Ports.free(), directory, bin);
  }
}
