package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineTableContract;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class PostgresKineTest extends KineTableContract {
  private final String database = Server.newDatabase();

  @BeforeEach
  void create() throws SQLException {
    Server.execute("postgres", "CREATE DATABASE " + database);
  }

  @Override
  protected String table() {
    return "CREATE TABLE kine (id BIGSERIAL PRIMARY KEY, name TEXT COLLATE \"C\", created INTEGER,"
        + " deleted INTEGER, create_revision BIGINT, prev_revision BIGINT, lease INTEGER,"
        + " value bytea, old_value bytea)";
  }

  @Override
  protected Connection connect() throws SQLException {
    return Server.connect(database);
  }

  @Override
  protected Endpoint.Server endpoint() {
    return new Endpoint.Postgres(Server.host(), database, Server.login());
  }

  /**
   * Rowan may connect as a different user than kine. If it ignored the unreadable table, it would
   * create an empty store next to kine's data.
   */
  @Test
  void unreadableKineTableOfAnotherUserIsReported() throws SQLException {
    Server.execute(database, table());
    Server.execute(database, "CREATE ROLE " + database + " LOGIN");
    Map<String, String> login = Map.of("user", database);

    assertThatThrownBy(() -> new Endpoint.Postgres(Server.host(), database, login).findKine())
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("the user needs the SELECT privilege on the table kine");
  }

  @Test
  void kineTableHiddenByRowSecurityIsReported() throws Exception {
    Server.execute(database, table());
    Server.execute(
        database,
        """
        INSERT INTO kine (id, name, deleted) VALUES (7, '/a', 0);
        CREATE ROLE %1$s LOGIN; GRANT SELECT ON kine TO %1$s;
        ALTER TABLE kine ENABLE ROW LEVEL SECURITY
        """
            .formatted(database));
    Endpoint kine = new Endpoint.Postgres(Server.host(), database, Map.of("user", database));

    assertThatThrownBy(kine::findKine).hasMessageContaining("row-level security hides");
    assertThatThrownBy(kine::openKine).hasMessageContaining("row-level security hides");

    Server.execute(database, "CREATE POLICY everything ON kine USING (true)");
    assertThat(kine.findKine()).isEqualTo(new KineSummary(7, 7));
  }
}
