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
  /** Selects the columns id, key, create_revision, version, lease and value from the arrays. */
  static final String ROWS =
      """
      SELECT r.id, r.key, coalesce(r.created, 0), coalesce(r.version, 0), coalesce(r.lease, 0),
        r.value
      FROM unnest(?::bigint[], ?::bytea[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bytea[])
        r (id, key, created, version, lease, value)
      """;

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

  /**
   * Adds the parameters of {@link #ROWS}. To save memory, the last four columns omit the deletions
   * at the end of the list, which {@code unnest} pads with NULL.
   */
  PostgresParameters rows(List<LogRow> rows) {
    int end = rows.size();
    while (end > 0 && rows.get(end - 1).deleted()) {
      end--;
    }
    List<LogRow> leading = rows.subList(0, end);
    return numberColumn(rows, LogRow::id)
        .bytesColumn(rows, LogRow::key)
        .numberColumn(leading, LogRow::createRevision)
        .numberColumn(leading, LogRow::version)
        .numberColumn(leading, LogRow::leaseId)
        .bytesColumn(leading, row -> row.deleted() ? null : row.value());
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
      elements[i] = content == null ? null : BackingArray.of(content);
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
