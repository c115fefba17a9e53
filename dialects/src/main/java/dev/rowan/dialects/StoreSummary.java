package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A summary of a store that has received writes. It is read without opening or locking the store.
 *
 * @param position the position of the log's {@link Head}
 * @param token the token of the latest batch
 * @param clusterId the cluster id if the store is a file; 0 on a database server
 * @param firstKey the key of the oldest row; empty if the log has no rows
 * @param memberFile whether the store is the file of a quorum member
 * @param meta the meta rows of the requested buckets
 */
public record StoreSummary(
    long position,
    long revision,
    long compactRevision,
    long token,
    long clusterId,
    ByteString firstKey,
    boolean memberFile,
    List<MetaRow> meta) {
  public StoreSummary {
    meta = List.copyOf(meta);
  }

  /** Reads Rowan's tables, which must exist. Returns null for a new, empty store. */
  public static @Nullable StoreSummary read(
      Connection connection, Sql sql, List<String> buckets, long clusterId, boolean memberFile)
      throws SQLException {
    ByteString firstKey = firstKey(connection, sql);
    List<MetaRow> meta = meta(connection, sql, buckets);
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.NEWEST_HEAD);
        ResultSet head = select.executeQuery()) {
      if (!head.next()) {
        throw new SQLException("the head table is empty");
      }
      long position = head.getLong(1);
      return position == Head.FRESH_POSITION
          ? null
          : new StoreSummary(
              position,
              head.getLong(2),
              head.getLong(3),
              head.getLong(4),
              clusterId,
              firstKey,
              memberFile,
              meta);
    }
  }

  private static ByteString firstKey(Connection connection, Sql sql) throws SQLException {
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.FIRST_KEY);
        ResultSet result = select.executeQuery()) {
      return result.next() ? ByteString.copyFrom(result.getBytes(1)) : ByteString.EMPTY;
    }
  }

  /** Reads the meta rows of the given buckets. */
  public static List<MetaRow> meta(Connection connection, Sql sql, List<String> buckets)
      throws SQLException {
    List<MetaRow> rows = new ArrayList<>();
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.META_IN_BUCKET)) {
      for (String bucket : buckets) {
        select.setString(1, bucket);
        try (ResultSet result = select.executeQuery()) {
          while (result.next()) {
            rows.add(Columns.meta(result));
          }
        }
      }
    }
    return rows;
  }
}
