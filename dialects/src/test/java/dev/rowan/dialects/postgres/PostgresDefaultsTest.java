package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.failover.FailoverLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a server's unsafe settings neither lose nor expose the store. */
final class PostgresDefaultsTest {
  /** Records the setting with which each new head is committed. */
  private static final String RECORD_COMMITS =
      """
      CREATE TABLE commits (setting text);
      CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql AS
        'BEGIN INSERT INTO commits VALUES (current_setting(''synchronous_commit'')); RETURN NULL; END';
      CREATE CONSTRAINT TRIGGER record AFTER INSERT ON head DEFERRABLE INITIALLY DEFERRED
        FOR EACH ROW EXECUTE FUNCTION record()
      """;

  @ParameterizedTest
  @CsvSource({"off, false, on", "off, true, on", "remote_apply, false, remote_apply"})
  void writesWaitForTheDiskWhateverTheServersSetting(String setting, String pooler, String used)
      throws Exception {
    String database = Server.newStore();
    Server.execute(database, RECORD_COMMITS);
    Server.execute(
        database, "ALTER DATABASE %s SET synchronous_commit = %s".formatted(database, setting));
    Map<String, String> login = new HashMap<>(Server.login());
    login.put(PostgresDatabase.POOLER, pooler);

    try (FailoverLog log = Server.open(Server.host(), database, login)) {
      try (BulkLoad load = log.beginBulkLoad()) {
        var _ = load.finish(1, -1, 0);
      }
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("a", "1")));
    }

    assertThat(
            Server.number(database, "SELECT count(*) FROM commits WHERE setting = '" + used + "'"))
        .isEqualTo(2);
  }

  @Test
  void newTablesInheritNoPrivilegesButKeepExplicitGrants() throws Exception {
    String database = Server.newDatabase();
    Server.execute("postgres", "CREATE DATABASE " + database);
    Server.execute(
        database,
        "CREATE ROLE \"Anon %1$s\"; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO \"Anon %1$s\", PUBLIC"
            .formatted(database));
    String accessible =
        ("SELECT count(*) FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind = 'r'"
                + " AND has_table_privilege('Anon %s', oid, 'SELECT, INSERT, UPDATE, DELETE')")
            .formatted(database);

    try (FailoverLog log = Server.open(database)) {
      assertThat(Server.number(database, accessible)).isZero();
      Server.execute(database, "GRANT SELECT ON head TO PUBLIC");
      var _ = log.keepHistory(List.of());
    }

    assertThat(Server.number(database, accessible)).isOne();
  }

  @Test
  void logicalSubscriberIsNotUsedUntilItsSubscriptionIsDropped() throws Exception {
    String publisher = Server.newStore();
    String subscriber = Server.newStore();
    Server.execute(publisher, "CREATE PUBLICATION everything FOR ALL TABLES");
    Server.execute(
        subscriber,
        ("CREATE SUBSCRIPTION upgrade CONNECTION 'host=localhost port=%s user=postgres dbname=%s'"
                + " PUBLICATION everything WITH (enabled = false, create_slot = false, slot_name = NONE)")
            .formatted(Server.port(), publisher));

    assertThatThrownBy(() -> Server.open(subscriber)).hasMessageContaining("a logical subscriber");

    Server.execute(subscriber, "DROP SUBSCRIPTION upgrade");
    try (FailoverLog log = Server.open(subscriber)) {
      assertThat(log.head().isFresh()).isTrue();
    }
  }

  @Test
  void productThatOnlySpeaksTheProtocolIsRefusedBeforeATableIsCreated() throws Exception {
    String database = Server.newDatabase();
    Server.execute("postgres", "CREATE DATABASE " + database);
    Server.execute(
        database,
        "CREATE OR REPLACE FUNCTION pg_catalog.version() RETURNS text LANGUAGE sql"
            + " AS $$SELECT 'PostgreSQL 15.12-YB-2025.1.0.0-b0 on x86_64-pc-linux-gnu'$$");

    assertThatThrownBy(() -> Server.open(Server.host(), database, Server.login()))
        .hasMessageContaining("the server is YugabyteDB")
        .satisfies(e -> assertThat(Outages.isTransient((LogException) e)).isFalse());

    assertThat(
            Server.number(database, "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'"))
        .isZero();
  }
}
