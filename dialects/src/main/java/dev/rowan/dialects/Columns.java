package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts JDBC results into rows. All dialects select the columns in the same order. */
public final class Columns {
  private Columns() {}

  public static LogRow row(ResultSet result) throws SQLException {
    return row(
        result.getLong(1),
        result.getBytes(2),
        result.getLong(3),
        result.getLong(4),
        result.getLong(5),
        result.getBytes(6));
  }

  public static LogRow row(
      long id,
      byte[] key,
      long createRevision,
      long version,
      long leaseId,
      byte @Nullable [] value) {
    return new LogRow(
        id,
        UnsafeByteOperations.unsafeWrap(key),
        value == null ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(value),
        createRevision,
        version,
        leaseId);
  }

  /** Reads the position, revision, compact revision and token, starting at column {@code first}. */
  public static Head head(ResultSet result, int first, long clusterId) throws SQLException {
    return new Head(
        result.getLong(first),
        result.getLong(first + 1),
        result.getLong(first + 2),
        result.getLong(first + 3),
        clusterId);
  }

  public static MetaRow meta(ResultSet result) throws SQLException {
    return meta(result.getString(1), result.getBytes(2), result.getBytes(3));
  }

  public static MetaRow meta(String bucket, byte[] id, byte @Nullable [] blob) {
    return new MetaRow(
        bucket,
        UnsafeByteOperations.unsafeWrap(id),
        blob == null ? null : UnsafeByteOperations.unsafeWrap(blob));
  }

  /** Reads the id, member id, name and client URLs. The URLs are separated by line feeds. */
  public static InstanceRow instance(ResultSet result) throws SQLException {
    List<String> clientUrls = result.getString(4).lines().toList();
    return new InstanceRow(result.getLong(1), result.getLong(2), result.getString(3), clientUrls);
  }

  /** Reads a row whose last column is the length of its value. */
  public static BareRow bareRow(ResultSet row) throws SQLException {
    return new BareRow(
        row.getLong(1),
        UnsafeByteOperations.unsafeWrap(row.getBytes(2)),
        row.getLong(3),
        row.getLong(4),
        row.getLong(5),
        row.getInt(6));
  }
}
