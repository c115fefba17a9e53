package dev.rowan.dialects.postgres;

import dev.rowan.dialects.LogMaintenance.LogSize;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the size of the tables, and reclaims the space of deleted rows. */
final class PostgresSpace {
  /**
   * The number of pages to sample from the log table. The server reads this many in a few
   * milliseconds.
   */
  private static final int SAMPLE_PAGES = 400;

  /**
   * The overhead of a row in bytes, excluding its key and value: the header and item pointer, four
   * numeric columns, and the index entry with typical free space.
   */
  private static final int ROW_BYTES = 28 + 32 + 24;

  /** The size in bytes of one TOAST chunk (four fit in a page) plus its index entry. */
  private static final int CHUNK_BYTES = 2048 + 24;

  /**
   * The number of data bytes in a TOAST chunk. A longer value is stored in chunks, and leaves an
   * 18-byte pointer in the row.
   */
  private static final int CHUNK_DATA_BYTES = 1996;

  /** An SQL expression for the percentage of the log's pages to sample. */
  private static final String SAMPLE_PERCENT =
      "least(100, 100.0 * 8192 * " + SAMPLE_PAGES + " / greatest(8192, pg_relation_size('{log}')))";

  /**
   * Selects the allocated size of all tables and of the log, the server's counts of rows and of
   * TOAST chunks, and statistics from a sample of the log's pages. The sample covers roughly the
   * same pages each time. Its columns are the sampled percentage, the number of rows, the bytes
   * stored inline, and the bytes stored in TOAST chunks.
   *
   * <p>The server keeps two row counts: one is updated on each commit, the other by VACUUM. The
   * query uses the larger one. The per-commit count alone would be too low, because a crash or
   * failover resets it, and because deleted rows occupy space until the next VACUUM.
   */
  private static final String SIZE =
      """
      SELECT pg_total_relation_size('{log}') + pg_total_relation_size('{head}')
          + pg_total_relation_size('{meta}') + pg_total_relation_size('{store}'),
        pg_total_relation_size('{log}'), greatest(counted.n_live_tup, log.reltuples),
        (SELECT greatest(counted.n_live_tup, pieces.reltuples)
          FROM pg_class pieces JOIN pg_stat_all_tables counted ON counted.relid = pieces.oid
          WHERE pieces.oid = log.reltoastrelid),
        %1$s, sampled.*
      FROM pg_class log JOIN pg_stat_user_tables counted ON counted.relid = log.oid,
        (SELECT count(*),
            sum(CASE WHEN bytes_of_key > %2$s THEN 18 ELSE bytes_of_key END
              + CASE WHEN bytes_of_value > %2$s THEN 18 ELSE bytes_of_value END),
            sum(CASE WHEN bytes_of_key > %2$s THEN bytes_of_key ELSE 0 END
              + CASE WHEN bytes_of_value > %2$s THEN bytes_of_value ELSE 0 END)
          FROM (SELECT pg_column_size(key) AS bytes_of_key,
                coalesce(pg_column_size(value), 0) AS bytes_of_value
              FROM {log} TABLESAMPLE SYSTEM (%1$s) REPEATABLE (0)) sample) sampled
      WHERE log.oid = '{log}'::regclass
      """
          .formatted(SAMPLE_PERCENT, CHUNK_DATA_BYTES);

  private static final String VACUUM = "VACUUM (ANALYZE) {log}, {head}, {meta}, {store}";

  private static final String VACUUM_HISTORY =
      ", {history}, {history_value}, {history_state}, {moment}";

  /** The timeout for a VACUUM. */
  private static final Duration VACUUM_TIME_MAX = Duration.ofHours(2);

  private static final Logger LOG = LoggerFactory.getLogger(PostgresSpace.class);

  private PostgresSpace() {}

  /**
   * Estimates the size of the log. The average row size is taken from the sample, because values
   * may have grown since the server last analyzed the table. The number of rows is the larger of
   * the server's count and the sample's estimate, because a crash can reset the server's count.
   */
  static LogSize size(Connection connection, PostgresSchema schema) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(schema.qualify(SIZE));
        ResultSet result = select.executeQuery()) {
      result.next();
      long bytes = result.getLong(1);
      long log = result.getLong(2);
      double part = result.getDouble(5) / 100;
      double sampled = result.getDouble(6);
      double rows = Math.max(result.getDouble(3), sampled / part);
      double inRow = sampled == 0 ? 0 : result.getDouble(7) / sampled;
      double chunks = Math.max(result.getDouble(4), result.getDouble(8) / part / CHUNK_DATA_BYTES);
      double used = rows * (inRow + ROW_BYTES) + chunks * CHUNK_BYTES;
      long unused = Math.max(0, log - Math.round(used));
      return new LogSize(bytes, Math.max(1, bytes - unused));
    }
  }

  /**
   * Vacuums the tables and logs any warnings from the server, for example that it skipped a table
   * owned by another role.
   */
  static void vacuum(Connection connection, PostgresSchema schema, boolean hasHistory)
      throws SQLException {
    connection.setNetworkTimeout(Runnable::run, (int) VACUUM_TIME_MAX.toMillis());
    try (Statement statement = connection.createStatement()) {
      statement.execute(schema.qualify(hasHistory ? VACUUM + VACUUM_HISTORY : VACUUM));
      for (SQLWarning warning = statement.getWarnings();
          warning != null;
          warning = warning.getNextWarning()) {
        LOG.atWarn().addKeyValue("warning", warning.getMessage()).log("VACUUM reported a warning");
      }
    }
  }
}
