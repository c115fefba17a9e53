package dev.rowan.dialects.history;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.sql.Rendered;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/** The key prefixes that the history excludes. Loads no jOOQ class. */
public final class Exclusions {
  private Exclusions() {}

  /**
   * Starts the history. Records any pruning by an instance without a history, and stores the
   * excluded prefixes.
   */
  public static void begin(Connection connection, Sql sql, List<ByteString> excluded)
      throws SQLException {
    sql.update(connection, Rendered.SETTLE_HISTORY);
    // Keys that were excluded until now lack their earlier rows.
    if (excludeMore(stored(connection, sql), excluded)) {
      sql.update(connection, Rendered.RESTART_HISTORY);
    }
    try (PreparedStatement update = sql.prepare(connection, Rendered.EXCLUDE)) {
      update.setString(
          1, excluded.stream().map(ByteString::toStringUtf8).collect(Collectors.joining("\n")));
      update.executeUpdate();
    }
  }

  static List<ByteString> stored(Connection connection, Sql sql) throws SQLException {
    try (PreparedStatement select = sql.prepare(connection, Rendered.EXCLUDED);
        ResultSet result = select.executeQuery()) {
      result.next();
      return parse(result.getString(1));
    }
  }

  static List<ByteString> parse(String column) {
    return column.lines().map(ByteString::copyFromUtf8).toList();
  }

  /** Whether {@code some} excludes a key that {@code others} doesn't. */
  static boolean excludeMore(List<ByteString> some, List<ByteString> others) {
    return some.stream().anyMatch(prefix -> others.stream().noneMatch(prefix::startsWith));
  }
}
