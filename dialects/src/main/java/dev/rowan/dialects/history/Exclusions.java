package dev.rowan.dialects.history;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/** Manages the key prefixes that the history excludes. This class doesn't load any jOOQ classes. */
public final class Exclusions {
  private Exclusions() {}

  /**
   * Initializes the history. Records any pruning done by an instance that retains no history, and
   * stores the excluded prefixes.
   */
  public static void begin(Connection connection, Sql sql, List<ByteString> excluded)
      throws SQLException {
    sql.update(connection, RenderedStatement.SETTLE_HISTORY);
    // If a prefix is no longer excluded, the history is complete only from the compact revision
    // onwards, because the earlier rows of that prefix's keys are missing.
    if (excludeMore(stored(connection, sql), excluded)) {
      sql.update(connection, RenderedStatement.RESTART_HISTORY);
    }
    try (PreparedStatement update = sql.prepare(connection, RenderedStatement.EXCLUDE)) {
      update.setString(
          1, excluded.stream().map(ByteString::toStringUtf8).collect(Collectors.joining("\n")));
      update.executeUpdate();
    }
  }

  static List<ByteString> stored(Connection connection, Sql sql) throws SQLException {
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.EXCLUDED);
        ResultSet result = select.executeQuery()) {
      result.next();
      return parse(result.getString(1));
    }
  }

  static List<ByteString> parse(String column) {
    return column.lines().map(ByteString::copyFromUtf8).toList();
  }

  /** Returns whether {@code some} excludes a key that {@code others} doesn't. */
  static boolean excludeMore(List<ByteString> some, List<ByteString> others) {
    return some.stream().anyMatch(prefix -> others.stream().noneMatch(prefix::startsWith));
  }
}
