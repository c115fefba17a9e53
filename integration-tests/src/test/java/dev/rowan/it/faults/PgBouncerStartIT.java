package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.PgBouncer;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the first startup on a database that is behind PgBouncer in transaction mode. */
@Suite.Databases
final class PgBouncerStartIT {
  private static final int POOL = 4;

  private static PgBouncer bouncer;

  private final String direct = PostgresServer.shared().newDatabase();
  private String endpoint;

  @BeforeAll
  static void startBouncer() {
    bouncer = PgBouncer.inFrontOf(PostgresServer.shared().newDatabase(), POOL);
  }

  @AfterAll
  static void stopBouncer() {
    if (bouncer != null) {
      bouncer.close();
    }
  }

  @BeforeEach
  void routeThroughBouncer() {
    endpoint = bouncer.endpoint(direct);
  }

  /**
   * The schema can't be set when connecting, because PgBouncer rejects the search path as a startup
   * parameter.
   */
  @Test
  void storeIsCreatedInSchemaSpecifiedInEndpointUrl() throws SQLException {
    try (Server first = Rowan.over(endpoint + "?currentSchema=two");
        Server second = Rowan.over(endpoint + "?currentSchema=missing,two");
        Client client = first.client();
        Client other = second.client()) {
      var _ = client.kv().put(Requests.put("k", "v").build());

      assertThat(other.kv().range(Requests.get("k").build()).getKvsList()).hasSize(1);
    }
    try (Connection connection = PostgresServer.connect(direct);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("SELECT count(*) FROM two.log")) {
      assertThat(rows.next()).isTrue();
      assertThat(rows.getLong(1)).isEqualTo(1);
    }
  }

  /** Running pg_dump leaves the pooler's connections with an empty search path. */
  @Test
  void kineDataIsDetectedRegardlessOfSearchPath() throws SQLException {
    try (Connection connection = PostgresServer.connect(direct);
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE kine (id BIGSERIAL PRIMARY KEY, name TEXT, deleted INTEGER)");
      statement.execute("INSERT INTO kine (name, deleted) VALUES ('/a', 0)");
    }
    // The first startup attempt creates Rowan's tables, which changes the search paths of the
    // pooled connections.
    assertStartIsRejected();
    emptySearchPaths();

    assertStartIsRejected();
  }

  private void assertStartIsRejected() {
    assertThatThrownBy(() -> Rowan.over(endpoint).close())
        .hasStackTraceContaining("has the data of a kine");
  }

  /**
   * Empties the search path of every pooled connection. To reach them all, it keeps a transaction
   * open on each connection at the same time.
   */
  private void emptySearchPaths() throws SQLException {
    String url = endpoint.replace("postgres://postgres@", "jdbc:postgresql://");
    Properties login = new Properties();
    login.put("user", "postgres");
    login.put("prepareThreshold", "0");
    List<Connection> clients = new ArrayList<>();
    for (int i = 0; i < POOL; i++) {
      Connection client = DriverManager.getConnection(url, login);
      clients.add(client);
      client.setAutoCommit(false);
      try (Statement statement = client.createStatement()) {
        statement.execute("SELECT set_config('search_path', '', false)");
      }
    }
    for (Connection client : clients) {
      client.commit();
      client.close();
    }
  }

  /**
   * A connection parameter can override pooler detection. The override is needed because some
   * proxies report fake backend process ids and would be mistaken for poolers.
   */
  @Test
  void connectionParameterOverridesPoolerDetection() {
    // Prepared statements are turned off, because they would fail behind this pooler.
    try (Server server = Rowan.over(endpoint + "?pooler=false&prepareThreshold=0")) {
      assertThat(server.process().log()).doesNotContain("connected through a pooler");
    }
  }

  @Test
  void stricterDefaultIsolationIsReportedOnlyBehindPooler() throws SQLException {
    try (Connection connection = PostgresServer.connect(direct);
        Statement statement = connection.createStatement()) {
      statement.execute(
          "ALTER DATABASE %s SET default_transaction_isolation = 'repeatable read'"
              .formatted(connection.getCatalog()));
    }

    try (Server unpooled = Rowan.over(direct);
        Server pooled = Rowan.over(endpoint)) {
      assertThat(unpooled.process().log()).doesNotContain("default_transaction_isolation");
      assertThat(pooled.process().log()).containsOnlyOnce("default_transaction_isolation");
    }
  }
}
