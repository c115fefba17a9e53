package dev.rowan.dialects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.endpoint.Endpoint;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for reading kine's table, run against each database that both kine and Rowan
 * support.
 */
public abstract class KineTableContract {
  /** Returns the statement with which kine creates the table. */
  protected abstract String table();

  /** Connects to the test's database, which must already exist. */
  protected abstract Connection connect() throws SQLException;

  protected abstract Endpoint endpoint();

  private void execute(String sql) throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private void change(long id, String name, int created, int deleted, long create, long lease)
      throws SQLException {
    change(id, name, created, deleted, create, lease, "v\0" + id);
  }

  private void change(
      long id, String name, int created, int deleted, long create, long lease, String value)
      throws SQLException {
    try (Connection connection = connect();
        PreparedStatement insert =
            connection.prepareStatement(
                "INSERT INTO kine (id, name, created, deleted, create_revision, prev_revision,"
                    + " lease, value) VALUES (?, ?, ?, ?, ?, 0, ?, ?)")) {
      insert.setLong(1, id);
      insert.setString(2, name);
      insert.setInt(3, created);
      insert.setInt(4, deleted);
      insert.setLong(5, create);
      insert.setLong(6, lease);
      insert.setBytes(7, value.getBytes(StandardCharsets.UTF_8));
      insert.executeUpdate();
    }
  }

  private static LogRow live(long id, String key, long create, long version, long lease) {
    return new LogRow(
        RowId.first(id),
        ByteString.copyFromUtf8(key),
        ByteString.copyFromUtf8("v\0" + id),
        create,
        version,
        lease);
  }

  @Test
  void liveKeysAreReturnedInRevisionOrder() throws Exception {
    execute(table());
    change(1, "compact_rev_key", 1, 0, 0, 0);
    change(2, "/a", 1, 0, 0, 0);
    change(3, "/b", 1, 0, 0, 3600);
    change(4, "/a", 0, 0, 2, 0);
    change(5, "/c", 1, 0, 0, 0);
    change(6, "/c", 0, 1, 5, 0);
    change(7, "compact_rev_key_apiserver", 1, 0, 0, 0, "41|6");
    change(8, "gap-8", 0, 1, 0, 0);
    List<LogRow> rows = new ArrayList<>();

    try (KineTable kine = endpoint().openKine()) {
      assertThat(kine.revision()).isEqualTo(8);
      assertThat(endpoint().findKine()).isEqualTo(new KineSummary(8, 7));
      assertThat(kine.countKeys()).isEqualTo(3);
      // The open snapshot doesn't contain this row.
      change(9, "/d", 1, 0, 0, 0);
      kine.rows(rows::add);
    }

    assertThat(rows)
        .containsExactly(live(3, "/b", 3, 1, 3600), live(4, "/a", 2, 2, 0), compactKey(7, "6", 41));
  }

  @Test
  void replacedTableKeepsItsFormerRowsAndContinuesAboveTheNewOnes() throws Exception {
    execute(table());
    change(2, "/old", 1, 0, 0, 0);
    List<LogRow> written =
        List.of(live(3, "/b", 3, 1, 3600), live(4, "/a", 2, 2, 0), compactKey(7, "6", 41));

    try (KineWriter writer = KineWriter.begin(endpoint().accessKine(), "kine_kept")) {
      for (LogRow row : written) {
        writer.add(row);
      }
      writer.finish(5_000_000_000L);
    }

    assertThat(rows()).isEqualTo(written);
    assertThat(number("SELECT id FROM kine_kept WHERE name = '/old'")).isEqualTo(2);
    assertThat(number("SELECT prev_revision FROM kine WHERE name = 'compact_rev_key'"))
        .isEqualTo(5_000_000_000L);
    execute("INSERT INTO kine (name, prev_revision) VALUES ('/next', 0)");
    assertThat(number("SELECT max(id) FROM kine")).isEqualTo(5_000_000_002L);
  }

  @Test
  void unfinishedReplacementLeavesTheTableUnchanged() throws Exception {
    execute(table());
    change(2, "/old", 1, 0, 0, 0);

    try (KineWriter writer = KineWriter.begin(endpoint().accessKine(), "kine_kept")) {
      for (int id = 3; id < 600; id++) {
        writer.add(live(id, "/" + id, id, 1, 0));
      }
    }

    assertThat(rows()).containsExactly(live(2, "/old", 2, 1, 0));
  }

  /** kine relies on this index to reject the second of two concurrent writes to a key. */
  @Test
  void missingTableIsCreatedWithItsUniqueIndex() throws Exception {
    try (KineWriter writer = KineWriter.begin(endpoint().accessKine(), null)) {
      writer.add(live(3, "/a", 3, 1, 0));
      writer.finish(3);
    }

    assertThat(rows()).containsExactly(live(3, "/a", 3, 1, 0));
    String update = "INSERT INTO kine (name, prev_revision) VALUES ('/a', 3)";
    execute(update);
    assertThatThrownBy(() -> execute(update)).isInstanceOf(SQLException.class);
  }

