package dev.rowan.dialects.mysql;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.server.OnlineRebuildContract;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

@Suite.Databases
final class MysqlRebuildTest extends OnlineRebuildContract {
  private final String database = Server.newDatabase();

  @Override
  protected FailoverLog open() throws LogException {
    return Server.open(database);
  }

  @Override
  protected Connection connect() throws SQLException {
    return Server.connect(database);
  }

  @Override
  protected void lock(Statement tool, String table) throws SQLException {
    tool.execute(
        ("CREATE TABLE _new LIKE %1$s; CREATE TABLE _backlog AS SELECT * FROM %1$s;"
                + " LOCK TABLES %1$s WRITE")
            .formatted(table));
  }

  /** When the lock is released, the server runs the waiting rename before the waiting read. */
  @Override
  protected void replace(Statement tool, String table) throws Exception {
    Server.execute(database, "INSERT INTO _new SELECT * FROM _backlog");
    Future<?> rename =
        threads.submit(() -> {
          Server.execute(database, "RENAME TABLE %1$s TO _old, _new TO %1$s".formatted(table));
          return null;
        });
    awaitBlocked(2);
    tool.execute("UNLOCK TABLES");
    rename.get();
  }

  @Override
  protected long blockedSessions() throws SQLException {
    return Server.number(
        "SELECT COUNT(*) FROM information_schema.processlist"
            + (" WHERE state = 'Waiting for table metadata lock' AND db = '" + database + "'"));
  }

  @Test
  void changesUnderWriteLockAreComplete() throws Exception {
    assertUnaffectedByRebuild(
        "meta",
        () -> {
          try {
            return log.acquireWriteLockForRetry(empty, 10);
          } finally {
            log.releaseWriteLock();
          }
        });
  }
}
