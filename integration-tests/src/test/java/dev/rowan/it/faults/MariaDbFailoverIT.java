package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.ReplicatedDatabase;
import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

@Suite.Failover
final class MariaDbFailoverIT extends FailoverContract {
  @Override
  ReplicatedDatabase startDatabase() {
    return ReplicatedDatabase.mariaDb();
  }

  @Test
  void promotingReplicaOfLivePrimaryIsLoggedAndLosesNoWrites() throws Exception {
    try (Server server = Rowan.over(database.endpoint())) {
      put(server, "before");
      database.awaitReplication();

      database.promote();
      long last = put(server, "on the source");

      await().until(() -> server.process().log().contains("several hosts accept writes"));
      database.primary().kill();
      assertThat(put(server, "after")).isEqualTo(last + 1);
      assertThat(keys(server)).containsExactly("after", "before", "on the source");
    }
  }

  @Test
  void newInstanceWaitsForPromotedReplicaToApplyItsRelayLog() throws Exception {
    int keys = 40;
    try (Server before = Rowan.over(database.endpoint())) {
      put(before, "kept");
      database.awaitReplication();
      MariaDbServer replica = (MariaDbServer) database.standby();
      replica.execute("STOP SLAVE SQL_THREAD");
      try (Connection connection = database.connect(replica);
          Statement statement = connection.createStatement()) {
        statement.execute("CREATE TRIGGER slow BEFORE INSERT ON log FOR EACH ROW DO SLEEP(0.4)");
      }
      IntStream.range(0, keys).forEach(i -> put(before, "key " + i));
    }
    long position = database.position(database.primary());
    await().until(this::hasReceivedAll);
    database.primary().kill();
    List.of(
            "SET GLOBAL slave_run_triggers_for_rbr=YES",
            "START SLAVE SQL_THREAD",
            "SET GLOBAL read_only=0")
        .forEach(((MariaDbServer) database.standby())::execute);

    try (Server after = Rowan.over(database.endpoint())) {
      assertThat(database.position(database.standby())).isGreaterThan(position);
      assertThat(keys(after)).hasSize(keys + 1);
    }
  }

  private boolean hasReceivedAll() throws SQLException {
    return column(database.primary(), "SHOW MASTER STATUS", "Position")
        .equals(column(database.standby(), "SHOW SLAVE STATUS", "Read_Master_Log_Pos"));
  }

  private String column(DatabaseServer server, String query, String name) throws SQLException {
    try (Connection connection = database.connect(server);
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      result.next();
      return result.getString(name);
    }
  }

  /**
   * After a table is recreated, Rowan can't rule out that another database host served the store in
   * the meantime, and that the writes on that host were lost. The revision must therefore be
   * bumped.
   */
  @Test
  void revisionIsBumpedAfterTableIsRecreatedWithSameData() throws Exception {
    String endpoint = database.endpoint(database.primary());
    try (Server server = Rowan.over(endpoint);
        Connection connection = database.connect(database.primary());
        Statement statement = connection.createStatement()) {
      long last = put(server, "before");
      assertThat(server.process().terminate()).isZero();
      statement.execute("DO SLEEP(1)");
      statement.execute("ALTER TABLE instance FORCE");

      server.process().startAgain();

      assertThat(put(server, "after")).isGreaterThan(last + 1_000_000);
    }
  }

  /**
   * Simulates a restore in progress: the dump has replaced the head table, but the log table is
   * still empty.
   */
  @Test
  void serverExitsWithoutWritingToHalfRestoredDump() throws Exception {
    try (Server server = Rowan.over(database.endpoint(database.primary()));
        Connection connection = database.connect(database.primary());
        Statement statement = connection.createStatement()) {
      put(server, "kept");
      long dumped = database.position(database.primary());
      put(server, "lost");
      server.process().suspend();
      statement.execute("DELETE FROM head WHERE position > " + dumped);
      statement.execute("DELETE FROM log");
      server.process().resume();

      assertThat(server.process().awaitExit()).isEqualTo(1);
      assertThat(database.position(database.primary())).isEqualTo(dumped);
    }
  }
}
