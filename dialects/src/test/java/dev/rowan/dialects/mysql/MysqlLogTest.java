package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.ScannedLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.server.ServerDatabase;
import dev.rowan.dialects.server.ServerLogContract;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

@Suite.Databases
final class MysqlLogTest extends ServerLogContract {
  private static final Logger LOG = LoggerFactory.getLogger(MysqlLogTest.class);

  MysqlLogTest() {
    super(Server.newDatabase());
  }

  @Override
  protected String newDatabase() {
    return Server.newDatabase();
  }

  @Override
  protected ServerDatabase database(String name) {
    return new MysqlDatabase(Server.host(), name, Server.login());
  }

  @Override
  protected ServerDatabase database(String name, String user, String password) {
    return new MysqlDatabase(Server.host(), name, Server.login(user, password));
  }

  @Override
  protected String host() {
    return Server.host();
  }

  @Override
  protected ServerDatabase databaseWithLongTimeouts(String host) {
    Map<String, String> options = new HashMap<>(Server.login());
    options.putAll(Map.of("connectTimeout", "3600000", "socketTimeout", "3600000"));
    return new MysqlDatabase(host, database, options);
  }

  @Override
  protected void createUser(String name, String password) throws SQLException {
    Server.execute("", "CREATE USER IF NOT EXISTS " + name + " IDENTIFIED BY '" + password + "'");
  }

  @Override
  public void execute(String databaseName, String sql) throws SQLException {
    Server.execute(databaseName, sql);
  }

  @Override
  protected void killSession() throws SQLException {
    long id =
        Server.number(
            "SELECT COALESCE(MAX(id), 0) FROM information_schema.processlist WHERE db = '"
                + database
                + "'");
    try {
      Server.execute("", "KILL " + id);
    } catch (SQLException e) {
      LOG.trace("it was gone already", e);
    }
  }

  /** An external test server may use a different KILL syntax. */
  @Override
  protected boolean killsSessions() {
    return Server.isOwn();
  }

  /** A full page skips the meta rows and heads, of which the driver has fetched only a few. */
  @Test
  void skippedResultsDoNotAffectLaterAppends() throws LogException {
    Head first = batches.head();
    for (int i = 0; i < 3 * MysqlReads.FETCHED_ROWS; i++) {
      ByteString id = ByteString.copyFromUtf8("lease" + i);
      log.append(batches.next(List.of(batches.put("k", "v")), new MetaRow("lease", id, id)));

      assertThat(log.changesSince(first, 1).rows()).hasSize(1);
      assertThat(log.head()).isEqualTo(batches.head());
      assertThat(log.acquireWriteLockForRetry(first, 1)).isNotNull();
    }
    log.releaseWriteLock();
  }

  /** Both reads fail at the first result of their packet, while the others are still unread. */
  @Test
  void failedReadOfChangesDoesNotAffectLaterAppends() throws LogException {
    Head first = batches.head();
    Head diverged =
        new Head(
            first.position(),
            first.revision(),
            first.compactRevision(),
            first.token() + 1,
            first.clusterId());
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      rows.add(batches.put("k" + i, "v"));
      log.append(batches.next(rows.getLast()));
      if (i % 2 == 0) {
        assertThat(log.acquireWriteLockForRetry(diverged, 100)).isNull();
      } else {
        assertThatThrownBy(() -> log.changesSince(diverged, 100))
            .isInstanceOf(LogException.Rewound.class);
      }
      assertThat(log.head()).isEqualTo(batches.head());
    }

