package dev.rowan.dialects.postgres;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;

/**
 * Collects the parameters of a statement in order. A list of rows is passed as one array per
 * column, in PostgreSQL's binary format. Not thread-safe.
 */
final class PostgresParameters {
  private final List<Object> values = new ArrayList<>();

  private record TypedArray(String type, Object elements) {}

  PostgresParameters numbers(long... numbers) {
    for (long number : numbers) {
      values.add(number);
    }
    return this;
  }

  PostgresParameters array(long[] numbers) {
    values.add(new TypedArray("int8", numbers));
    return this;
  }

  /** Adds the columns id, key, create_revision, version, lease and value. */
  PostgresParameters rows(List<LogRow> rows) {
    return numberColumn(rows, LogRow::id)
        .bytesColumn(rows, LogRow::key)
        .numberColumn(rows, LogRow::createRevision)
        .numberColumn(rows, LogRow::version)
        .numberColumn(rows, LogRow::leaseId)
        .bytesColumn(rows, row -> row.deleted() ? null : row.value());
  }

  /** Adds the columns bucket, id and blob. */
  PostgresParameters meta(List<MetaRow> rows) {
    values.add(new TypedArray("text", rows.stream().map(MetaRow::bucket).toArray(String[]::new)));
    return bytesColumn(rows, MetaRow::id).bytesColumn(rows, MetaRow::blob);
  }

  /** Adds the columns position, revision, compact_revision and token. */
  PostgresParameters heads(List<Head> heads) {
    return numberColumn(heads, Head::position)
        .numberColumn(heads, Head::revision)
        .numberColumn(heads, Head::compactRevision)
        .numberColumn(heads, Head::token);
  }

  private <R> PostgresParameters numberColumn(List<R> rows, ToLongFunction<R> column) {
    long[] elements = new long[rows.size()];
    for (int i = 0; i < elements.length; i++) {
      elements[i] = column.applyAsLong(rows.get(i));
    }
    return array(elements);
  }

  private <R> PostgresParameters bytesColumn(
      List<R> rows, Function<R, @Nullable ByteString> column) {
    byte[] @Nullable [] elements = new byte[rows.size()][];
    for (int i = 0; i < elements.length; i++) {
      ByteString content = column.apply(rows.get(i));
      elements[i] = content == null ? null : content.toByteArray();
    }
    values.add(new TypedArray("bytea", elements));
    return this;
  }

  void bind(PreparedStatement statement) throws SQLException {
    PGConnection connection = statement.getConnection().unwrap(PGConnection.class);
    int index = 1;
    for (Object value : values) {
      if (value instanceof TypedArray(String type, Object elements)) {
        statement.setArray(index++, connection.createArrayOf(type, elements));
      } else {
        statement.setLong(index++, (Long) value);
      }
    }
  }
}
