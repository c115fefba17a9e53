package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Freezes an instance in the middle of a bulk load transaction, and checks that other instances
 * aren't blocked for long.
 */
@Suite.Follow
final class FrozenBulkLoadIT {
  private static final List<LogRow> ROWS =
      List.of(
          new LogRow(RowId.of(10, 0), ByteString.copyFromUtf8("a"), ByteString.EMPTY, 10, 1, 0));

  @ParameterizedTest
  @ValueSource(strings = {"postgres", "mariadb"})
  void databaseRollsBackStalledBulkLoad(String kind) throws Exception {
    String url =
        kind.equals("postgres")
            ? PostgresServer.shared().newDatabase()
            : MariaDbServer.shared().newDatabase();
    Embedded.over(url).close();
    Endpoint endpoint = Endpoint.parse(url, Server.newDirectory("frozen"));
    try (DatabaseLog one = endpoint.open(true);
        DatabaseLog other = endpoint.open(true);
        BulkLoad frozen = one.beginBulkLoadAfter(one.head())) {
      frozen.add(ROWS, List.of());

      await()
          .ignoreExceptionsInstanceOf(LogException.class)
          .until(() -> {
            try (BulkLoad bulkLoad = other.beginBulkLoadAfter(other.head())) {
              bulkLoad.add(ROWS, List.of());
              return bulkLoad.finish(10, 10, 10).revision() == 10;
            }
          });

      assertThatThrownBy(() -> frozen.finish(10, 10, 10)).isInstanceOf(LogException.class);
    }
  }
}
