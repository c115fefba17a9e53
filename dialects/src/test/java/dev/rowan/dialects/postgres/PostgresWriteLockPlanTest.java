package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.harness.Suite;
import java.sql.SQLException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the plan of the query that acquires the write lock, because the other instances wait while
 * it is planned and run. A trigger records the session's statistics at the start of each append.
 */
@Timeout(300)
@Suite.Databases
final class PostgresWriteLockPlanTest {
  private static final int ROWS = 20_000;

  private final String database = Server.newDatabase();
  private SharedLog log;
  private Batches batches;

  /** Caches the plan while the tables are tiny, and keeps autovacuum from invalidating it. */
  @BeforeEach
  void planOnTinyTables() throws Exception {
    log = Server.open(database);
    batches = new Batches(log.head());
    log.append(batches.next(batches.put("a", "1")));
    Server.execute(
        database,
        """
        CREATE TABLE seen (position bigint, custom_plans bigint, generic_plans bigint, read bigint);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          INSERT INTO seen SELECT NEW.position, sum(custom_plans), sum(generic_plans),
            (SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_xact_user_tables
              WHERE relname IN ('log', 'head', 'meta'))
          FROM pg_prepared_statements WHERE statement LIKE '%WITH since AS%';
          RETURN NEW;
        END $$;
        CREATE TRIGGER note BEFORE INSERT ON head FOR EACH ROW EXECUTE FUNCTION note();
        INSERT INTO meta VALUES ('lease', int8send(0), '', 0);
        ALTER TABLE log SET (autovacuum_enabled = off);
        ALTER TABLE head SET (autovacuum_enabled = off);
        ALTER TABLE meta SET (autovacuum_enabled = off);
        ANALYZE
        """);
    for (int i = 0; i < 20; i++) {
      appendUnderWriteLock(batches.head());
    }
  }

  @AfterEach
  void close() {
    log.close();
  }

  @Test
  void planIsReused() throws Exception {
    assertThat(seen("generic_plans")).isPositive();
    assertThat(seen("custom_plans")).isZero();
  }

  @Test
  void planForTinyTablesDoesNotScanThemOnceTheyHaveGrown() throws Exception {
    appendManyRows();
    Server.execute(
        database,
        """
        SET session_replication_role = replica; -- skips the trigger without invalidating the plan
        INSERT INTO head SELECT position + p, revision, compact_revision, p
        FROM (SELECT * FROM head ORDER BY position DESC LIMIT 1) h, generate_series(1, %1$s) p;
        INSERT INTO meta SELECT 'lease', int8send(p), '', 0 FROM generate_series(1, %1$s) p
        """
            .formatted(ROWS));
    batches = new Batches(log.head());

    appendUnderWriteLock(batches.head());

    assertThat(seen("read")).isLessThan(ROWS / 4);
  }

  @Test
  void instanceThatIsFarBehindReadsOnlyOnePage() throws Exception {
    Head known = batches.head();
    appendManyRows();

    appendUnderWriteLock(known);

    assertThat(seen("read")).isLessThan(ROWS / 4);
  }

  private void appendManyRows() throws LogException {
    log.append(
        batches.next(IntStream.range(0, ROWS).mapToObj(i -> batches.put("k" + i, "")).toList()));
  }

  private void appendUnderWriteLock(Head known) throws LogException {
    assertThat(log.acquireWriteLock(known, 100)).isNotNull();
    log.append(batches.next(batches.put("a", "1")));
  }

  private long seen(String column) throws SQLException {
    return Server.number(
        database, "SELECT " + column + " FROM seen ORDER BY position DESC LIMIT 1");
  }
}
