package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.server.SchemaCheckContract;
import dev.rowan.dialects.server.ServerDatabase;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

@Suite.Ci
final class MysqlSchemaCheckTest extends SchemaCheckContract {
  private final String database = Server.newDatabase();

  @Override
  protected Connection create() throws SQLException {
    Server.execute("", "CREATE DATABASE " + database);
    return Server.connect(database);
  }

  @Override
  protected ServerDatabase database() {
    return new MysqlDatabase(Server.host(), database, Server.login());
  }

  @Test
  void tableNameDifferingOnlyInCaseDoesNotConflict() throws Exception {
    Assumptions.assumeTrue(
        Server.number("SELECT @@lower_case_table_names") == 0,
        "the given server ignores the case of names");
    execute(
        "CREATE TABLE History (x int); INSERT INTO History VALUES (1); CREATE TABLE LOG (x int)");

    keepHistory();
    keepHistory();

    assertThat(rows("History")).containsExactly("1");
  }

  @Test
  void existingEmptyTableIsRejectedEvenIfItsColumnsMatch() throws Exception {
    open();
    execute("CREATE TABLE history_value (id bigint PRIMARY KEY, value longblob NOT NULL)");
    assertRejected(this::keepHistory, "the table history_value has Rowan's columns");

    execute("CREATE TABLE moment (revision bigint PRIMARY KEY, time_ms bigint NOT NULL)");
    assertRejected(this::keepHistory, "the table moment is not Rowan's (it is missing the index");
  }

  /**
   * The server commits each statement of a migration separately, so a migration can stop halfway.
   */
  @Test
  void interruptedMigrationResumesWhereverItStopped() throws Exception {
    keepHistory();
    for (String missing :
        List.of("moment", "history_state, moment", "history_value, history_state, moment")) {
      execute(FORGET_HISTORY + "; DELETE FROM history_state; DROP TABLE " + missing);
      keepHistory();
    }
    for (String missing :
        List.of("store", "meta, instance, store", "head, meta, instance, store")) {
      execute("DELETE FROM rowan_schema_history; DROP TABLE " + missing);
      open();
    }
  }
}
