package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.harness.MysqlServer;
import dev.rowan.harness.Suite;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests MySQL's own authentication plugins while the server's password cache is empty, as it is
 * after a restart.
 */
@Suite.Databases
final class MysqlLoginTest {
  private final MysqlServer server = MysqlServer.shared();
  private final String tcp = "tcp(127.0.0.1:" + server.port() + ")";

  private void createUser(String plugin) {
    server.execute("DROP USER IF EXISTS login");
    server.execute("CREATE USER login IDENTIFIED WITH " + plugin + " BY 's3cret-\u00e9'");
    server.execute("GRANT ALL ON *.* TO login");
  }

  private boolean logsIn(String password, String address, String query) throws SQLException {
    server.execute("FLUSH PRIVILEGES");
    String url = "mysql://login:" + password + "@" + address + "/mysql?" + query;
    Endpoint.Mysql endpoint = (Endpoint.Mysql) Endpoint.parse(url, Path.of("."));
    try (Connection connection = endpoint.server().source().getConnection()) {
      return connection.isValid(0);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"caching_sha2_password", "sha256_password"})
  void userLogsInWithAndWithoutTls(String plugin) throws SQLException {
    createUser(plugin);
    for (String address : new String[] {tcp, "unix(" + server.socket() + ")"}) {
      for (String query : new String[] {"", "tls=false", "tls=skip-verify", "tls=preferred"}) {
        assertThat(logsIn("s3cret-\u00e9", address, query)).as("%s %s", address, query).isTrue();
        assertThatThrownBy(() -> logsIn("wrong", address, query)).hasMessageContaining("denied");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"caching_sha2_password", "sha256_password"})
  void loginWithoutTlsOrPublicKeyRetrievalFailsWithHint(String plugin) {
    createUser(plugin);
    assertThatThrownBy(
            () -> logsIn("s3cret-\u00e9", tcp, "tls=false&allowPublicKeyRetrieval=false"))
        .hasMessageContaining("remove allowPublicKeyRetrieval=false");
  }
}
