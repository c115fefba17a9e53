package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that timeouts configured by the operator apply to short statements but not to Rowan's
 * long-running operations.
 */
@Timeout(120)
@Suite.Databases
final class PostgresTimeoutsTest {
  private final String database = Server.newDatabase();
  private FailoverLog log;

  @BeforeEach
  void open() throws LogException {
    log = Server.open(database);
  }

  @AfterEach
  void close() {
    log.close();
  }

  /** Sets a timeout to half a second for all new sessions. */
  private void limit(String timeout) throws SQLException {
    Server.execute("postgres", "ALTER DATABASE " + database + " SET " + timeout + " = '500ms'");
  }

  /**
   * Asserts that the call succeeds even though a table lock blocks it for twice the configured
   * timeout.
   */
  private void assertExemptFromTimeouts(String table, Callable<?> call) throws Exception {
    String waiting =
        "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
            + " AND now() - query_start > interval '1 s' AND datname = '"
            + database
            + "'";
    try (Connection holder = Server.connect(database);
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      holder.setAutoCommit(false);
      holder.createStatement().execute("LOCK TABLE " + table);
      limit("statement_timeout");
      limit("transaction_timeout");
      Future<?> calling = threads.submit(call);
      await().until(() -> calling.isDone() || Server.number("postgres", waiting) == 1);
      holder.rollback();
      calling.get();
    }
  }

  @Test
  void defragmentationIsExemptFromServerTimeouts() throws Exception {
    assertExemptFromTimeouts("log", () -> log.defragment());
  }

  /**
   * Opens a log with the given pooler option. Behind a pooler Rowan can't use session settings,
   * because they would leak to other clients.
   */
  private FailoverLog open(String pooler) throws LogException {
    Map<String, String> properties = new HashMap<>(Server.login());
    properties.put("pooler", pooler);
    return Server.open(Server.host(), database, properties);
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "true"})
  void loadingTheLogIsExemptFromServerTimeouts(String pooler) throws Exception {
    try (FailoverLog loading = open(pooler)) {
      assertExemptFromTimeouts("log", () -> LoadedLog.from(loading));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "true"})
  void bulkLoadIsExemptFromServerTimeouts(String pooler) throws Exception {
    Batches rows = new Batches(log.head());
    try (FailoverLog empty = open(pooler)) {
      assertExemptFromTimeouts(
          "log",
          () -> {
            try (BulkLoad bulkLoad = empty.beginBulkLoad()) {
              bulkLoad.add(List.of(rows.put("a", "1")), List.of());
              return bulkLoad.finish(2, -1, 1);
            }
          });
    }
    assertThat(log.head().revision()).isEqualTo(2);
  }

  @Test
  void readingKineTableIsExemptFromServerTimeouts() throws Exception {
    Server.execute(database, "CREATE TABLE kine (id BIGSERIAL PRIMARY KEY)");
    Endpoint endpoint = new Endpoint.Postgres(Server.host(), database, Server.login());

    assertExemptFromTimeouts(
        "kine",
        () -> {
          try (KineTable kine = endpoint.openKine()) {
            return kine.revision();
          }
        });
  }

  /** The server needs four seconds for the batch, so the first attempts to append it time out. */
  @Test
  void largeDeletionSucceedsDespiteServerAndSocketTimeouts() throws Exception {
    Server.execute(
        database,
        "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS"
            + " 'BEGIN PERFORM pg_sleep(0.08); RETURN NEW; END';"
            + " CREATE TRIGGER slow BEFORE INSERT ON log FOR EACH ROW EXECUTE FUNCTION slow()");
    limit("statement_timeout");
    Batches batches = new Batches(log.head());
    Batch batch =
        batches.next(IntStream.range(0, 50).mapToObj(i -> batches.delete("key" + i)).toList());
    Map<String, String> properties = new HashMap<>(Server.login());
    properties.put("socketTimeout", "1");
    try (FailoverLog impatient = Server.open(Server.host(), database, properties)) {
      assertThatThrownBy(() -> impatient.append(batch)).isInstanceOf(LogException.class);
      await()
          .ignoreExceptionsInstanceOf(LogException.class)
          .untilAsserted(() -> impatient.append(batch));
    }
    assertThat(log.head()).isEqualTo(batches.head());
  }

  @Test
  void listenerIsExemptFromIdleSessionTimeout() throws Exception {
    Batches batches = new Batches(log.head());
    assertThat(log.awaitAppend(Duration.ofMillis(100))).isEqualTo(SharedLog.NO_NOTIFICATION);
    limit("idle_session_timeout");
    try (FailoverLog other = Server.open(database)) {
      assertThat(other.awaitAppend(Duration.ofSeconds(1))).isEqualTo(SharedLog.NO_NOTIFICATION);

      log.append(batches.next(batches.put("a", "1")));

      assertThat(other.awaitAppend(Duration.ofSeconds(20))).isEqualTo(batches.head().position());
    }
  }

  /** Rowan's own lock timeout applies only to acquiring the write lock. */
  @Test
  void appendUnderWriteLockHonorsServerLockTimeout() throws Exception {
    Batches batches = new Batches(log.head());
    Batch batch = batches.next(batches.put("a", "1"));
    limit("lock_timeout");
    try (FailoverLog limited = Server.open(database);
        Connection holder = Server.connect(database)) {
      holder.setAutoCommit(false);
      assertThat(limited.acquireWriteLock(limited.head(), 100)).isNotNull();
      holder.createStatement().execute("LOCK TABLE log IN SHARE MODE");

      assertThatThrownBy(() -> limited.append(batch)).isInstanceOf(LogException.Unavailable.class);
    }
  }
}
