package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.harness.Flow;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests that writes resume after a failover as soon as a server accepts them. */
@Timeout(120)
@Suite.Failover
final class PostgresFailoverTest {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresFailoverTest.class);
  private final Route route = new Route();

  /**
   * Rowan needs up to 11 s to recover; the rest is a margin for slow machines. Without Rowan's
   * failover handling, recovery would take between 30 s and 30 min.
   */
  private static final Duration SOON = Duration.ofSeconds(25);

  private final String database = Server.newDatabase();

  private RevisionLog open(String hosts) throws LogException {
    return Server.open(hosts, database, Server.login());
  }

  private static boolean appends(RevisionLog log, Batch batch) {
    try {
      log.append(batch);
      return true;
    } catch (LogException e) {
      LOG.trace("not yet", e);
      return false;
    }
  }

  /**
   * The pool is full of connections to a server that rejects writes, for example because a DNS
   * update was delayed.
   */
  @Test
  void readOnlyConnectionsAreEvictedFromPool() throws Exception {
    String setting = "ALTER DATABASE " + database + " %s default_transaction_read_only";
    try (RevisionLog log = open(Server.host())) {
      Batches batches = new Batches(log.head());
      Batch waiting = batches.next(batches.put("a", "1"));
      Server.execute("postgres", setting.formatted("SET") + " = on");
      Server.endSessions(database);
      await()
          .untilAsserted(() ->
              assertThatThrownBy(() -> log.append(waiting))
                  .isInstanceOf(LogException.Unavailable.class)
                  .hasMessageContaining("does not accept writes"));
      fillPool(log);

      Server.execute("postgres", setting.formatted("RESET"));

      await().atMost(SOON).until(() -> appends(log, waiting));
      assertThat(log.head()).isEqualTo(batches.head());
    }
  }

  /** Blocks five reads on a lock so that each occupies a connection. */
  private void fillPool(RevisionLog log) throws Exception {
    String waiting =
        "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = '"
            + database
            + "'";
    try (Connection holder = Server.connect(database);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      holder.createStatement().execute("BEGIN READ WRITE; LOCK TABLE log");
      // Start one read at a time. HikariCP can open too few connections for simultaneous callers,
      // one of which then waits until a connection is returned.
      for (int i = 1; i <= 5; i++) {
        int started = i;
        var _ = threads.submit(() -> log.rows(new long[] {1}));
        await().until(() -> Server.number("postgres", waiting) == started);
      }
      holder.createStatement().execute("ROLLBACK");
    }
    assertThat(Server.sessions(database)).isGreaterThanOrEqualTo(5);
  }

  @Test
  void unresponsiveHostIsSkipped() throws Exception {
    // Create the database first, so that the test waits for the unresponsive host only once.
    open(Server.host()).close();
    route.set(Flow.Mode.HOLD);
    try (TcpProxy silent = TcpProxy.to(Server.port(), route);
        RevisionLog log = open(silent.host() + "," + Server.host())) {
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("a", "1")));

      assertThat(log.head()).isEqualTo(batches.head());
    }
  }

  @Test
  void logFailsOverWithinSecondsWhenHostBecomesUnreachable() throws Exception {
    try (TcpProxy first = TcpProxy.to(Server.port(), route);
        RevisionLog log = open(first.host() + "," + Server.host())) {
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("a", "1")));
      Batch waiting = batches.next(batches.put("b", "1"));

      route.set(Flow.Mode.HOLD);

      await().atMost(SOON).until(() -> appends(log, waiting));
      assertThat(log.head()).isEqualTo(batches.head());
    }
  }

  /** A host name may resolve to several servers, or to both IPv4 and IPv6 addresses. */
  @Test
  void everyAddressOfAHostNameIsTried() throws Exception {
    try (TcpProxy second = TcpProxy.to(Server.port(), route);
        RevisionLog log = open(TwoAddresses.HOST + ":" + second.port())) {
      assertThat(log.head().revision()).isEqualTo(1);
    }
  }

  @Test
  void serverErrorIsReportedInPreferenceToConnectionFailure() throws IOException {
    String closed;
    try (TcpProxy relay = TcpProxy.to(Server.port(), route)) {
      closed = relay.host();
    }

    assertThatThrownBy(() ->
            new PostgresDatabase(Server.host() + "," + closed, "missing_one", Server.login())
                .checkExists())
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("missing_one");
  }
}
