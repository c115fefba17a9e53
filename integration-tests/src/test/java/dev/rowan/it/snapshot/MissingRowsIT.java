package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;

/** Tests the case where a key is in the index but its row is missing from the database. */
@Suite.Backup
final class MissingRowsIT {

  @Test
  void snapshotFailsIfRowIsMissingFromDatabase() throws SQLException {
    String endpoint = PostgresServer.shared().newDatabase();
    try (Server rowan = Embedded.over(endpoint);
        Connection connection = PostgresServer.connect(endpoint);
        Statement statement = connection.createStatement()) {
      Tools.etcdctl(rowan, "put", "a", "1");
      Tools.etcdctl(rowan, "put", "b", "2");
      Tools.save(rowan);

      statement.execute("DELETE FROM log WHERE key = 'a'");

      assertThatThrownBy(() -> Tools.save(rowan)).hasMessageContaining("Internal");
    }
  }
}
