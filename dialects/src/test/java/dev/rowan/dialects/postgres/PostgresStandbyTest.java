package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RepeatingTask;
import dev.rowan.dialects.SharedLog;
import dev.rowan.harness.Suite;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a server whose synchronous standby is missing. Commits wait for the standby only in
 * databases that enable synchronous_commit, which is local by default on the test server.
 */
@Timeout(120)
@Suite.Failover
final class PostgresStandbyTest {
  private static final String STANDBY = "wait_event = 'SyncRep'";
  private static final String LOCK = "wait_event_type = 'Lock'";

  private final String database = Server.newDatabase();
  private final String theirs = Server.newDatabase();
  private SharedLog log;
  private Batches batches;
  private RepeatingTask notifying;

  /**
   * Another application sends a notification and commits. That commit waits for the standby
   * throughout each test.
   */
  @BeforeEach
  void loseStandby() throws Exception {
    log = Server.open(database);
    batches = new Batches(log.head());
    Server.execute("postgres", "CREATE DATABASE " + theirs);
    Server.execute(theirs, "CREATE TABLE theirs (x int)");
    Server.execute("postgres", "ALTER SYSTEM SET synchronous_standby_names = 'missing'");
    Server.execute("postgres", "SELECT pg_reload_conf()");
    String commit = "SET synchronous_commit = on; INSERT INTO theirs VALUES (1); NOTIFY theirs";
    notifying = new RepeatingTask(() -> Server.execute(theirs, commit));
    await().until(() -> waiting(theirs, STANDBY) == 1);
  }

  private static void disableSynchronousStandby() throws SQLException {
    Server.execute("postgres", "ALTER SYSTEM RESET synchronous_standby_names");
    Server.execute("postgres", "SELECT pg_reload_conf()");
  }

  @AfterEach
  void stop() throws SQLException {
    disableSynchronousStandby();
    notifying.close();
    log.close();
  }

  private static String select(String what, String where, String reason) {
    return "SELECT %s FROM pg_stat_activity WHERE datname = '%s' AND %s"
        .formatted(what, where, reason);
  }

  /** Counts the sessions in a database that are waiting for the given reason. */
  private static long waiting(String where, String reason) throws SQLException {
    return Server.number("postgres", select("count(*)", where, reason));
  }

  /**
   * A transaction that sends a notification holds a server-wide lock until its commit completes.
   */
  @Test
  void appendsDoNotWaitForNotificationsInOtherDatabases() throws Exception {
    // An instance sends notifications only after its own LISTEN has succeeded.
    assertThat(log.awaitAppend(Duration.ofMillis(100))).isEqualTo(SharedLog.NO_NOTIFICATION);

    log.append(batches.next(batches.put("a", "1")));

    assertThat(log.head()).isEqualTo(batches.head());
  }

  /**
   * The session of the first append attempt keeps waiting for the standby even after its client has
   * disconnected. The retry blocks on the row that the first attempt inserted.
   */
  @Test
  void appendWaitsForStandbyWithoutPilingUpSessions() throws Exception {
    String set = "ALTER DATABASE " + database + " SET ";
    Server.execute("postgres", set + "synchronous_commit = on");
    Server.execute("postgres", set + "client_connection_check_interval = '200ms'");
    Map<String, String> impatient = new HashMap<>(Server.login());
    impatient.put("socketTimeout", "2");
    Batch batch = batches.next(batches.put("a", "1"));
    try (SharedLog waiting = Server.open(Server.host(), database, impatient)) {
      assertThatThrownBy(() -> waiting.append(batch)).isInstanceOf(LogException.class);
      assertThatThrownBy(() -> waiting.append(batch)).isInstanceOf(LogException.class);
      await().until(() -> waiting(database, LOCK) == 0);
      assertThat(waiting(database, STANDBY)).isEqualTo(1);

      // Terminating the session aborts its wait and makes the commit visible to all sessions.
      Server.execute("postgres", select("pg_terminate_backend(pid)", database, STANDBY));
      await().until(() -> log.head().equals(batches.head()));
      assertThatThrownBy(() -> waiting.append(batch)).isInstanceOf(LogException.class);

      disableSynchronousStandby();
      await()
          .ignoreExceptionsInstanceOf(LogException.class)
          .until(() -> {
            waiting.append(batch);
            return true;
          });
    }
    assertThat(log.head()).isEqualTo(batches.head());
  }
}
