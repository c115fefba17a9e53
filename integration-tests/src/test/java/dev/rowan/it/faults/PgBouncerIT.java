package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.PgBouncer;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests two instances that share a PostgreSQL database through PgBouncer in transaction mode. Some
 * tests add a third instance.
 */
@Suite.Databases
final class PgBouncerIT {
  /** The size of PgBouncer's pool. The two instances together open more connections than this. */
  private static final int POOL = 4;

  private static final int EVENTS = 20;

  /**
   * Part of the warning that Rowan logs if the database server doesn't sync its commits to disk.
   */
  private static final String NO_SYNC_WARNING = "may lose acknowledged writes in a crash";

  /**
   * The maximum delay of a watch event: the longest polling interval (one second), plus some slack
   * for a busy machine.
   */
  private static final Duration EVENT_MAX = Duration.ofSeconds(3);

  private String direct;
  private PgBouncer bouncer;
  private Server second;
  private AuditedServer audited;

  @BeforeEach
  void start() {
    direct = PostgresServer.shared().newDatabase();
    bouncer = PgBouncer.inFrontOf(direct, POOL);
    audited = AuditedServer.open(Rowan.over(bouncer.endpoint(direct)));
    second =
        Rowan.inOwnDirectory(
            bouncer.endpoint(direct),
            // These flags suppress slow-request warnings, which are irrelevant to these tests.
            "--warning-unary-request-duration=1h",
            "--warning-apply-duration=1h");
  }

  @AfterEach
  void stop() {
    if (audited != null) {
      second.close();
      audited.close();
      bouncer.close();
    }
  }

  /**
   * The instances get no notifications through the pooler, so they must poll. Polling must not
   * cause warnings in Rowan's or PgBouncer's log.
   */
  @Test
  void eventsFromOneInstanceReachWatchersOnOtherInstances() {
    try (Server beside = Rowan.over(direct);
        Client client = audited.server().client();
        StallDetector stalls = new StallDetector();
        ResumingWatcher onSecond = ResumingWatcher.from(second, 2);
        ResumingWatcher onBeside = ResumingWatcher.from(beside, 2)) {
      for (int i = 0; i < EVENTS; i++) {
        long put = client.kv().put(Requests.put("k", "v" + i).build()).getHeader().getRevision();
        long started = System.nanoTime();
        onSecond.awaitRevision(put);
        onBeside.awaitRevision(put);
        Duration took = Duration.ofNanos(System.nanoTime() - started);
        assertThat(took).isLessThan(EVENT_MAX.plus(stalls.longest()));
      }
    }
    assertThat(second.process().log()).containsOnlyOnce("connected through a pooler");
    // This warning is expected, because the test database doesn't sync to disk.
    assertThat(second.process().log()).contains(NO_SYNC_WARNING);
    assertThat(second.process().log().lines())
        .filteredOn(line -> !line.contains(NO_SYNC_WARNING))
        .noneMatch(line -> line.contains("\"level\":\"warn\""))
        .noneMatch(line -> line.contains("\"level\":\"error\""));
    assertThat(bouncer.log()).doesNotContain("WARNING", "prepared statement");
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /**
   * Like pg_dump, the test clears the search path on connections that the pooler later hands to
   * Rowan.
   */
  @Test
  void writesSucceedAfterAnotherClientEmptiesSearchPath() throws SQLException {
    String through = bouncer.endpoint(direct).replace("postgres://postgres@", "jdbc:postgresql://");
    Properties login = new Properties();
    login.put("user", "postgres");
    login.put("prepareThreshold", "0");
    try (Connection dump = DriverManager.getConnection(through, login)) {
      for (int i = 0; i < 4 * POOL; i++) {
        execute(dump, "SELECT set_config('search_path', '', false)");
      }
    }
    try (Server third = Rowan.over(bouncer.endpoint(direct));
        Client client = third.client();
        Client other = second.client()) {
      for (int i = 0; i < EVENTS; i++) {
        var _ = client.kv().put(Requests.put("k", "v" + i).build());
        var _ = other.kv().put(Requests.put("k", "w" + i).build());
      }
    }
    assertThat(second.process().log()).doesNotContain("does not exist");
  }

  @Test
  void killingAndRestartingPoolerUnderLoadLosesNoWrites() {
    List<Write> writes = new ArrayList<>();
    try (Load first = Load.throughFailures(audited.server(), audited.random());
        Load other = Load.throughFailures(second, audited.random())) {
      first.awaitEachAcknowledged();
      other.awaitEachAcknowledged();
      bouncer.kill();
      first.awaitEachFailed();
      bouncer.startAgain();
      first.awaitEachAcknowledged();
      other.awaitEachAcknowledged();
      writes.addAll(first.stop());
      writes.addAll(other.stop());
    }
    audited.check(writes);
    audited.checkFullReplay();
    // Ignore Rowan's own notice about the pooler, which also mentions prepared statements.
    String log = second.process().log().replace("Rowan does not use prepared statements", "");
    assertThat(log).doesNotContain("prepared statement");
  }
}
