package dev.rowan.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A PostgreSQL server that listens on its own port. Its log is written under {@code target}. Not
 * thread-safe, except for {@link #newDatabase} and {@link #execute}.
 */
public final class PostgresServer implements DatabaseServer {
  private static final String READY = "database system is ready to accept";

  private final AtomicInteger databases = new AtomicInteger();
  private final int port = Ports.free();
  private final Path directory;
  private final DataDirectory data;
  private final ServerProcess process;

  /**
   * Starts the server, and waits until it accepts connections.
   *
   * @param directory the directory for the socket and the server's other files
   * @param settings configuration settings, such as {@code ssl=on}
   */
  private PostgresServer(Path directory, Path data, String... settings) {
    this.directory = directory;
    this.data = new DataDirectory(data);
    PostgresPrograms.chownToServerUser(directory);
    List<String> command = PostgresPrograms.server();
    command.addAll(List.of("-D", data.toString(), "-p", "" + port, "-k", directory.toString()));
    command.addAll(List.of("--shared_buffers=32MB", "--timezone=UTC"));
    for (String setting : settings) {
      command.add("--" + setting);
    }
    this.process =
        ServerProcess.start(command, Directories.createRetained("postgres").resolve("log"), READY);
    AtExit.add(this::close);
    process.awaitReady();
  }

  private static final class Shared {
    static final PostgresServer SERVER =
        start(
            "fsync=off",
            // Commits must not wait for the synchronous standby that one test configures.
            "synchronous_commit=local",
            "full_page_writes=off",
            "wal_init_zero=off",
            // With the default autovacuum_naptime, autovacuum would visit the database of every
            // finished test once a minute.
            "autovacuum_naptime=1d",
            "max_connections=300");
  }

  /**
   * Returns this JVM's shared server, for tests that only need a database. It is not durable, so
   * tests must not kill or close it.
   */
  public static PostgresServer shared() {
    return Shared.SERVER;
  }

  /**
   * Starts an empty server. It is durable unless a setting such as {@code fsync=off} overrides
   * that.
   */
  public static PostgresServer start(String... settings) {
    Path directory = Directories.temporary();
    return new PostgresServer(directory, newData(directory), settings);
  }

  /**
   * Starts an empty, durable server that stores both its tables and its WAL in the given directory.
   */
  public static PostgresServer startIn(Path disk) {
    return new PostgresServer(Directories.temporary(), newData(disk));
  }

  /**
   * Starts an empty, durable server that stores its tables in the given directory and its WAL
   * elsewhere.
   */
  public static PostgresServer startWithTablesIn(Path disk) {
    Path directory = Directories.temporary();
    Path data = newData(disk);
    Path wal = data.resolve("pg_wal");
    Directories.copy(wal, directory.resolve("wal"));
    Directories.delete(wal);
    try {
      Files.createSymbolicLink(wal, directory.resolve("wal"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new PostgresServer(directory, data);
  }

  /**
   * Starts an empty, durable server with TLS. All users except {@code postgres} need a client
   * certificate.
   *
   * @param root the certificate of the CA that issues the users' certificates
   * @param addresses the comma-separated addresses to listen on
   */
  public static PostgresServer startWithTls(
      Path root, Path certificate, Path key, String addresses) {
    Path directory = Directories.temporary();
    try {
      // The files are copied because they must belong to the system user that runs the server.
      Path ownKey = Files.copy(key, directory.resolve("server.key"));
      Directories.setPermissions(ownKey, "rw-------");
      String users =
          """
          host all postgres 127.0.0.0/8 trust
          hostssl all all 127.0.0.0/8 trust clientcert=verify-ca
          """;
      return new PostgresServer(
          directory,
          newData(directory),
          "hba_file=" + Files.writeString(directory.resolve("users.conf"), users),
          "listen_addresses=" + addresses,
          "ssl=on",
          "ssl_ca_file=" + Files.copy(root, directory.resolve("root.crt")),
          "ssl_cert_file=" + Files.copy(certificate, directory.resolve("server.crt")),
          "ssl_key_file=" + ownKey);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a streaming standby of this server. */
  public PostgresServer startStandby() {
    Path other = Directories.temporary();
    backUpAsStandby(other.resolve("data"));
    return new PostgresServer(other, other.resolve("data"));
  }

  /**
   * Replaces this server's data with a copy of the primary's, and starts it as a standby. This
   * server must be stopped.
   */
  public void follow(PostgresServer primary) {
    Directories.delete(data.directory());
    primary.backUpAsStandby(data.directory());
    PostgresPrograms.chownToServerUser(directory);
    startAgain();
  }

  private void backUpAsStandby(Path copy) {
    execute("ALTER SYSTEM SET wal_keep_size = '256MB'");
    execute("SELECT pg_reload_conf()");
    try (Connection connection = connect(endpoint("postgres"));
        Statement statement = connection.createStatement()) {
      statement.execute("SELECT pg_backup_start('standby', true)");
      // Files may disappear during the copy. That is harmless, because the standby reaches a
      // consistent state by streaming the WAL.
      String script =
          "cp -RPp $0 $1; rm $1/postmaster.pid; find $1/pg_wal -type f ! -name '*.history' -delete";
      Exec.output("sh", "-c", script, data.directory().toString(), copy.toString());
      try (ResultSet label =
          statement.executeQuery("SELECT labelfile FROM pg_backup_stop(false)")) {
        label.next();
        Files.writeString(copy.resolve("backup_label"), label.getString(1));
      }
      Files.createFile(copy.resolve("standby.signal"));
      Files.writeString(
          copy.resolve("postgresql.auto.conf"),
          "primary_conninfo = 'host=127.0.0.1 user=postgres port=%s'\n".formatted(port));
    } catch (IOException | SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Promotes this standby to primary, which starts a new timeline. */
  public void promote() {
    execute("SELECT pg_promote()");
  }

  private static Path newData(Path parent) {
    Path data = parent.resolve("data");
    PostgresPrograms.createData(data);
    return data;
  }

  /** Returns the system user that runs the servers. */
  public static String systemUser() {
    return PostgresPrograms.USER;
  }

  /** Connects as {@code postgres} to an endpoint that {@link #newDatabase} returned. */
  public static Connection connect(String endpoint) throws SQLException {
    String url = "jdbc:postgresql://" + endpoint.substring(endpoint.indexOf('@') + 1);
    return DriverManager.getConnection(url, "postgres", "");
  }

  @Override
  public String newDatabase() {
    String name = "rowan_" + databases.incrementAndGet();
    execute("CREATE DATABASE " + name);
    return endpoint(name);
  }

  private String endpoint(String database) {
    return "postgres://postgres@127.0.0.1:" + port + "/" + database;
  }

  @Override
  public int port() {
    return port;
  }

  @Override
  public void cutConnections() {
    execute(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname LIKE 'rowan\\_%'");
  }

  @Override
  public void refuseConnections() {
    allowConnections(false);
    cutConnections();
  }

  @Override
  public void acceptConnections() {
    allowConnections(true);
  }

  private void allowConnections(boolean allow) {
    for (int i = 1; i <= databases.get(); i++) {
      execute("ALTER DATABASE rowan_" + i + " ALLOW_CONNECTIONS " + allow);
    }
  }

  @Override
  public void backUp() {
    data.backUp();
  }

  @Override
  public void restoreBackup() {
    data.restoreBackup();
  }

  @Override
  public void kill() {
    process.killTree();
  }

  @Override
  public void hang() {
    process.suspendTree();
  }

  @Override
  public void resume() {
    process.signalTree("CONT");
  }

  @Override
  public boolean isRunning() {
    return process.isAlive();
  }

  @Override
  public void startAgain() {
    process.startAgain();
  }

  /** Closes all sessions and shuts the server down cleanly, as {@code pg_ctl stop} does. */
  public void stop() {
    process.signal("INT");
    process.awaitExit();
  }

  /** Stops the server and deletes its files. Avoids SIGKILL, which would leak shared memory. */
  @Override
  public void close() {
    if (process.isAlive()) {
      process.signalTree("CONT");
      process.signal("QUIT");
      process.awaitExit();
    }
    Directories.delete(directory);
  }

  /** Runs a statement as {@code postgres}. */
  public void execute(String sql) {
    try (Connection connection = connect(endpoint("postgres"));
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
