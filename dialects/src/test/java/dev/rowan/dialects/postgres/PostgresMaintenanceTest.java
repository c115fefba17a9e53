package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RepeatingTask;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.server.ServerLogContract;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the log while an operator performs maintenance on its tables, and with rows that the server
 * can't store.
 */
@Timeout(300)
@Suite.Databases
final class PostgresMaintenanceTest {
  private final String database = Server.newDatabase();
  private RevisionLog log;
  private Batches batches;

  @BeforeEach
  void open() throws LogException {
    log = Server.open(database);
    batches = new Batches(log.head());
  }

  @AfterEach
  void close() {
    log.close();
  }

  /** A very long user name, for example, exceeds the maximum size of an index entry. */
  @Test
  void oversizedRowIsRejectedAndNextBatchSucceeds() throws Exception {
    byte[] id = new byte[8_000];
    new Random(1).nextBytes(id);
    Batch rejected =
        batches.withMeta(new MetaRow("user", ByteString.copyFrom(id), ByteString.EMPTY));

    ServerLogContract.assertOnlyThisBatchIsRejected(log, rejected, "index row size");
  }

  @Test
  void concurrentAppendsSucceedDuringReindex() throws Exception {
    String rebuild = "REINDEX TABLE CONCURRENTLY head";
    try (RevisionLog other = Server.open(database);
        RepeatingTask rebuilding = new RepeatingTask(() -> Server.execute(database, rebuild));
        RepeatingTask racing = new RepeatingTask(() -> ServerLogContract.race(other, "b", 1))) {
      while (rebuilding.runs() < 10 || racing.runs() < 100) {
        ServerLogContract.race(log, "a", 1);
      }
    }
    assertThat(log.head().position()).isGreaterThan(100);
  }

  /**
   * Pruning steps must be fast, because writers wait for each step. A busy store has a quarter of a
   * million rows in the head table.
   */
  @Test
  void pruningDoesNotScanHeadOrMetaTables() throws Exception {
    Server.execute(
        database,
        "INSERT INTO head SELECT p, 1, -1, p FROM generate_series(2, 20000) p;"
            + "INSERT INTO meta SELECT 'lease', int8send(p), '', p FROM generate_series(2, 20000) p");
    int steps = 20;

    for (int i = 0; i < steps; i++) {
      log.prune(new long[0]);
    }

    // A session flushes its statistics when it closes.
    log.close();
    String tables = " FROM pg_stat_user_tables WHERE relname ";
    await()
        .until(() -> Server.number(database, "SELECT n_tup_upd" + tables + "= 'store'") >= steps);
    String read = "SELECT sum(seq_tup_read + idx_tup_fetch)" + tables + "IN ('head', 'meta')";
    assertThat(Server.number(database, read)).isLessThan(1_000);
  }

  /**
   * Each timed-out append leaves a blocked session behind until the server notices the closed
   * connection.
   */
  @Test
  void appendBlockedOnLockLeavesNoSessionBehind() throws Exception {
    try (Connection holder = Server.connect(database)) {
      holder.setAutoCommit(false);
      holder.createStatement().execute("LOCK TABLE log");
      Batch batch = batches.next(batches.put("a", "1"));
      assertThatThrownBy(() -> log.append(batch)).isInstanceOf(LogException.UnknownOutcome.class);

      await().until(() -> Server.blockedSessions(database) == 0);

      holder.rollback();
      log.append(batch);
    }
    assertThat(log.head()).isEqualTo(batches.head());
  }

  @Test
  void startupBlockedOnLockLeavesNoSessionBehind() throws Exception {
    Map<String, String> impatient = new HashMap<>(Server.login());
    impatient.put("socketTimeout", "1");
    PostgresDatabase opening = new PostgresDatabase(Server.host(), database, impatient);
    try (Connection holder = Server.connect(database)) {
      holder.setAutoCommit(false);
      holder.createStatement().execute("LOCK TABLE store");

      assertThatThrownBy(opening::openLog).isInstanceOf(LogException.Unavailable.class);

      await().until(() -> Server.blockedSessions(database) == 0);
    }
  }
}
