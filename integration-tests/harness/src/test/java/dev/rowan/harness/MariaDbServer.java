package dev.rowan.harness;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A durable MariaDB server that listens on its own port, for Linux on amd64. Its log is written
 * under {@code target}. Not thread-safe, except for {@link #newDatabase} and {@link #execute}.
 */
public final class MariaDbServer implements DatabaseServer {
  private static final String READY = "ready for connections";

  private static final int CONNECTIONS = 300;

  /** MariaDB's minimum for {@code max_connections}. */
  private static final int CONNECTIONS_MIN = 10;

  private static final int TOO_MANY_CONNECTIONS = 1040;

  private final AtomicInteger databases = new AtomicInteger();
  private final int port = Ports.free();
  private final int adminPort = Ports.free();
  private final Path directory;
  private final DataDirectory data;
  private final ServerProcess process;

  /** The connections that are kept open to exhaust the server's connection limit. */
  private final List<Connection> occupying = new ArrayList<>();

  /**
   * Starts the server, and waits until it accepts connections.
   *
   * @param directory the directory for the socket and the redo log
   * @param disk the parent of the data directory
   */
  private MariaDbServer(Path directory, Path disk, String... flags) {
    this.directory = directory;
    this.data = new DataDirectory(disk.resolve("data"));
    MariaDbPrograms programs = MariaDbPrograms.unpacked();
    programs.createData(data.directory());
    List<String> command = programs.server(data.directory());
    if (!disk.equals(directory)) {
      Exec.output("mv", data.directory().resolve("ib_logfile0").toString(), directory.toString());
      command.add("--innodb-log-group-home-dir=" + directory);
    }
    command.add("--port=" + port);
    command.add("--bind-address=127.0.0.1,127.0.0.2");
    command.add("--extra-port=" + adminPort);
    command.add("--max-connections=" + CONNECTIONS);
    command.add("--socket=" + directory.resolve("socket"));
    // Unless Rowan disables them, these replace the timeout that releases a stalled client's locks.
    command.add("--idle-transaction-timeout=3600");
    command.add("--idle-write-transaction-timeout=3600");
    command.addAll(certificate());
    command.addAll(List.of(flags));
    this.process =
        ServerProcess.start(command, Directories.createRetained("mariadb").resolve("log"), READY);
    AtExit.add(this::close);
    process.awaitReady();
  }

  private static final class Shared {
    static final MariaDbServer SERVER = start();
  }

  /**
   * Returns this JVM's shared server, for tests that only need a database. Tests must not close it.
   */
  public static MariaDbServer shared() {
    return Shared.SERVER;
  }

  /**
   * Starts an empty server. Its certificate is self-signed, unless the flags specify a different
   * one.
   */
  public static MariaDbServer start(String... flags) {
    Path directory = Directories.temporary();
    return new MariaDbServer(directory, directory, flags);
  }

  /**
   * Starts an empty server that stores its tables in the given directory and its redo log
   * elsewhere.
   */
  public static MariaDbServer startWithTablesIn(Path disk) {
    return new MariaDbServer(Directories.temporary(), disk);
  }

  /**
   * Generates a certificate, and returns the flags that select it. Otherwise the server would
   * generate an RSA key at every startup, which takes up to 20 s.
   */
  private static List<String> certificate() {
    try {
      X509Bundle pair =
          new CertificateBuilder()
              .ecp256()
              .subject("CN=server")
              .setIsCertificateAuthority(true)
              .buildSelfSigned();
      return List.of(
          "--ssl-cert=" + pair.toTempCertChainPem(), "--ssl-key=" + pair.toTempPrivateKeyPem());
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public String newDatabase() {
    // The database doesn't exist yet, because Rowan creates it at startup.
    return "mysql://root@127.0.0.1:" + port + "/rowan_" + databases.incrementAndGet();
  }

  @Override
  public int port() {
    return port;
  }

  /** Runs a statement as root. */
  public void execute(String sql) {
    try (Connection connection = connect(adminPort);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Connects as root to an endpoint that {@link #newDatabase} returned. */
  public static Connection connect(String endpoint) throws SQLException {
    String url = endpoint.replace("mysql://root@", "jdbc:mariadb://");
    return DriverManager.getConnection(url + "?createDatabaseIfNotExist=true", properties());
  }

  private static Connection connect(int port) throws SQLException {
    return DriverManager.getConnection("jdbc:mariadb://127.0.0.1:" + port + "/", properties());
  }

  /** {@inheritDoc} New connections fail with "too many connections". */
  @Override
  public void refuseConnections() {
    execute("SET GLOBAL max_connections = " + CONNECTIONS_MIN);
    // MariaDB reserves one extra connection for an administrator. It must be occupied too, because
    // Rowan connects as root.
    while (occupying.size() <= CONNECTIONS_MIN) {
      cutConnections();
      exhaustConnections();
    }
  }

  private void exhaustConnections() {
    try {
      while (true) {
        occupying.add(connect(port));
      }
    } catch (SQLException e) {
      if (e.getErrorCode() != TOO_MANY_CONNECTIONS) {
        throw new IllegalStateException(e);
      }
    }
  }

  @Override
  public void acceptConnections() {
    execute("SET GLOBAL max_connections = " + CONNECTIONS);
    try {
      for (Connection connection : occupying) {
        connection.close();
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    occupying.clear();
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
  public void cutConnections() {
    try (Connection connection = connect(adminPort);
        Statement list = connection.createStatement();
        Statement kill = connection.createStatement();
        ResultSet result =
            list.executeQuery(
                "SELECT id FROM information_schema.processlist WHERE db LIKE 'rowan\\_%'")) {
      while (result.next()) {
        kill(kill, result.getLong(1));
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Properties properties() {
    Properties properties = new Properties();
    properties.put("user", "root");
    properties.put("sslMode", "disable");
    return properties;
  }

  private static void kill(Statement kill, long connection) throws SQLException {
    try {
      kill.execute("KILL " + connection);
    } catch (SQLException e) {
      if (e.getErrorCode() != 1094) {
        throw e;
      }
      // The connection was already closed.
    }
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
    process.resume();
  }

  @Override
  public boolean isRunning() {
    return process.isAlive();
  }

  @Override
  public void startAgain() {
    process.startAgain();
  }

  @Override
  public void close() {
    process.killTree();
    Directories.delete(directory);
  }
}
