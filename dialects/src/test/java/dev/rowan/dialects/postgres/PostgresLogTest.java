package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.server.ServerDatabase;
import dev.rowan.dialects.server.ServerLogContract;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Suite.Ci
final class PostgresLogTest extends ServerLogContract {
  private final Map<String, String> login = new HashMap<>(Server.login());

  PostgresLogTest() throws SQLException, LogException {
    super(Server.newStore());
  }

  @Override
  protected String newDatabase() {
    return Server.newDatabase();
  }

  @Override
  protected ServerDatabase database(String name) {
    return new PostgresDatabase(Server.host(), name, login);
  }

  @Override
  protected ServerDatabase database(String name, String user, String password) {
    return new PostgresDatabase(Server.host(), name, Map.of("user", user, "password", password));
  }

  @Override
  protected String host() {
    return Server.host();
  }

  @Override
  protected ServerDatabase databaseWithLongTimeouts(String host) {
    Map<String, String> options = new HashMap<>(login);
    options.putAll(
        Map.of("connectTimeout", "3600", "socketTimeout", "3600", "cancelSignalTimeout", "3600"));
    return new PostgresDatabase(host, database, options);
  }

  @Override
  protected void createUser(String name, String password) throws SQLException {
    Server.execute("postgres", "CREATE ROLE " + name + " LOGIN PASSWORD '" + password + "'");
  }

  @Override
  public void execute(String databaseName, String sql) throws SQLException {
    Server.execute(databaseName.isEmpty() ? "postgres" : databaseName, sql);
  }

  @Override
  protected void killSession() throws SQLException {
    Server.execute(
        "postgres",
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '"
            + database
            + "' AND application_name = 'rowan' AND state = 'active'");
  }

  @Test
  void liveInstancesAreListedInJoinOrder() throws Exception {
    InstanceRow first = new InstanceRow(7, 1, "first", List.of("http://first:2379"));
    InstanceRow second = new InstanceRow(3, 2, "second", List.of());
    log.announce(first);

    assertThat(log.announce(second)).containsExactly(first, second);
    assertThat(log.announce(first)).containsExactly(first, second);
    Server.execute(database, "UPDATE instance SET seen = now() - interval '11 s' WHERE id = 7");
    assertThat(log.announce(second)).containsExactly(second);
    assertThat(log.announce(first)).containsExactly(first, second);
    log.leave(first);
    assertThat(log.announce(second)).containsExactly(second);
  }

  /** The trigger hides the heartbeat, like a proxy that sends reads to a lagging standby. */
  @Test
  void heartbeatFailsUnlessItCanBeReadBack() throws Exception {
    Server.execute(
        database,
        "CREATE FUNCTION hide() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';"
            + "CREATE TRIGGER hide BEFORE INSERT ON instance FOR EACH ROW EXECUTE FUNCTION hide()");

    assertThatThrownBy(() -> log.announce(new InstanceRow(1, 1, "a", List.of())))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("disable its load balancing");
  }

  @Test
  void appendNotifiesOnlyOtherInstances() throws Exception {
    Duration soon = Duration.ofMillis(100);
    Duration longTimeout = Duration.ofSeconds(20);
    try (SharedLog other = open()) {
      assertThat(log.awaitAppend(soon)).isEqualTo(SharedLog.NO_NOTIFICATION);
      assertThat(other.awaitAppend(soon)).isEqualTo(SharedLog.NO_NOTIFICATION);
      log.append(batches.next(batches.put("a", "1")));

      assertThat(other.awaitAppend(longTimeout)).isEqualTo(batches.head().position());
      assertThat(log.awaitAppend(soon)).isEqualTo(SharedLog.NO_NOTIFICATION);
    }
  }

  @Test
  void writeLockIsExclusiveButNotRequiredToAppend() throws Exception {
    try (SharedLog other = open()) {
      Head before = batches.head();
      assertThat(take(log)).isNotNull();
      assertThat(take(other)).isNull();
      other.append(batches.next(batches.put("a", "1")));
      log.releaseWriteLock();

      Changes changes = Objects.requireNonNull(other.acquireWriteLock(before, 100));
      assertThat(changes.head()).isEqualTo(batches.head());
      assertThat(changes.rows()).hasSize(1);
      other.releaseWriteLock();
      other.releaseWriteLock();
      assertThat(take(log)).isNotNull();
      log.releaseWriteLock();
    }
  }

  @Test
  void appendReportsThatItBypassedWriteLock() throws Exception {
    try (SharedLog other = open()) {
      other.append(batches.next(batches.put("a", "1")));
      assertThat(other.bypassedWriteLock()).isFalse();

      assertThat(take(log)).isNotNull();
      other.append(batches.next(batches.put("a", "2")));
      log.releaseWriteLock();

      assertThat(other.bypassedWriteLock()).isTrue();
      assertThat(other.bypassedWriteLock()).as("reported only once").isFalse();
    }
  }

