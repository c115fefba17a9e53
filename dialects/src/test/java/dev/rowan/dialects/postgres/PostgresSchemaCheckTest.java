package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.server.SchemaCheckContract;
import dev.rowan.dialects.server.ServerDatabase;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Suite.Ci
final class PostgresSchemaCheckTest extends SchemaCheckContract {
  private final String database = Server.newDatabase();

  @Override
  protected Connection create() throws SQLException {
    Server.execute("postgres", "CREATE DATABASE " + database);
    return Server.connect(database);
  }

  @Override
  protected ServerDatabase database() {
    return new PostgresDatabase(Server.host(), database, Server.login());
  }

  @Test
  void nameClashWithIndexSequenceOrTypeIsRejected() throws Exception {
    execute("CREATE TABLE theirs (x int); CREATE INDEX meta_position ON theirs (x)");
    assertRejected(this::open, "the index meta_position");

    execute("DROP TABLE theirs; CREATE SEQUENCE head");
    assertRejected(this::open, "the sequence head");

    execute("DROP SEQUENCE head; CREATE TYPE moment AS ENUM ('now')");
    assertRejected(database()::checkNamesWithHistory, "the type moment");
  }

  /** The migration drops the history tables by their unqualified names. */
  @Test
  void tablesLaterInSearchPathAreNotDropped() throws Exception {
    execute(
        "CREATE SCHEMA app; CREATE TABLE app.history (x int); INSERT INTO app.history VALUES (1);"
            + "CREATE TABLE app.store (schema_version int); INSERT INTO app.store VALUES (1);"
            + ("ALTER DATABASE " + database + " SET search_path = public, app"));
    keepHistory();
    execute(FORGET_HISTORY + "; DROP TABLE public.history");

    assertRejected(this::keepHistory, "the table history_state");

    assertThat(rows("app.history")).containsExactly("1");
  }

  @Test
  void unrelatedTableInSearchPathDoesNotHideStore() throws Exception {
    open();
    execute("CREATE SCHEMA postgres; CREATE TABLE postgres.store (schema_version int)");

    keepHistory();

    assertThat(content()).containsKey("public.history").doesNotContainKey("postgres.log");
  }

  @Test
  void columnAddedByOperatorIsTolerated() throws Exception {
    open();
    execute("ALTER TABLE log ADD COLUMN written timestamptz DEFAULT now()");

    try (RevisionLog log = database().openLog()) {
      var batches = new Batches(log.head());
      LogRow row = batches.put("a", "1");
      log.append(batches.next(row));

      assertThat(log.rows(new long[] {row.id()})).containsExactly(row);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"store", "log", "meta"})
  void tableHiddenByRowSecurityIsRejected(String table) throws Exception {
    open();
    execute(
        """
        CREATE TABLE history (theirs int); ALTER TABLE history ENABLE ROW LEVEL SECURITY;
        CREATE ROLE %1$s LOGIN; GRANT SELECT ON ALL TABLES IN SCHEMA public TO %1$s;
        ALTER TABLE %2$s ENABLE ROW LEVEL SECURITY;
        CREATE POLICY everything ON %2$s TO postgres USING (true)
        """
            .formatted(database, table));
    var reader = new PostgresDatabase(Server.host(), database, Map.of("user", database));

    String hidden = "row-level security hides the rows of the table " + table;
    assertThatThrownBy(() -> reader.findStore(List.of())).hasMessageContaining(hidden);
    assertThatThrownBy(reader::openLog).hasMessageContaining(hidden);

    execute("ALTER POLICY everything ON " + table + " TO " + database);
    reader.openLog().close();
  }
}
