package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Launcher;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests starting Rowan as a replacement for an etcd or kine server, on that server's existing data.
 */
@Suite.Backup
final class PredecessorIT {
  /** Matches the command suggested in a startup error. */
  private static final Pattern COMMAND = Pattern.compile("run: rowan (.*?)\\. [A-Z]");

  private static final String POSTGRES_COLUMNS =
      "id BIGSERIAL PRIMARY KEY, name TEXT COLLATE \"C\", value bytea";

  private static String startupError(String... arguments) {
    return rejection(Rowan.command(List.of(arguments)));
  }

  private static String rejection(ServerProcess started) {
    try (ServerProcess process = started) {
      // Check that the server never becomes ready. If it started unexpectedly, waiting for it to
      // exit would hang the test.
      assertThatThrownBy(process::awaitReady).isNotNull();
      assertThat(process.awaitExit()).as(process.log()).isEqualTo(1);
      return process.log();
    }
  }

  private static String run(List<String> arguments) {
    return Embedded.output(arguments.toArray(String[]::new));
  }

  private static List<String> command(String rejection) {
    Matcher command = COMMAND.matcher(rejection);
    assertThat(command.find()).as(rejection).isTrue();
    return List.of(command.group(1).split(" ", -1));
  }

  /** Copies a data directory, because a test server deletes its data when it is closed. */
  private static Path copy(Path data) throws IOException {
    Path copy = Server.newDirectory("copy");
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.toList()) {
        if (!file.equals(data)) {
          Files.copy(file, copy.resolve(data.relativize(file).toString()));
        }
      }
    }
    return copy;
  }

  @Test
  void startupErrorSuggestsWorkingImportCommandForEtcdData() throws Exception {
    Path directory = Server.newDirectory("etcd");
    VisibleState before;
    long compactRevision;
    Path data;
    try (Server etcd = Etcd.over(directory, Ports.free())) {
      try (Client client = etcd.client()) {
        compactRevision = Histories.write(client);
      }
      before = VisibleState.of(etcd, compactRevision);
      assertThat(
              Embedded.failure(
                  "import", "--from", directory.resolve("data").toString(), "--name=x"))
          .contains("is in use: stop etcd, or import from its URL");
      Etcd.stop(etcd);
      data = copy(directory.resolve("data"));
    }

    String rejection = startupError("--data-dir=" + data);
    assertThat(rejection)
        .contains(data + " has the data of an etcd. To import it, run: rowan import");
    assertThat(run(command(rejection))).contains("restored into ");

    try (Server rowan = Embedded.over("sqlite://" + data.resolve("rowan.db"))) {
      assertThat(VisibleState.of(rowan, compactRevision)).isEqualTo(before);
    }
  }

  /** Uses the flags that kubeadm passes: a single member, with --initial-cluster. */
  @Test
  void startupErrorSuggestsWorkingImportCommandForEtcdMember() throws Exception {
    Path directory = Server.newDirectory("etcd");
    Path data;
    try (Server etcd = Etcd.over(directory, Ports.free())) {
      Tools.etcdctl(etcd, "put", "greeting", "hello");
      Etcd.stop(etcd);
      data = copy(directory.resolve("data"));
    }
    String peer = "http://127.0.0.1:" + Ports.free();
    String[] flags = {
      "--name=node1",
      "--data-dir=" + data,
      "--initial-cluster=node1=" + peer,
      "--initial-advertise-peer-urls=" + peer,
      "--listen-peer-urls=" + peer
    };

    List<String> joining = new ArrayList<>(List.of(flags));
    joining.add("--initial-cluster-state=existing");
    String rejection = startupError(joining.toArray(String[]::new));
    assertThat(rejection)
        .contains(
            "lists no member other than node1. "
                + data
                + " has the data of an etcd. To import it, run:")
        .contains(String.join(" ", command(startupError(flags))));
    assertThat(run(command(rejection))).contains("restored into ");

    int port = Ports.free();
    String url = "http://127.0.0.1:" + port;
    List<String> serve =
        Stream.concat(
                Stream.of(flags),
                Stream.of("--listen-client-urls=" + url, "--advertise-client-urls=" + url))
            .toList();
    try (Server rowan = new Server("rowan", Rowan.command(serve).awaitReady(), port, data)) {
      assertThat(Tools.etcdctl(rowan, "get", "greeting")).isEqualTo("greeting\nhello\n");
    }
  }

  @Test
  void importFailsIfEtcdHasChangesOnlyInItsWal() throws Exception {
    Path directory = Server.newDirectory("etcd");
    int peerPort = Ports.free();
    String endpoint = "--endpoint=sqlite://" + Server.newDirectory("killed").resolve("rowan.db");
    Path data = directory.resolve("data");
    String log = "--wal-dir=" + directory.resolve("wal");
    try (Server etcd = Etcd.over(directory, peerPort, "--backend-batch-interval=1h", log)) {
      Tools.etcdctl(etcd, "put", "greeting", "hello");
      etcd.process().kill();

      assertThat(Embedded.failure("import", "--from", data.toString(), endpoint))
          .contains("contains no etcd write-ahead log", "--wal-dir DIR");
      assertThat(Embedded.failure("import", "--from", data.toString(), log, endpoint))
          .contains("is missing the latest changes");

      etcd.process().startAgain();
      Etcd.stop(etcd);
      assertThat(run(List.of("import", "--from", data.toString(), log, endpoint)))
          .contains("revision 2,");
    }
  }

  @Test
  void existingEtcdDataIsIgnoredIfEmptyStoreIsRequested() throws Exception {
    Path data = Server.newDirectory("abandoned");
    Files.createFile(Files.createDirectories(data.resolve("member/snap")).resolve("db"));
    int port = Ports.free();
    String url = "http://127.0.0.1:" + port;
    assertThat(startupError("--data-dir=" + data)).contains("has the data of an etcd");

    ServerProcess process =
        Rowan.command(
            List.of("--data-dir=" + data, "--listen-client-urls=" + url, "--begin-empty"));

    try (Server rowan = new Server("rowan", process.awaitReady(), port, data)) {
      assertThat(Tools.etcdctl(rowan, "get", "", "--prefix")).isEmpty();
    }
  }

  /** The databases that both kine and Rowan support. */
  enum Product {
    POSTGRES,
    MARIADB
  }

  /**
   * Creates kine's table with one key, and returns the endpoint that kine would have been given.
   */
  private static String newKine(Product product) throws SQLException {
    String endpoint =
        switch (product) {
          // kine converts the database name to lower case.
          case POSTGRES -> PostgresServer.shared().newDatabase().replace("/rowan_", "/ROWAN_");
          case MARIADB -> MariaDbServer.shared().newDatabase();
        };
    String columns =
        switch (product) {
          case POSTGRES -> POSTGRES_COLUMNS;
          case MARIADB ->
              "id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, name VARCHAR(630) CHARACTER SET ascii,"
                  + " value MEDIUMBLOB";
        };
    createKineTable(connect(endpoint), columns);
    return endpoint;
  }

  /**
   * Creates kine's table with one key.
   *
   * @param columns the definitions of the columns whose types differ between databases
   */
  private static void createKineTable(Connection database, String columns) throws SQLException {
    try (database;
        Statement statement = database.createStatement()) {
      statement.execute(
          "CREATE TABLE kine ("
              + columns
              + ", created INTEGER, deleted INTEGER, create_revision BIGINT, prev_revision BIGINT,"
              + " lease INTEGER)");
      statement.execute(
          "INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value)"
              + " VALUES ('/registry/a', 1, 0, 0, 0, 0, 'one')");
    }
  }

  /** Returns the values of all keys. */
  private static List<String> values(Client client) {
    return client.kv().range(Requests.all().build()).getKvsList().stream()
        .map(pair -> pair.getValue().toStringUtf8())
        .toList();
  }

  private static Connection connect(String endpoint) throws SQLException {
    return endpoint.startsWith("mysql:")
        ? MariaDbServer.connect(endpoint)
        : PostgresServer.connect(endpoint.toLowerCase(Locale.ROOT));
  }

  @Test
  void startupErrorSuggestsWorkingImportCommandForKineData() throws Exception {
    String endpoint = newKine(Product.POSTGRES) + "?sslmode=disable";

    List<String> command = command(startupError("--endpoint=" + endpoint));

    assertThat(command).endsWith("--endpoint", "URL");
    assertThat(run(command.stream().map(word -> word.replace("URL", endpoint)).toList()))
        .contains("revision 1,");
  }

  @ParameterizedTest
  @EnumSource
  void kineCommandImportsKineTableInPlace(Product product) throws Exception {
    String database = newKine(product);

    assertThat(startupError("--endpoint=" + database))
        .contains("has the data of a kine. To import it, stop kine and run: rowan import");

    try (Server rowan = serveAsKine(database);
        Client client = rowan.client()) {
      assertThat(values(client)).containsExactly("one");
      assertThat(rowan.process().log())
          .contains("its table is no longer used, and is left unchanged")
          .contains("a job that backs up only that table must now back up Rowan's store")
          .containsOnlyOnce("serving this store")
          .contains("it was imported from kine's table in ");
    }
    try (Connection connection = connect(database);
        Statement statement = connection.createStatement();
        var rows = statement.executeQuery("SELECT count(*) FROM kine")) {
      assertThat(rows.next()).isTrue();
      assertThat(rows.getLong(1)).isEqualTo(1);
    }
  }

  @Test
  void kineImportSucceedsDespiteShortIdleTransactionTimeout() throws Exception {
    String database = newKine(Product.POSTGRES);
    execute(database.toLowerCase(Locale.ROOT), "UPDATE kine SET lease = 3600");

    try (Server rowan = serveAsKine(database + "?idle_in_transaction_session_timeout=8000");
        Client client = rowan.client()) {
      assertThat(values(client)).containsExactly("one");
    }
  }

  private static Server serveAsKine(String endpoint, String... variables) {
    int port = Ports.free();
    ServerProcess process = startAsKine(endpoint, port, variables).awaitReady();
    return new Server("kine", process, port, Server.newDirectory("kine"));
  }

  private static ServerProcess startAsKine(String endpoint, int port, String... variables) {
    List<String> command = new ArrayList<>(List.of("env"));
    command.addAll(List.of(variables));
    command.addAll(
        List.of(
            Launcher.script().toString(),
            "kine",
            "--endpoint=" + endpoint,
            "--listen-address=127.0.0.1:" + port,
            "--metrics-bind-address=0"));
    return ServerProcess.start(command, Server.newDirectory("kine").resolve("log"));
  }

  /** An operator rolls back to kine for a while, and then starts Rowan again. */
  @Test
  void startupFailsIfKineTableChangedAfterImport() throws Exception {
    String database = PostgresServer.shared().newDatabase();
    createKineTable(PostgresServer.connect(database), POSTGRES_COLUMNS);
    serveAsKine(database).close();
    execute(database, "INSERT INTO kine (name, created, deleted) VALUES ('/registry/b', 1, 0)");

    assertThat(
            startupError(
                "kine",
                "--endpoint=" + database,
                "--listen-address=127.0.0.1:" + Ports.free(),
                "--metrics-bind-address=0"))
        .contains("was imported from the kine data in postgres://")
        .contains(" at revision 1, but that data is now at revision 2");

    try (Server rowan = Embedded.over(database, "--ignore-newer-source");
        Client client = rowan.client()) {
      assertThat(values(client)).containsExactly("one");
    }
  }

  /**
   * If kine is started on Rowan's database, it ignores Rowan's tables and serves an empty store
   * from its own table.
   */
  @ParameterizedTest
  @EnumSource
  void startupFailsIfKineTableAndStoreBothHaveData(Product product) throws Exception {
    String database = newKine(product);
    try (Server rowan = Embedded.over(database.toLowerCase(Locale.ROOT), "--begin-empty");
        Client client = rowan.client()) {
      var _ = client.kv().put(Requests.put("k", "v").build());
    }

    assertThat(
            startupError(
                "kine",
                "--endpoint=" + database,
                "--listen-address=127.0.0.1:" + Ports.free(),
                "--metrics-bind-address=0"))
        .contains("two locations could contain the store")
        .contains("(1 key at revision 2), and kine's table in ", "(1 key at revision 1)");

    // The override is needed only once, because Rowan remembers it until a client writes to kine
    // again.
    serveAsKine(database, "ETCD_IGNORE_NEWER_SOURCE=true").close();
    serveAsKine(database).close();
    try (Connection connection = connect(database);
        Statement statement = connection.createStatement()) {
      statement.execute("INSERT INTO kine (name, created, deleted) VALUES ('/registry/b', 1, 0)");
    }
    assertThat(rejection(startAsKine(database, Ports.free())))
        .contains(" at revision 1, but that data is now at revision 2");
  }

  /** The database user may have access only to kine's default database. */
  @Test
  void kineCommandFallsBackToKinesDefaultDatabaseName() throws Exception {
    String server = PostgresServer.shared().newDatabase().replaceFirst("[^/]*$", "");
    String kines = server.replace("postgres@", "kine@");
    execute(server + "postgres", "CREATE ROLE kine LOGIN", "CREATE DATABASE kubernetes OWNER kine");
    Connection database = PostgresServer.connect(server + "kubernetes");
    try (Statement statement = database.createStatement()) {
      statement.execute("SET SESSION AUTHORIZATION kine");
      createKineTable(database, POSTGRES_COLUMNS);
    }
    try (Server rowan = serveAsKine(kines);
        Client client = rowan.client()) {
      assertThat(values(client)).containsExactly("one");
    }

    // Without the kine subcommand, the same URL refers to the database "rowan".
    assertThat(startupError("--endpoint=" + server))
        .contains("/kubernetes already contains a store. To use it, add the database's name");
    try (Server rowan = Embedded.over(server + "rowan");
        Client client = rowan.client()) {
      var _ = client.kv().put(Requests.put("k", "of 0.1").build());
    }
    assertThat(
            startupError(
                "kine",
                "--endpoint=" + server,
                "--listen-address=127.0.0.1:" + Ports.free(),
                "--metrics-bind-address=0"))
        .contains("/rowan and ", "/kubernetes both contain a store");

    execute(server + "postgres", "DROP DATABASE kubernetes WITH (FORCE)");
    try (Server rowan = serveAsKine(server);
        Client client = rowan.client()) {
      assertThat(values(client)).containsExactly("of 0.1");
    }
  }

  @Test
  void warningIsLoggedWhenBackendChangesBetweenRestarts() throws Exception {
    Path directory = Server.newDirectory("change");
    String database = "ROWAN_ENDPOINT=" + PostgresServer.shared().newDatabase();
    String warning = "these files belong to another store";

    assertThat(startupLog(directory)).doesNotContain(warning);
    assertThat(startupLog(directory, "ETCD_DATA_DIR=other")).contains(warning);
    assertThat(startupLog(directory, "ETCD_NAME=one", database))
        .contains(warning, "default.rowan/rowan.db");
    assertThat(startupLog(directory, "ETCD_NAME=one", database)).doesNotContain(warning);
    assertThat(startupLog(directory, "ETCD_NAME=one", "ETCD_BEGIN_EMPTY=true"))
        .doesNotContain(warning);
    assertThat(startupLog(directory, "ETCD_NAME=one")).contains(warning, "one.rowan/last-served");
  }

  private static String startupLog(Path directory, String... variables) {
    int port = Ports.free();
    String[] all =
        Stream.concat(
                Stream.of("ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:" + port), Stream.of(variables))
            .toArray(String[]::new);
    try (ServerProcess process = startIn(directory, Launcher.script(), all).awaitReady();
        Client client = Client.connect(port)) {
      var _ = client.kv().put(Requests.put("k", "v").build());
      assertThat(process.terminate()).isZero();
      return process.lastLog();
    }
  }

  private static void execute(String endpoint, String... statements) throws SQLException {
    try (Connection connection = PostgresServer.connect(endpoint);
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  /** When kine is started without arguments, it stores its data in the working directory. */
  @Test
  void emptyStoreIsNotCreatedIfKineDatabaseIsInWorkingDirectory() throws Exception {
    Path directory = Server.newDirectory("kine");
    Path file = Files.createDirectory(directory.resolve("db")).resolve("state.db");
    createKineTable(
        DriverManager.getConnection("jdbc:sqlite:" + file),
        "id INTEGER PRIMARY KEY AUTOINCREMENT, name INTEGER, value BLOB");
    int port = Ports.free();
    String url = "http://127.0.0.1:" + port;

    assertThat(rejection(startIn(directory, Launcher.script(), "ETCD_LISTEN_CLIENT_URLS=" + url)))
        .contains("./db/state.db has the data of a kine. To import it, stop kine and run: rowan")
        .contains("add --begin-empty");

    Path kine = Files.createSymbolicLink(directory.resolve("kine"), Launcher.script());
    ServerProcess process =
        startIn(
            directory,
            kine,
            "KINE_LISTEN_ADDRESS=127.0.0.1:" + port,
            "KINE_METRICS_BIND_ADDRESS=0");
    try (Server rowan = new Server("kine", process.awaitReady(), port, directory);
        Client client = rowan.client()) {
      assertThat(values(client)).containsExactly("one");
    }
  }

  /** Starts an executable in the given working directory, without arguments. */
  private static ServerProcess startIn(Path directory, Path program, String... variables) {
    List<String> command = new ArrayList<>(List.of("env", "-C", directory.toString()));
    command.addAll(List.of(variables));
    command.add(program.toString());
    return ServerProcess.start(command, directory.resolve("log"));
  }
}
