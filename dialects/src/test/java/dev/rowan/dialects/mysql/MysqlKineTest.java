package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.KineTableContract;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@Suite.Ci
final class MysqlKineTest extends KineTableContract {
  private final String database = Server.newDatabase();

  @BeforeEach
  void create() throws SQLException {
    Server.execute("", "CREATE DATABASE " + database);
  }

  @Override
  protected String table() {
    return "CREATE TABLE kine (id BIGINT UNSIGNED AUTO_INCREMENT, name VARCHAR(630) CHARACTER SET"
        + " ascii, created INTEGER, deleted INTEGER, create_revision BIGINT UNSIGNED,"
        + " prev_revision BIGINT UNSIGNED, lease INTEGER, value MEDIUMBLOB, old_value MEDIUMBLOB,"
        + " PRIMARY KEY (id))";
  }

  @Override
  protected Connection connect() throws SQLException {
    return Server.connect(database);
  }

  @Override
  protected Endpoint.Server endpoint() {
    return new Endpoint.Mysql(Server.host(), database, Server.login());
  }

  /**
   * If Rowan ignored a kine table that it can't read, it would create an empty store next to kine's
   * data.
   */
  @Test
  void kineDetectionFailsWithoutSelectPrivilege() throws SQLException {
    Server.execute(database, table());
    Server.execute("", "CREATE USER IF NOT EXISTS rowan_new IDENTIFIED BY 'p-1-New'");
    Server.execute("", "GRANT CREATE ON " + database + ".* TO rowan_new");
    Map<String, String> login = Server.login("rowan_new", "p-1-New");

    assertThatThrownBy(() -> new Endpoint.Mysql(Server.host(), database, login).findKine())
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("the user needs the SELECT privilege on the table kine");
  }
}
