package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that Rowan never modifies another application's table, whatever its name. */
public abstract class SchemaCheckContract {
  private static final List<String> LOG_NAMES =
      List.of("log", "head", "meta", "instance", "store", "rowan_schema_history");

  private static final List<String> HISTORY_NAMES =
      List.of("history", "history_value", "history_state", "moment");

  /** Leaves the history tables orphaned, as restoring a dump without history would. */
  protected static final String FORGET_HISTORY =
      "UPDATE store SET schema_version = 1; DELETE FROM rowan_schema_history WHERE version = '2'";

  private Connection connection;

  /** Creates this test's database and connects to it. */
  protected abstract Connection create() throws SQLException;

  protected abstract ServerDatabase database();

  @BeforeEach
  final void connect() throws SQLException {
    connection = create();
  }

  @AfterEach
  final void disconnect() throws SQLException {
    connection.close();
  }

  protected final void execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  protected final void open() throws LogException {
    database().openLog().close();
  }

  protected final void keepHistory() throws LogException {
    try (RevisionLog log = database().openLog()) {
      log.keepHistory(List.of());
    }
  }

  /** Returns the rows of all tables and views in the database, keyed by schema and name. */
  protected final Map<String, List<String>> content() throws SQLException {
    Map<String, List<String>> content = new TreeMap<>();
    String[] kinds = {"TABLE", "VIEW"};
    try (ResultSet tables =
        connection.getMetaData().getTables(connection.getCatalog(), null, "%", kinds)) {
      while (tables.next()) {
        String schema = tables.getString("TABLE_SCHEM");
        String name = (schema == null ? "" : schema + ".") + tables.getString("TABLE_NAME");
        content.put(name, rows(name));
      }
    }
    return content;
  }

  protected final List<String> rows(String table) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("SELECT * FROM " + table)) {
      while (result.next()) {
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          rows.add(result.getString(i));
        }
      }
    }
    return rows;
  }

  protected final void assertRejected(ThrowingCallable call, String expectedMessage)
      throws SQLException {
    Map<String, List<String>> before = content();

    assertThatThrownBy(call)
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining(expectedMessage);

    assertThat(content()).isEqualTo(before);
  }

  /**
   * Asserts that the call is rejected if any of the names is used by an empty table, a non-empty
   * table, or a view.
   */
  private void assertEachRejected(List<String> names, ThrowingCallable call) throws SQLException {
    for (String name : names) {
      execute("CREATE TABLE " + name + " (id bigint PRIMARY KEY, schema_version int)");
      assertRejected(call, "the table " + name + " is not Rowan's");
      execute("INSERT INTO " + name + " VALUES (1, 1)");
      assertRejected(call, "the table " + name + " is not Rowan's");
      execute(
          "ALTER TABLE %1$s RENAME TO theirs; CREATE VIEW %1$s AS SELECT * FROM theirs"
              .formatted(name));
      assertRejected(call, "the view " + name + " is not Rowan's");
      execute("DROP VIEW " + name + "; DROP TABLE theirs");
    }
  }

  @Test
  void nameConflictIsRejectedBeforeAnythingIsCreated() throws Exception {
    assertEachRejected(LOG_NAMES, this::open);
    assertEachRejected(HISTORY_NAMES, database()::checkNamesWithHistory);
  }

  @Test
  void conflictWithHistoryTableBlocksHistoryButNotStartup() throws Exception {
    try (RevisionLog log = database().openLog()) {
      assertEachRejected(HISTORY_NAMES, () -> log.keepHistory(List.of()));
    }
    for (String name : HISTORY_NAMES) {
      execute("CREATE TABLE %1$s (x int); INSERT INTO %1$s VALUES (1)".formatted(name));
    }

    assertRejected(this::keepHistory, "the table history_state is not Rowan's");
    open();
  }

  @Test
  void foreignTableIsRejectedEvenIfItsColumnsMatch() throws Exception {
    keepHistory();
    execute(FORGET_HISTORY);
    execute("DROP TABLE history_value, history_state, moment");
    execute("INSERT INTO history VALUES (1, 'theirs', 1, 1, 1, 1, 1)");
    assertRejected(this::keepHistory, "the table history has Rowan's columns");

    execute("DROP TABLE history, head, meta, instance, store, rowan_schema_history");
    assertRejected(this::open, "the table log has Rowan's columns");
  }

  @Test
  void migrationRecordsOfOtherApplicationsArePreserved() throws Exception {
    open();
    execute("DROP TABLE log, head, meta, instance, store");
    assertRejected(this::open, "records migration 1, but the table store doesn't");

    execute("UPDATE rowan_schema_history SET script = 'V1__invoices.sql'");
    assertRejected(this::open, "the table rowan_schema_history is not Rowan's");

    execute(
        "CREATE TABLE flyway_schema_history AS SELECT * FROM rowan_schema_history;"
            + "DROP TABLE rowan_schema_history");
    List<String> theirs = rows("flyway_schema_history");
    keepHistory();
    assertThat(rows("flyway_schema_history")).isEqualTo(theirs);
  }

  @Test
  void logTableWithWrongDefinitionIsRejected() throws Exception {
    open();
    execute("DROP TABLE instance; CREATE TABLE instance (id bigint PRIMARY KEY, seen date)");

    assertRejected(this::open, "the table instance is not Rowan's");
  }

  /**
   * Simulates an older release that mistook another application's table for a history table. The
   * test covers this happening both before an instance starts and while it is running.
   */
  @Test
  void historyTableWithWrongDefinitionIsNeverWritten() throws Exception {
    try (RevisionLog running = database().openLog()) {
      keepHistory();
      execute("DROP TABLE moment; CREATE TABLE moment (revision bigint, time_ms numeric)");
      try (RevisionLog later = database().openLog()) {
        for (RevisionLog log : List.of(running, later)) {
          Batches batches = new Batches(log.head());
          LogRow old = batches.put("a", "1");
          Batch next = batches.at(Instant.ofEpochSecond(1), old, batches.put("a", "2"));
          log.append(next);
          log.append(batches.compact(next.revision()));
          log.prune(new long[] {old.id()});

          assertThat(log.history()).isNull();
          assertThat(rows("moment")).isEmpty();
        }
      }
    }
    assertRejected(this::keepHistory, "the table moment is not Rowan's");

    // Apply the remedy that the error message recommends.
    execute(
        "ALTER TABLE moment RENAME TO theirs; DROP TABLE history, history_value, history_state");
    execute(FORGET_HISTORY);
    keepHistory();
  }

  @Test
  void indexAddedByOperatorIsTolerated() throws Exception {
    keepHistory();
    execute("CREATE INDEX mine ON log (lease); CREATE INDEX mine_too ON history (lease)");

    keepHistory();
  }
}
