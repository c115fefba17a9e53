package dev.rowan.dialects;

import dev.rowan.dialects.sql.KineQueries;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The state of kine's table.
 *
 * @param revision the latest revision; 0 if the table is empty
 * @param newestPut the revision of the latest put by a client; 0 if there is none. This excludes
 *     the keys that kine creates at startup. It also excludes deletions, because leases continue to
 *     expire in a kine server that has no clients
 */
public record KineSummary(long revision, long newestPut) {
  /** The first key of every store that was imported from kine. */
  public static final String HEALTH_KEY = KineQueries.HEALTH_KEY;

  /** Reads the table, which must exist. */
  public static KineSummary read(Connection connection, Sql sql) throws SQLException {
    return new KineSummary(
        sql.number(connection, RenderedStatement.KINE_NEWEST_ID),
        sql.number(connection, RenderedStatement.KINE_NEWEST_PUT));
  }
}