  @Test
  void appendSucceedsIfRoleMayNotUseAdvisoryLocks() throws Exception {
    createUser("lockless", "secret");
    execute(
        database,
        "GRANT ALL ON ALL TABLES IN SCHEMA public TO lockless;"
            + "REVOKE ALL ON FUNCTION pg_try_advisory_xact_lock_shared(bigint) FROM PUBLIC");
    try (SharedLog restricted =
        Server.open(Server.host(), database, Map.of("user", "lockless", "password", "secret"))) {
      restricted.append(batches.next(batches.put("a", "1")));
    }

    assertThat(log.head()).isEqualTo(batches.head());
  }

  @Test
  void appendReleasesWriteLock() throws Exception {
    try (SharedLog other = open()) {
      assertThat(take(log)).isNotNull();
      log.append(batches.next(batches.put("a", "1")));

      Changes changes = Objects.requireNonNull(take(other));
      assertThat(changes.head()).isEqualTo(batches.head());
      log.releaseWriteLock();
      assertThat(take(log)).as("it has ended its own turn only").isNull();
      other.releaseWriteLock();
    }
  }

  @Test
  void conflictingAppendReleasesWriteLock() throws Exception {
    try (SharedLog other = open()) {
      Batches stale = new Batches(batches.head());
      Batch late = stale.next(stale.put("a", "1"));
      assertThat(take(log)).isNotNull();
      other.append(batches.next(batches.put("b", "1")));
      assertThatThrownBy(() -> log.append(late)).isInstanceOf(LogException.Conflict.class);

      assertThat(take(other)).isNotNull();
      other.append(batches.next(batches.put("b", "2")));
      assertThat(log.head()).isEqualTo(batches.head());
    }
  }

  /**
   * Each revision has five rows. The first case fits into one page, the next two reach the row
   * limit, and the last reaches the byte limit.
   */
  @ParameterizedTest
  @CsvSource({"300, 10, 1000, 300", "300, 10, 102, 105", "300, 10, 3, 5", "20, 1048576, 1000, 15"})
  void acquiringWriteLockReturnsFirstPageOfChanges(
      int count, int valueBytes, int rowsMax, int first) throws Exception {
    try (SharedLog other = open()) {
      Head before = batches.head();
      List<LogRow> written = new ArrayList<>();
      ByteString value = ByteString.copyFrom(new byte[valueBytes]);
      for (int i = 0; i < count; i++) {
        LogRow row =
            i % 5 == 0
                ? batches.put("k" + i, "")
                : batches.sameRevision(written.getLast(), "k" + i);
        written.add(new LogRow(row.id(), row.key(), value, row.revision(), 1, 0));
      }
      other.append(batches.next(written));

      Changes page = Objects.requireNonNull(log.acquireWriteLock(before, rowsMax));
      log.releaseWriteLock();

      assertThat(page.rows()).hasSize(first);
      List<LogRow> read = new ArrayList<>(page.rows());
      while (page.more()) {
        page = log.changesSince(page.head(), rowsMax);
        read.addAll(page.rows());
      }
      assertThat(read).isEqualTo(written);
      assertThat(page.head()).isEqualTo(batches.head());
    }
  }

  @Test
  void appendSucceedsAfterLargeCatchUpUnderWriteLock() throws Exception {
    try (SharedLog other = open()) {
      Head before = batches.head();
      for (int i = 0; i <= RenderedStatement.VALUE_ROWS; i++) {
        other.append(batches.next(batches.put("a", "" + i)));
      }
      Changes changes = Objects.requireNonNull(log.acquireWriteLock(before, 1_000));
      assertThat(changes.rows()).hasSize(RenderedStatement.VALUE_ROWS + 1);
      log.append(batches.next(batches.put("b", "1")));
      assertThat(other.head()).isEqualTo(batches.head());
    }
  }

  @Test
  void stalledInstanceLosesWriteLock() throws Exception {
    try (SharedLog other = open()) {
      assertThat(take(log)).isNotNull();
      await().until(() -> take(other) != null);
      other.releaseWriteLock();
      log.releaseWriteLock();
      assertThat(take(log)).isNotNull();
      log.releaseWriteLock();
    }
  }

  /** The session isn't idle, because the server is waiting to send the rest of the changes. */
  @Test
  void instanceThatStopsReceivingLosesWriteLock() throws Exception {
    Head known = batches.head();
    for (int i = 0; i < 15; i++) {
      log.append(batches.next(batches.put("large", "v".repeat(1_000_000))));
    }
    var route = new Route();
    try (ExecutorService threads = Executors.newSingleThreadExecutor();
        TcpProxy link = TcpProxy.to(Server.host(), route);
        SharedLog lost = Server.open(link.host(), database, login)) {
      route.responses().holdAfter(1_000_000);
      var locking = threads.submit(() -> lost.acquireWriteLock(known, 100));
      await().until(route.responses()::isHeld);
      route.requests().holdAfter(0);

      await().until(() -> take(log) != null);

      log.releaseWriteLock();
      route.restore();
      assertThat(locking.get()).isNull();
    }
  }

