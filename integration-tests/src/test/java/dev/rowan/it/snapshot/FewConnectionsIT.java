package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.PgBouncer;
import dev.rowan.it.Server;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that an instance is fully functional when the database server or a pooler allows it only a
 * few connections.
 */
@Suite.Databases
final class FewConnectionsIT {

  private static String option(int limit, boolean known) {
    return known ? "?pool_max_conns=" + limit : "";
  }

  @ParameterizedTest
  @CsvSource({"2, true", "4, true", "5, false"})
  void instanceWorksWithPostgresRoleConnectionLimit(int limit, boolean known) {
    PostgresServer server = PostgresServer.shared();
    String user = "few" + limit;
    server.execute("CREATE ROLE " + user + " LOGIN CREATEDB CONNECTION LIMIT " + limit);
    String endpoint =
        server.newDatabase().replace("postgres@", user + "@").replaceFirst("[^/]*$", user);
    assertFullyFunctional(endpoint + option(limit, known));
  }

  @ParameterizedTest
  @CsvSource({"2, true", "5, false"})
  void instanceWorksWithMariaDbUserConnectionLimit(int limit, boolean known) {
    MariaDbServer server = MariaDbServer.shared();
    String user = "few" + limit;
    server.execute("CREATE USER " + user + " WITH MAX_USER_CONNECTIONS " + limit);
    server.execute("GRANT ALL ON *.* TO " + user);
    assertFullyFunctional(server.newDatabase().replace("root@", user + "@") + option(limit, known));
  }

  @Test
  void instanceWorksWithSmallSessionModePooler() {
    String direct = PostgresServer.shared().newDatabase();
    try (PgBouncer bouncer = PgBouncer.inSessionMode(direct, 2)) {
      assertFullyFunctional(bouncer.endpoint(direct) + option(2, true));
    }
  }

  private static void assertFullyFunctional(String endpoint) {
    Path snapshot;
    try (Server source = Embedded.overSqlite()) {
      Tools.etcdctl(source, "put", "a", "1");
      snapshot = Tools.save(source);
    }
    try (Server rowan =
        Embedded.over(Tools.restored(snapshot, endpoint), "--history-retention=1h")) {
      Tools.etcdctl(rowan, "put", "b", "2");
      Tools.etcdctl(rowan, "compact", "3", "--physical");
      Tools.etcdctl(rowan, "defrag", "--command-timeout=1m");
      snapshot = Tools.save(rowan);
    }
    try (Server copy =
        Tools.rowanOver(snapshot, "sqlite://" + snapshot.resolveSibling("rowan.db"))) {
      assertThat(Tools.etcdctl(copy, "get", "", "--prefix")).isEqualTo("a\n1\nb\n2\n");
    }
  }
}
