package dev.rowan.harness;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A MySQL server from conda-forge. Its log is written under {@code target}. */
public final class MysqlServer implements AutoCloseable {
  private static final String VERSION = "9.6.0";

  /** The server logs this text once it is listening on its port. */
  private static final String READY = "ready for connections. Version";

  private final AtomicInteger databases = new AtomicInteger();
  private final int port = Ports.free();
  private final Path directory = Directories.temporary();
  private final ServerProcess process;

  MysqlServer(String... flags) {
    Path program =
        CondaPackages.bin("mysql-" + VERSION, "mysql-server=" + VERSION).resolve("mysqld");
    Exec.output(new ProcessBuilder(command(program, "--initialize-insecure")));
    List<String> serve =
        command(
            program,
            "--port=" + port,
            "--bind-address=127.0.0.1",
            "--socket=" + socket(),
            "--mysqlx=OFF",
            "--max-connections=300");
    serve.addAll(List.of(flags));
    process = ServerProcess.start(serve, Directories.createRetained("mysql").resolve("log"), READY);
    AtExit.add(this::close);
    process.awaitReady();
  }

  private List<String> command(Path program, String... flags) {
    List<String> command = new ArrayList<>(List.of(program.toString(), "--no-defaults"));
    command.add("--user=" + System.getProperty("user.name"));
    command.add("--datadir=" + directory.resolve("data"));
    command.add("--tmpdir=" + directory);
    command.addAll(List.of(flags));
    return command;
  }

  private static final class Shared {
    static final MysqlServer SERVER = new MysqlServer();
  }

  /** Returns the server shared by all tests in this JVM, which has the default settings. */
  public static MysqlServer shared() {
    return Shared.SERVER;
  }

  /** Returns the Rowan endpoint of a database that doesn't exist yet. */
  public String newDatabase() {
    return "mysql://root@127.0.0.1:" + port + "/rowan_" + databases.incrementAndGet();
  }

  public int port() {
    return port;
  }

  public Path socket() {
    return directory.resolve("socket");
  }

  /** Opens a session as root. */
  public Connection connect() throws SQLException {
    String url = "jdbc:mariadb://127.0.0.1:" + port + "/?sslMode=trust";
    return DriverManager.getConnection(url, "root", "");
  }

  /** Runs a statement as root. */
  public void execute(String sql) {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Suspends the server. Its connections stay open. */
  public void hang() {
    process.suspend();
  }

  @Override
  public void close() {
    process.killTree();
    Directories.delete(directory);
  }
}
