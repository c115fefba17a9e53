package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.Timeline;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how a server is chosen among fake hosts, whose connections are in-memory SQLite databases.
 */
final class HostsTest {
  private static final String LOCKED = "locked";

  // These two hosts contain different stores. The abandoned store has the later epoch.
  private static final String RESTORED = "restored";
  private static final String ABANDONED = "abandoned";

  private final Map<Connection, String> hosts = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> unlocked = new CompletableFuture<>();

  @AfterEach
  void unlock() {
    unlocked.complete(null);
  }

  /**
   * Returns a dialect in which every host accepts writes, but queries to the locked host fail or
   * block.
   */
  private Hosts.Dialect dialect(long fingerprint, boolean waits) {
    return new Hosts.Dialect() {
      @Override
      public @Nullable String name(String host) {
        return null;
      }

      @Override
      public boolean acceptsWrites(Connection connection) {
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
        String host = hosts.get(connection);
        if (host.equals(RESTORED) || host.equals(ABANDONED)) {
          var timeline = new Timeline("", host, "");
          var epoch = new Epoch(host.equals(ABANDONED) ? 2 : 1, timeline);
          var primary = new Primary(host.hashCode(), timeline, false);
          return new Candidate(primary, host.hashCode(), epoch, null, false);
        }
        var primary = new Primary(fingerprint, new Timeline("", "one", ""), false);
        return new Candidate(primary, 0, null, null, false);
      }

      @Override
      public SQLException explain(List<SQLException> failures) {
        return failures.getFirst();
      }
    };
  }

  private String elect(long fingerprint, boolean waits) throws SQLException {
    try (var election = new Hosts(List.of(LOCKED, "healthy"), dialect(fingerprint, waits));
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
  void unreadableClusterMemberIsSkipped(boolean waits) throws SQLException {
    assertThat(elect(Primary.ANY, waits)).isEqualTo("healthy");
  }

  @Test
  void hostSelectionFailsIfStandaloneServerIsUnreadable() {
    assertThatThrownBy(() -> elect(1, false)).hasMessageContaining("Lock wait");
  }

  @Test
  void callToPreviousAddressIsAbortedOnlyAfterServerChanges() throws IOException, SQLException {
    List<Hosts.Address> asked = new CopyOnWriteArrayList<>();
    try (var server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
        var election = new Hosts(List.of("one", "other"), dialect(1, false))) {
      election.connect(address -> loginAt("one", address, asked)).connection().close();
      try (var call = new AddressedSocket("127.0.0.1", asked.getFirst().socketGroup())) {
        call.connect(new InetSocketAddress(server.getLocalPort()), 0);

        election.connect(address -> loginAt("other", address, asked)).connection().close();

        assertThat(call.isClosed()).isFalse();
        election.serverChanged();
        assertThat(call.isClosed()).isTrue();
      }
    }
  }

  @Test
  void differentStoresAreNotOrderedByTheirEpochs() {
    try (var election = new Hosts(List.of(ABANDONED, RESTORED), dialect(1, false))) {
      assertThatThrownBy(() -> election.connect(this::login))
          .hasMessageContaining("several hosts accept writes");
    }
  }

  @Test
  void instanceDoesNotSwitchToServerWithDifferentStore() throws SQLException {
    List<Hosts.Address> asked = new CopyOnWriteArrayList<>();
    try (var election = new Hosts(List.of(ABANDONED, RESTORED), dialect(1, false))) {
      election.connect(address -> loginAt(RESTORED, address, asked)).connection().close();

      election.timedOut(true);
      try (Connection chosen = election.connect(this::login).connection()) {
        assertThat(hosts.get(chosen)).isEqualTo(RESTORED);
      }
      assertThatThrownBy(() -> election.connect(address -> loginAt(ABANDONED, address, asked)))
          .hasMessageContaining(
              "contains a different store from the one that this instance serves");
    }
  }

  private Hosts.Session loginAt(String running, Hosts.Address address, List<Hosts.Address> asked)
      throws SQLException {
    if (!address.host().equals(running)) {
      throw new SQLException("refused");
    }
    asked.add(address);
    return login(address);
  }

  @Test
  void lockTimeoutSwitchesToAnotherClusterMember() throws SQLException {
    try (var election = new Hosts(List.of("one", "other"), dialect(Primary.ANY, false))) {
      election.connect(this::login).connection().close();

      election.lockTimedOut();

      try (Connection chosen = election.connect(this::login).connection()) {
        assertThat(hosts.get(chosen)).isEqualTo("other");
      }
    }
  }

  @Test
  void promotedStandbyIsFoundDespiteUnresponsiveHost() throws SQLException {
    var logins = new AtomicInteger();
    Hosts.Login login =
        address -> {
          if (address.host().equals("silent")) {
            unlocked.join();
          }
          return new Hosts.Session(login(address).connection(), logins.incrementAndGet() > 1);
        };

    try (var election = new Hosts(List.of("silent", "standby"), dialect(1, false));
        Connection chosen = election.connect(login).connection()) {
      assertThat(hosts.get(chosen)).isEqualTo("standby");
      assertThat(election.isUnreachable()).isFalse();
    }
  }
}