    assertThat(log.changesSince(first, 100).rows()).isEqualTo(rows);
  }

  /** Escaping turns each quote character into two bytes, so these rows need several packets. */
  @Test
  void multiPacketBatchIsAppendedAtomically() throws LogException {
    byte[] escaped = new byte[3 << 19];
    Arrays.fill(escaped, (byte) '\'');
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      rows.add(batches.put(ByteString.copyFromUtf8("k" + i), ByteString.copyFrom(escaped)));
    }
    Batch batch = batches.next(rows);
    Batch late = new Batch(7, 1, 99, batch.revision(), -1, rows, List.of(), 0);

    assertThatThrownBy(() -> log.append(late)).isInstanceOf(LogException.Conflict.class);
    assertThat(LoadedLog.from(log).rows()).isEmpty();
    log.append(batch);

    assertThat(ScannedLog.from(log).rows()).isEqualTo(rows);
  }

  /** A key may be as large as an entire request (C-9 in docs/dev/contract.md). */
  @Test
  void keyOfMaximumEtcdRequestSizeIsStored() throws LogException {
    byte[] key = new byte[3 << 19];
    Arrays.fill(key, (byte) '\\');
    LogRow row = batches.put(ByteString.copyFrom(key), ByteString.EMPTY);

    log.append(batches.next(row));

    assertThat(log.rows(new long[] {row.id()})).containsExactly(row);
  }

  /** Another application has inserted the next head row in a transaction that it leaves open. */
  @Test
  void appendBlockedByLockTimesOut() throws Exception {
    Batch batch = batches.next(batches.put("a", "1"));
    try (Connection holder = Server.connect(database)) {
      holder.setAutoCommit(false);
      holder.createStatement().execute("INSERT INTO head VALUES (2, 2, -1, 5)");

      assertThatThrownBy(() -> log.append(batch)).isInstanceOf(LogException.Unavailable.class);

      holder.rollback();
    }
    log.append(batch);
    assertThat(log.head()).isEqualTo(batches.head());
  }

  @Test
  void holderOfWriteLockAppendsBeforeWaitingInstance() throws Exception {
    Head before = batches.head();
    Batch batch = batches.next(batches.put("a", "1"));
    Batch rival =
        new Batch(
            batch.expectedPosition(),
            batch.expectedToken(),
            99,
            before.revision(),
            -1,
            List.of(),
            List.of(),
            0);
    try (SharedLog other = open();
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      assertThat(log.acquireWriteLockForRetry(before, 100)).isNotNull();
      Future<?> waiting =
          threads.submit(() -> {
            other.append(rival);
            return other;
          });
      String inserts =
          "SELECT COUNT(*) FROM information_schema.processlist"
              + " WHERE db = '%s' AND info LIKE 'INSERT INTO head%%'".formatted(database);
      await().until(() -> waiting.isDone() || Server.number(inserts) > 0);

      log.append(batch);

      assertThatThrownBy(waiting::get).hasCauseInstanceOf(LogException.Conflict.class);
      assertThat(other.head()).isEqualTo(batches.head());
    }
  }

  @Test
  void writeLockReturnsChangesOfAppendThatItWaitedFor() throws Exception {
    Head before = batches.head();
    try (Connection other = Server.connect(database);
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      other.setAutoCommit(false);
      other.createStatement().execute("INSERT INTO head VALUES (2, 1, -1, 5)");
      var locking = threads.submit(() -> log.acquireWriteLockForRetry(before, 100));
      String waiting =
          "SELECT COUNT(*) FROM information_schema.processlist"
              + " WHERE db = '%s' AND info LIKE '%%FOR UPDATE'".formatted(database);
      await().until(() -> Server.number(waiting) > 0);

      other.commit();

      assertThat(locking.get().head().token()).isEqualTo(5);
      log.releaseWriteLock();
    }
  }

  @Test
  void rejectedAppendUnderWriteLockStoresNothing() throws Exception {
    execute(database, "ALTER TABLE log ADD CHECK (LENGTH(value) < 3)");
    Head before = batches.head();
    assertThat(log.acquireWriteLockForRetry(before, 100)).isNotNull();

    Batch batch = batches.next(batches.put("a", "too long"));
    assertThatThrownBy(() -> log.append(batch)).isInstanceOf(LogException.class);

    assertThat(log.head()).isEqualTo(before);
  }

  @Test
  void stalledInstanceLosesWriteLock() throws Exception {
    try (SharedLog other = open()) {
      assertThat(log.acquireWriteLockForRetry(batches.head(), 100)).isNotNull();

      other.append(batches.next(batches.put("a", "1")));

      log.append(batches.next(batches.put("a", "2")));
      assertThat(other.head()).isEqualTo(batches.head());
    }
  }

  /** In a transaction, MariaDB applies these timeouts instead of {@code wait_timeout}. */
  @ParameterizedTest
  @CsvSource({
    "idle_transaction_timeout, 1",
    "idle_transaction_timeout, 600",
    "idle_readonly_transaction_timeout, 600"
  })
  void stalledInstanceLosesWriteLockRegardlessOfServerTimeout(String variable, int seconds)
      throws Exception {
    Assumptions.assumeTrue(Server.isOwnMariaDb(), "the setting is the whole server's");
    long before = Server.number("SELECT @@GLOBAL." + variable);
    Server.execute("", "SET GLOBAL " + variable + " = " + seconds);
    try (SharedLog stalled = open()) {
      assertThat(stalled.acquireWriteLockForRetry(batches.head(), 100)).isNotNull();

      log.append(batches.next(batches.put("a", "1")));

      stalled.append(batches.next(batches.put("a", "2")));
      assertThat(log.head()).isEqualTo(batches.head());
    } finally {
      Server.execute("", "SET GLOBAL " + variable + " = " + before);
    }
  }

  @Test
  void appendIsRetriedAfterDeadlock() throws Exception {
    MetaRow meta = new MetaRow("lease", ByteString.copyFromUtf8("1"), ByteString.EMPTY);
    log.append(batches.withMeta(meta));
    Batch batch = batches.withMeta(meta);
    try (Connection other = Server.connect(database);
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      other.setAutoCommit(false);
      // The server resolves a deadlock by rolling back the smaller transaction, so the competing
      // transaction must be larger than the append.
      other
          .createStatement()
          .execute(
              "CREATE TABLE theirs (x int);"
                  + "INSERT INTO theirs VALUES (1), (2), (3), (4), (5), (6), (7), (8), (9);"
                  + "SELECT * FROM meta FOR UPDATE");
      Future<?> appending =
          threads.submit(() -> {
            log.append(batch);
            return log;
          });
      await()
          .until(() ->
              Server.number(
                      "SELECT COUNT(*) FROM information_schema.innodb_trx"
                          + " WHERE trx_state = 'LOCK WAIT'")
                  > 0);
      other.createStatement().execute("SELECT * FROM head WHERE position = 3 FOR UPDATE");
      other.rollback();
      appending.get();
    }
    assertThat(log.head()).isEqualTo(batches.head());
  }

  /**
   * The server doesn't enforce read_only for the test user. Rowan must check the setting itself,
   * because writes to a replica would be lost.
   */
  @Test
  void readOnlyDatabaseIsReportedAsUnavailable() throws Exception {
    Assumptions.assumeTrue(Server.isOwn(), "the whole server is set read-only");
    InstanceRow self = new InstanceRow(1, 1, "a", List.of());
    Batch batch = batches.next(batches.put("a", "1"));
    Server.execute("", "SET GLOBAL read_only = 1");
    try {
      assertThatThrownBy(() -> log.append(batch)).isInstanceOf(LogException.Unavailable.class);
      assertThatThrownBy(() -> log.announce(self)).isInstanceOf(LogException.Unavailable.class);
      assertThatThrownBy(log::head)
          .isInstanceOf(LogException.Unavailable.class)
          .hasMessageContaining("does not accept writes");
    } finally {
      Server.execute("", "SET GLOBAL read_only = 0");
    }
    assertThat(log.head().revision()).isEqualTo(1);
  }

  /**
   * Unless sessions wait for cluster commits, a new primary could briefly return stale data after a
   * failover.
   */
  @Test
  void galeraSessionsWaitForClusterCommits() throws Exception {
    Assumptions.assumeTrue(Server.isOwnMariaDb(), "MySQL lacks the variable");
    try (Connection connection = Server.connect("")) {
      new MysqlSettings(Map.of("wsrep_on", "ON")).makeConsistent(connection);

      try (ResultSet result =
          connection.createStatement().executeQuery("SELECT @@SESSION.wsrep_sync_wait")) {
        assertThat(result.next()).isTrue();
        assertThat(result.getInt(1)).isEqualTo(1);
      }
    }
  }

  /**
   * An open transaction blocks the table rebuild, to simulate the slow rebuild of a large table.
   */
  @Test
  void defragmentationIgnoresServerStatementTimeout() throws Exception {
    Assumptions.assumeTrue(Server.isOwnMariaDb(), "the limit is the whole server's");
    String waiting =
        "SELECT COUNT(*) FROM information_schema.processlist WHERE time_ms > 1000"
            + " AND state = 'Waiting for table metadata lock' AND db = '"
            + database
            + "'";
    Server.execute("", "SET GLOBAL max_statement_time = 0.5");
    try (Connection reader = Server.connect(database);
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      reader.setAutoCommit(false);
      reader.createStatement().execute("SELECT * FROM log");
      Future<?> defragmenting = threads.submit(() -> log.defragment());
      await().until(() -> defragmenting.isDone() || Server.number(waiting) == 1);
      reader.rollback();
      defragmenting.get();
    } finally {
      Server.execute("", "SET GLOBAL max_statement_time = 0");
    }
  }

  @Test
  void largeDeletionIgnoresServerStatementTimeout() throws Exception {
    Assumptions.assumeTrue(Server.isOwnMariaDb(), "the limit is the whole server's");
    Server.execute(
        database, "CREATE TRIGGER slow BEFORE INSERT ON log FOR EACH ROW DO SLEEP(0.02)");
    Server.execute("", "SET GLOBAL max_statement_time = 0.5");
    try (SharedLog limited = open()) {
      limited.append(deletions(50));
    } finally {
      Server.execute("", "SET GLOBAL max_statement_time = 0");
    }
    assertThat(log.head()).isEqualTo(batches.head());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sql_select_limit = 3",
        "sql_safe_updates = 1",
        "max_join_size = 2",
        "completion_type = 'CHAIN'",
        "autocommit = 0"
      })
  void globalServerSettingsDoNotAffectResults(String setting) throws Exception {
    Assumptions.assumeTrue(Server.isOwn(), "the setting is the whole server's");
    String variable = setting.substring(0, setting.indexOf(' '));
    List<LogRow> rows = new ArrayList<>();
    Server.execute("", "SET GLOBAL " + setting);
    try (SharedLog opened = Server.open(Server.newDatabase())) {
      Head fresh = opened.head();
      Batches next = new Batches(fresh);
      for (int i = 0; i < 10; i++) {
        rows.add(next.put("key" + i, "1"));
        ByteString id = ByteString.copyFromUtf8("lease" + i);
        opened.append(next.next(List.of(rows.getLast()), new MetaRow("lease", id, id)));
      }
      opened.defragment();
      assertThat(LoadedLog.from(opened).meta()).hasSize(10);
      assertThat(ScannedLog.from(opened).rows()).isEqualTo(rows);
      assertThat(opened.changesSince(fresh, 100).rows()).isEqualTo(rows);
      assertThat(opened.announce(new InstanceRow(1, 1, "a", List.of()))).hasSize(1);
    } finally {
      Server.execute("", "SET GLOBAL " + variable + " = DEFAULT");
    }
  }

  /** The server's own statistics depend on the number of rows, and lag by several seconds. */
  @Test
  void reportedSizeTracksAppendedBytes() throws Exception {
    // Disable automatic statistics updates, because one that ran between Rowan's own updates would
    // make Rowan count some rows twice.
    execute(database, "ALTER TABLE log STATS_AUTO_RECALC = 0");
    List<LogRow> small = new ArrayList<>();
    for (int i = 0; i < 5_000; i++) {
      small.add(batches.put("small" + i, "1"));
    }
    log.append(batches.next(small));
    ByteString value = ByteString.copyFrom(new byte[1 << 20]);
    long before = log.size().bytesInUse();
    for (int i = 1; i <= 40; i++) {
      log.append(batches.next(batches.put(ByteString.copyFromUtf8("large"), value)));

      assertThat(log.size().bytesInUse() - before)
          .isBetween(i * (7L << 17), i * (10L << 17) + (8 << 20));
    }
  }

  /** Both MySQL and MariaDB generate a self-signed certificate by default. */
  @Test
  void connectionIsEncryptedIfServerSupportsTls() throws Exception {
    String user = "rowan_encrypted";
    Map<String, String> login = new HashMap<>(Server.login());
    login.putAll(Map.of("user", user, "password", "secret"));
    Server.execute("", "CREATE USER " + user + " IDENTIFIED BY 'secret' REQUIRE SSL");
    try {
      Server.execute("", "GRANT ALL ON " + database + ".* TO " + user);
      try (SharedLog encrypted = Server.open(Server.host(), database, login)) {
        assertThat(encrypted.head().revision()).isEqualTo(1);
      }
    } finally {
      Server.execute("", "DROP USER " + user);
    }
  }

  @Test
  void untrustedCertificateIsRejectedWithVerifyFull() {
    Map<String, String> login = new HashMap<>(Server.login());
    login.put("sslMode", "verify-full");

    assertThatThrownBy(() -> Server.open(Server.host(), database, login))
        .isInstanceOf(LogException.Unavailable.class)
        .hasStackTraceContaining("certification path");
  }

  /**
   * The server commits each statement of a migration separately, so a migration can stop halfway.
   */
  @Test
  void partiallyCreatedSchemaIsCompletedOnOpen() throws Exception {
    log.close();
    Server.execute(database, "DROP TABLE store; DROP TABLE rowan_schema_history");

    log = open();

    assertThat(log.head().revision()).isEqualTo(1);
  }

  @Test
  void partiallyCreatedHistoryTablesAreCompleted() throws Exception {
    LogRow row = batches.put("a", "1");
    log.append(batches.next(row));
    log.keepHistory(List.of());
    Server.execute(
        database,
        "DROP TABLE moment; UPDATE store SET schema_version = 1;"
            + "UPDATE rowan_schema_history SET success = 0 WHERE version = '2'");
    reopen();
    assertThat(log.history()).isNull();

    History history = log.keepHistory(List.of());
    history.move(new long[] {row.id()}, new long[] {9});

    assertThat(history.rows(new long[] {row.id()})).containsExactly(row);
    assertThat(history.times(new long[] {2})).containsExactly(0);
  }

  @Test
  void existingRowBeyondHeadIsReportedAsCorruption() throws Exception {
    Server.execute(
        database, "INSERT INTO log VALUES (" + RowId.of(2, 0) + ", 'a', 2, 1, 0, 'theirs')");

    assertThatThrownBy(() -> log.append(batches.next(batches.put("a", "1"))))
        .isInstanceOf(LogException.Corrupt.class);
    assertThat(log.head().revision()).isEqualTo(1);
  }
}
