package dev.rowan.dialects.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the history in copied files and in the files of quorum members. */
final class SqliteHistoryTest {
  private static final long CLUSTER = 7;
  private static final ByteString NOTE = ByteString.copyFromUtf8("note");

  @TempDir Path directory;

  private static int version(Path file) throws Exception {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("PRAGMA user_version")) {
      result.next();
      return result.getInt(1);
    }
  }

  /** Older versions of Rowan can open only schema version 1. */
  @Test
  void schemaVersionIsUpgradedOnlyWhenHistoryIsEnabled() throws Exception {
    Path file = directory.resolve("rowan.db");
    for (int i = 0; i < 2; i++) {
      try (RevisionLog log = SqliteLog.open(file, false)) {
        Batches batches = new Batches(log.head());
        LogRow row = batches.put("a", "1");
        log.append(batches.next(row));
        log.prune(new long[] {row.id()});
      }
      assertThat(version(file)).isEqualTo(1);
    }
    try (RevisionLog log = SqliteLog.open(file, false)) {
      log.keepHistory(List.of());
    }
    assertThat(version(file)).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true", "false,false"})
  void peerSnapshotIsInstalledWhetherOrNotItHasHistory(boolean keeps, boolean othersKeep)
      throws Exception {
    Path copy = directory.resolve("copy.db");
    try (MemberFile other = MemberFile.open(directory.resolve("other.db"), CLUSTER);
        MemberFile file = MemberFile.open(directory.resolve("rowan.db"), CLUSTER)) {
      Batches batches = new Batches(other.log().head());
      LogRow first = batches.put("a", "1");
      LogRow second = batches.put("a", "2");
      other.append(batches.next(first, second, batches.put("a", "3")), NOTE);
      other.append(batches.compact(4), NOTE);
      if (othersKeep) {
        other.keepHistory(List.of());
        other.move(new long[] {first.id()}, new long[] {3});
      } else {
        other.prune(new long[] {first.id()});
      }
      other.copyTo(copy);
      if (keeps) {
        file.keepHistory(List.of());
      }

      file.replace(copy);

      assertThat(file.log().head()).isEqualTo(batches.head());
      if (keeps) {
        file.move(new long[] {second.id()}, new long[] {4});
      } else {
        file.prune(new long[] {second.id()});
      }
      History history = file.log().history();
      assertThat(history != null).isEqualTo(keeps || othersKeep);
      if (history != null) {
        assertThat(history.rows(new long[] {first.id(), second.id()}))
            .containsExactly(othersKeep ? first : null, keeps ? second : null);
        assertThat(history.state().completeFrom()).isEqualTo(keeps && othersKeep ? 1 : 4);
      }
      file.append(batches.next(batches.put("a", "4")), NOTE);
      file.write();
      assertThat(file.log().head()).isEqualTo(batches.head());
    }
  }

  /**
   * SQLite repacks the pages when it copies a file, so the history occupies fewer pages in the
   * copy.
   */
  @Test
  void sizeOfCopiedFileAlsoExcludesHistory() throws Exception {
    Path copy = directory.resolve("copy.db");
    try (SqliteLog log = SqliteLog.open(directory.resolve("rowan.db"), false)) {
      fillHistory(log);
      History history = Objects.requireNonNull(log.history());
      assertThat(history.expire(5_000, 1_000)).isEqualTo(1_000);
      assertThat(history.expire(5_000, 1_000)).isEqualTo(500);
      log.copyTo(copy);
    }

    try (SqliteLog log = SqliteLog.open(copy, false)) {
      assertThat(log.size().bytesInUse()).isBetween(4_096L, 200_000L);
      while (Objects.requireNonNull(log.history()).expire(Long.MAX_VALUE, 1_000) > 0) {}
      assertThat(log.size().bytesInUse()).isBetween(4_096L, 200_000L);
    }
  }

  /** Timestamps count towards the store's size, not the history's. */
  @Test
  void expiringTimestampsReducesStoreSize() throws Exception {
    Instant noon = Instant.parse("2025-06-01T12:00:00Z");
    try (SqliteLog log = SqliteLog.open(directory.resolve("rowan.db"), false)) {
      History history = log.keepHistory(List.of());
      Batches batches = new Batches(log.head());
      for (int i = 0; i < 5_000; i++) {
        log.append(batches.at(noon.plusSeconds(i), batches.put("a", "")));
      }
      long before = log.size().bytesInUse();

      while (history.expire(Long.MAX_VALUE, 1_000) > 0) {}

      assertThat(log.size().bytesInUse()).isLessThan(before - 100_000);
    }
  }

  private static void fillHistory(RevisionLog log) throws LogException {
    Batches batches = new Batches(log.head());
    ByteString value = ByteString.copyFrom(new byte[1_500]);
    List<LogRow> rows =
        IntStream.range(0, 3_000)
            .mapToObj(i -> batches.put(ByteString.copyFromUtf8("k" + i), value))
            .toList();
    log.append(batches.next(rows));
    History history = log.keepHistory(List.of());
    for (int from = 0; from < rows.size(); from += 1_000) {
      long[] ids = rows.subList(from, from + 1_000).stream().mapToLong(LogRow::id).toArray();
      // Every other row gets an earlier end revision, so that expiry leaves the pages half empty.
      history.move(
          ids, Arrays.stream(ids).map(id -> (id >> 22) % 2 == 0 ? 5_000 : 9_000).toArray());
    }
  }
}
