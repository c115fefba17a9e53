package dev.rowan.dialects.postgres;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.server.OnlineRebuildContract;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;

@Suite.Ci
final class PostgresRebuildTest extends OnlineRebuildContract {
  private String database;

  /** At this isolation level, even a single statement takes its snapshot before its locks. */
  @Override
  protected FailoverLog open() throws Exception {
    database = Server.newStore();
    Server.execute(
        database,
        "ALTER DATABASE " + database + " SET default_transaction_isolation = 'repeatable read'");
    return Server.open(database);
  }

  @Override
  protected Connection connect() throws SQLException {
    return Server.connect(database);
  }

  @Override
  protected void lock(Statement tool, String table) throws SQLException {
    tool.execute("BEGIN; LOCK TABLE " + table);
  }

  @Override
  protected void replace(Statement tool, String table) throws SQLException {
    tool.execute(
        "CREATE TEMP TABLE copy AS TABLE %1$s; TRUNCATE %1$s; INSERT INTO %1$s TABLE copy; COMMIT"
            .formatted(table));
  }

  @Override
  protected long blockedSessions() throws SQLException {
    return Server.blockedSessions(database);
  }

  @Test
  void kineDataIsFound() throws Exception {
    Server.execute(database, "CREATE TABLE kine AS SELECT 7 AS id, '/a' AS name, 0 AS deleted");
    Endpoint kine = new Endpoint.Postgres(Server.host(), database, Server.login());

    assertUnaffectedByRebuild("kine", kine::findKine);
  }
}