  @Test
  void appendsStopWaitingForStuckWriteLockUntilItIsFree() throws Exception {
    try (Connection stuck = Server.connect(database);
        Statement statement = stuck.createStatement()) {
      statement.execute("SELECT pg_advisory_lock(" + PostgresSchemaTest.WRITE_LOCK + ")");
      for (int i = 0; i < 5; i++) {
        assertThat(take(log)).isNull();
        log.append(batches.next(batches.put("a", "1")));
      }
      statement.execute("SELECT pg_advisory_unlock_all()");
    }

    assertThat(take(log)).as("the lock isn't requested").isNull();
    log.append(batches.next(batches.put("a", "2")));
    assertThat(take(log)).isNotNull();
    log.releaseWriteLock();
  }

  private @Nullable Changes take(SharedLog instance) {
    return instance.acquireWriteLock(batches.head(), 100);
  }

  @Test
  void loadContinuesAfterKeysThatExceedOnePage() throws Exception {
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      rows.add(batches.put(i % 3 == 0 ? "short" + i : "k".repeat(1_000_000) + i, ""));
      log.append(batches.next(rows.getLast()));
    }

    assertThat(LoadedLog.from(log).rows()).isEqualTo(rows);
  }

  @Test
  void notificationFromAnotherApplicationIsIgnored() throws Exception {
    assertThat(log.awaitAppend(Duration.ofMillis(100))).isEqualTo(SharedLog.NO_NOTIFICATION);
    Server.execute(database, "NOTIFY rowan, 'hello'");
    assertThat(log.awaitAppend(Duration.ofMillis(300))).isEqualTo(SharedLog.NO_NOTIFICATION);
  }

  @Test
  void listenerReconnectsAfterLosingItsConnection() throws Exception {
    Duration soon = Duration.ofMillis(100);
    try (SharedLog other = open()) {
      assertThat(log.awaitAppend(soon)).isEqualTo(SharedLog.NO_NOTIFICATION);
      assertThat(other.awaitAppend(soon)).isEqualTo(SharedLog.NO_NOTIFICATION);
      Server.execute(
          "postgres",
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query = 'LISTEN rowan'"
              + " AND datname = '"
              + database
              + "'");
      long notifiedPosition = SharedLog.NO_NOTIFICATION;
      for (int i = 0; notifiedPosition == SharedLog.NO_NOTIFICATION && i < 600; i++) {
        log.append(batches.next(batches.put("a", "1")));
        notifiedPosition = other.awaitAppend(soon);
      }

      assertThat(notifiedPosition).isEqualTo(batches.head().position());
    }
  }

  /**
   * Behind a pooler, Rowan can't override the isolation level. At a stricter level, the server
   * rolls back the second of two concurrent appends.
   */
  @ParameterizedTest
  @ValueSource(strings = {"repeatable read", "serializable"})
  void concurrentAppendsSucceedAtStricterIsolationLevels(String isolation) throws Exception {
    Server.execute(
        database,
        "ALTER DATABASE %s SET default_transaction_isolation = '%s'"
            .formatted(database, isolation));
    login.put(PostgresDatabase.POOLER, "true");

    raceInstances();
  }

  @Test
  void appendToReadOnlyDatabaseThrowsUnavailable() throws Exception {
    log.close();
    Server.execute(
        "postgres", "ALTER DATABASE " + database + " SET default_transaction_read_only = on");
    log = open();

    assertThatThrownBy(() -> log.append(batches.next(batches.put("a", "1"))))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("does not accept writes");
    assertThat(log.head().revision()).isEqualTo(1);
  }

  /** CFG-4. The table lock makes the VACUUM run as long as it would on a large table. */
  @Test
  void interruptCancelsVacuumOnServer() throws Exception {
    String vacuuming =
        "SELECT count(*) FROM pg_stat_activity WHERE datname = '"
            + database
            + "' AND state = 'active' AND query LIKE 'VACUUM%'";
    try (Connection holder = Server.connect(database);
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      holder.setAutoCommit(false);
      holder.createStatement().execute("LOCK TABLE log IN SHARE UPDATE EXCLUSIVE MODE");
      Future<?> defragmenting =
          threads.submit(() -> {
            log.defragment();
            return log;
          });
      await().until(() -> Server.number("postgres", vacuuming) == 1);

      log.interrupt();

      assertThatThrownBy(defragmenting::get).hasCauseInstanceOf(LogException.Unavailable.class);
      await().until(() -> Server.number("postgres", vacuuming) == 0);
    }
    log.append(batches.next(batches.put("a", "1")));
  }

  @Test
  void tableCreationErrorMentionsRequiredPrivilege() throws Exception {
    String name = newDatabase();
    execute("", "CREATE DATABASE " + name);
    execute(name, "REVOKE CREATE ON SCHEMA public FROM PUBLIC");
    createUser("rowan_guest", "p-1-Guest");

    assertThatThrownBy(() -> database(name, "rowan_guest", "p-1-Guest").openLog())
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("the user needs the CREATE privilege");
  }
}
