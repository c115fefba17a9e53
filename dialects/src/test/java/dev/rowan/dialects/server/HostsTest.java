package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.Timeline;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Elections among hosts whose connections are in-memory SQLite databases. */
final class HostsTest {
  private static final String LOCKED = "locked";

  private final Map<Connection, String> hosts = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> unlocked = new CompletableFuture<>();

  @AfterEach
  void unlock() {
    unlocked.complete(null);
  }

  /** Every host accepts writes, and the queries of one of them fail or wait. */
  private String elect(long fingerprint, boolean waits) throws SQLException {
    var dialect =
        new Hosts.Dialect() {
          @Override
          public @Nullable String name(String host) {
            return null;
          }

          @Override
          public boolean takesWrites(Connection connection) {
            return true;
          }

          @Override
          public Candidate examine(Connection connection) throws SQLException {
            if (hosts.get(connection).equals(LOCKED)) {
              if (waits) {
                unlocked.join();
              }
              throw new SQLException("Lock wait timeout exceeded");
            }
            var primary = new Primary(fingerprint, new Timeline("", "one", ""), false);
            return new Candidate(primary, null, null, false);
          }

          @Override
          public SQLException explain(List<SQLException> failures) {
            return failures.getFirst();
          }
        };
    try (var election = new Hosts(List.of(LOCKED, "healthy"), dialect);
        Connection chosen = election.connect(this::login).connection()) {
      return hosts.get(chosen);
    }
  }

  private Hosts.Session login(Hosts.Address address) throws SQLException {
    Connection connection = DriverManager.getConnection("jdbc:sqlite::memory:");
    hosts.put(connection, address.host());
    return new Hosts.Session(connection, true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clusterMemberThatCannotBeReadIsLeftOut(boolean waits) throws SQLException {
    assertThat(elect(Primary.ANY, waits)).isEqualTo("healthy");
  }

  @Test
  void otherServerThatCannotBeReadMayBeTheNewestPrimary() {
    assertThatThrownBy(() -> elect(1, false)).hasMessageContaining("Lock wait");
  }
}