  private List<LogRow> rows() throws LogException {
    List<LogRow> rows = new ArrayList<>();
    try (KineTable kine = endpoint().openKine()) {
      kine.rows(rows::add);
    }
    return rows;
  }

  private long number(String query) throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      assertThat(result.next()).isTrue();
      return result.getLong(1);
    }
  }

  @Test
  void valuesThatNeedSeveralQueriesAreAllReturned() throws Exception {
    execute(table());
    List<String> keys = IntStream.range(0, 20).mapToObj(i -> "/" + i).toList();
    for (int i = 0; i < keys.size(); i++) {
      change(i + 2L, keys.get(i), 1, 0, 0, 0, "v".repeat(1 << 20));
    }
    List<String> read = new ArrayList<>();

    try (KineTable kine = endpoint().openKine()) {
      kine.rows(row -> read.add(row.key().toStringUtf8()));
    }

    assertThat(read).isEqualTo(keys);
  }

  private static LogRow compactKey(long id, String value, long version) {
    ByteString key = ByteString.copyFromUtf8("compact_rev_key");
    return new LogRow(RowId.first(id), key, ByteString.copyFromUtf8(value), id, version, 0);
  }

  @Test
  void compactKeyInOlderKineFormatIsConverted() throws Exception {
    execute(table());
    change(1, "compact_rev_key_apiserver", 1, 0, 0, 0, "12");
    List<LogRow> rows = new ArrayList<>();

    try (KineTable kine = endpoint().openKine()) {
      kine.rows(rows::add);
    }

    assertThat(rows).containsExactly(compactKey(1, "0", 12));
  }

  @Test
  void emptyTableReportsRevisionZero() throws Exception {
    execute(table());

    try (KineTable kine = endpoint().openKine()) {
      assertThat(kine.revision()).isZero();
    }
    assertThat(endpoint().findKine()).isEqualTo(new KineSummary(0, 0));
  }

  @Test
  void kineInternalKeysAreNotCountedAsClientPuts() throws Exception {
    execute(table());
    change(1, "compact_rev_key", 1, 0, 0, 0);
    change(2, "/registry/health", 1, 0, 0, 0);

    assertThat(endpoint().findKine()).isEqualTo(new KineSummary(2, 0));
  }

  @Test
  void storeIsFoundOnceItHasBeenWrittenTo() throws Exception {
    Endpoint endpoint = endpoint();
    assertThat(endpoint.findStore(List.of())).isNull();
    var wanted = new MetaRow("wanted", ByteString.copyFromUtf8("id"), ByteString.copyFromUtf8("1"));
    Head head;

    try (DatabaseLog log = endpoint.open(false)) {
      assertThat(endpoint.findStore(List.of())).isNull();
      try (BulkLoad bulkLoad = log.beginBulkLoad()) {
        LogRow deletion =
            new LogRow(RowId.first(5), ByteString.copyFromUtf8("/b"), ByteString.EMPTY, 0, 0, 0);
        bulkLoad.add(
            List.of(
                live(2, "/a", 2, 1, 0), live(3, "/b", 3, 1, 0), live(4, "/a", 2, 2, 0), deletion),
            List.of(wanted, new MetaRow("other", wanted.id(), wanted.blob())));
        head = bulkLoad.finish(5, 2, 2);
      }
    }

    assertThat(endpoint.findStore(List.of("wanted")))
        .isEqualTo(
            new StoreSummary(
                2,
                5,
                2,
                head.token(),
                endpoint instanceof Endpoint.Sqlite ? head.clusterId() : 0,
                ByteString.copyFromUtf8("/a"),
                false,
                List.of(wanted)));
    assertThat(endpoint.countKeys()).isEqualTo(1);
    assertThat(endpoint.findKine()).isNull();
  }

  @Test
  void errorForMissingTableMentionsKine() throws Exception {
    execute("CREATE TABLE other (id INTEGER)");

    assertThatThrownBy(() -> endpoint().openKine())
        .isInstanceOf(LogException.class)
        .hasMessageContaining("kine");
    assertThat(endpoint().findKine()).isNull();
  }

  @Test
  void openingMissingStoreFailsAndCreatesNoTables() throws Exception {
    execute(table());

    assertThatThrownBy(() -> endpoint().openExisting()).isInstanceOf(LogException.class);

    assertThatThrownBy(() -> execute("SELECT * FROM store")).isInstanceOf(SQLException.class);
  }
}
