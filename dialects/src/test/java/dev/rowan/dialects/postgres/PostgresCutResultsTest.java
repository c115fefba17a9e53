package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.ScannedLog;
import dev.rowan.harness.Suite;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Simulates a truncated result with a row security policy that hides one row from all queries
 * except counts.
 */
@Suite.Ci
final class PostgresCutResultsTest {

  @ParameterizedTest
  @CsvSource({"log, key, 5 of 6", "meta, id, 2 of 3"})
  void readFailsIfResultIsMissingARow(String table, String column, String counts) throws Exception {
    String database = Server.newStore();
    try (RevisionLog log = Server.open(database)) {
      Batches batches = new Batches(log.head());
      for (String name : List.of("a", "b", "c")) {
        ByteString id = ByteString.copyFromUtf8(name);
        LogRow first = batches.put("first", "1");
        List<LogRow> rows = List.of(first, batches.sameRevision(first, name));
        log.append(batches.next(rows, new MetaRow("lease", id, id)));
      }
    }
    Server.execute(
        database,
        """
        CREATE ROLE %1$s LOGIN; GRANT ALL ON ALL TABLES IN SCHEMA public TO %1$s;
        ALTER TABLE %2$s ENABLE ROW LEVEL SECURITY;
        CREATE POLICY cut ON %2$s USING (%3$s <> 'b' OR current_query() ILIKE 'select count(%%')
        """
            .formatted(database, table, column));

    try (RevisionLog log = Server.open(Server.host(), database, Map.of("user", database))) {
      String lack = "returned " + counts + " rows of the table " + table;
      assertThatThrownBy(() -> LoadedLog.from(log)).hasMessageContaining(lack);
      assertThatThrownBy(() -> ScannedLog.from(log)).hasMessageContaining(lack);
    }
  }
}
