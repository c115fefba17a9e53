package dev.rowan.dialects.postgres;

import dev.rowan.dialects.LogUpkeep.LogSize;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the tables' space, and frees the space of deleted rows. */
final class PostgresSpace {
  /** Pages of the log in a sample, which takes the server a few milliseconds. */
  private static final int SAMPLE_PAGES = 400;

  /**
   * Bytes of a row besides key and value: header and pointer, four numbers, and its index entry
   * with the usual gaps.
   */
  private static final int ROW_BYTES = 28 + 32 + 24;

  /** Bytes of a piece of a toasted value, of which four fill a page, and of its index entry. */
  private static final int PIECE_BYTES = 2048 + 24;

  /**
   * Bytes of a value in each piece. A longer value goes into pieces, and leaves 18 bytes in the
   * row.
   */
  private static final int PIECE_DATA_BYTES = 1996;

  /** The sampled part of the log's pages, in percent. */
  private static final String SAMPLE_PERCENT =
      "least(100, 100.0 * 8192 * " + SAMPLE_PAGES + " / greatest(8192, pg_relation_size('{log}')))";

  /**
   * Selects the allocated bytes of all tables and of the log, the server's counts of rows and of
   * pieces of toasted values, and a sample of the log's pages. The sample always has about the same
   * pages. Its columns: its part of the log in percent, its number of rows, their bytes in the
   * rows, and their bytes in pieces.
   *
   * <p>The server has two counts of rows: one is updated by each commit, the other by VACUUM. The
   * larger one is right. The server forgets the first in a crash or a failover, and only a VACUUM
   * frees the space of deleted rows.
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
            sum(CASE WHEN bytes_of_key > %2$d THEN 18 ELSE bytes_of_key END
              + CASE WHEN bytes_of_value > %2$d THEN 18 ELSE bytes_of_value END),
            sum(CASE WHEN bytes_of_key > %2$d THEN bytes_of_key ELSE 0 END
              + CASE WHEN bytes_of_value > %2$d THEN bytes_of_value ELSE 0 END)
          FROM (SELECT pg_column_size(key) AS bytes_of_key,
                coalesce(pg_column_size(value), 0) AS bytes_of_value
              FROM {log} TABLESAMPLE SYSTEM (%1$s) REPEATABLE (0)) sample) sampled
      WHERE log.oid = '{log}'::regclass
      """
          .formatted(SAMPLE_PERCENT, PIECE_DATA_BYTES);

  private static final String VACUUM = "VACUUM (ANALYZE) {log}, {head}, {meta}, {store}";

  private static final String VACUUM_HISTORY =
      ", {history}, {history_value}, {history_state}, {moment}";

  /** A VACUUM fails after this time. */
  private static final Duration VACUUM_TIME_MAX = Duration.ofHours(2);

  private static final Logger LOG = LoggerFactory.getLogger(PostgresSpace.class);

  private PostgresSpace() {}

  /**
   * The bytes of a row come from the sample, because values may have grown since the server last
   * analysed the table. The number of rows is the larger of the server's count and the sample's,
   * which a crash doesn't reset.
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
      double pieces = Math.max(result.getDouble(4), result.getDouble(8) / part / PIECE_DATA_BYTES);
      double used = rows * (inRow + ROW_BYTES) + pieces * PIECE_BYTES;
      long unused = Math.max(0, log - Math.round(used));
      return new LogSize(bytes, Math.max(1, bytes - unused));
    }
  }

  /** Logs the server's warnings: it skips tables of other owners, for example. */
  static void vacuum(Connection connection, PostgresSchema schema, boolean hasHistory)
      throws SQLException {
    connection.setNetworkTimeout(Runnable::run, (int) VACUUM_TIME_MAX.toMillis());
    try (Statement statement = connection.createStatement()) {
      statement.execute(schema.qualify(hasHistory ? VACUUM + VACUUM_HISTORY : VACUUM));
      for (SQLWarning warning = statement.getWarnings();
          warning != null;
          warning = warning.getNextWarning()) {
        LOG.atWarn().addKeyValue("warning", warning.getMessage()).log("VACUUM gave a warning");
      }
    }
  }
}
