package dev.rowan.dialects.postgres;

import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.dialects.server.Candidate;
import dev.rowan.dialects.server.Hosts;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Identifies PostgreSQL servers, using only functions that an unprivileged role can call.
 * Thread-safe.
 */
final class PostgresHosts implements Hosts.Dialect {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresHosts.class);

  /**
   * An SQL expression for the server's fingerprint, for use in a query that aliases the head table
   * as {@code h}. It includes the table's OID, which changes when a dump is restored.
   */
  static final String FINGERPRINT = fingerprint("h.tableoid");

  private static final String SERVER =
      "SELECT "
          + fingerprint("t.oid")
          + ", t.oid, EXISTS (SELECT FROM pg_settings WHERE setting <> '' AND name IN"
          + " ('recovery_target', 'recovery_target_time', 'recovery_target_xid',"
          + " 'recovery_target_name', 'recovery_target_lsn')),"
          + " EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = t.oid)"
          + " FROM (SELECT coalesce(to_regclass(?)::oid, 0::oid) AS oid) t";

  /**
   * Selects whether the server is a standby, whether it is read-only, and the schemas in which a
   * logical subscription feeds a table named head.
   */
  private static final String ROLE =
      """
      SELECT pg_is_in_recovery(), current_setting('transaction_read_only')::boolean,
        ARRAY(SELECT n.nspname::text FROM pg_subscription_rel s
          JOIN pg_class c ON c.oid = s.srrelid AND c.relname = 'head'
          JOIN pg_namespace n ON n.oid = c.relnamespace)
      """;

  private static final String SYSTEM = "SELECT system_identifier FROM pg_control_system()";

  /**
   * Reads the timeline ID from the name of the current WAL file, because the control file is
   * updated with a delay.
   */
  private static final String TIMELINE = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";

  private final SchemaFinder schemas;
  private final boolean skipsReadOnly;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** Finds the store's schema on the server that a connection leads to. */
  interface SchemaFinder {
    PostgresSchema find(Connection connection) throws SQLException;
  }

  /**
   * @param skipsReadOnly whether to treat a primary whose transactions are read-only as a standby
   */
  PostgresHosts(SchemaFinder schemas, boolean skipsReadOnly) {
    this.schemas = schemas;
    this.skipsReadOnly = skipsReadOnly;
  }

  private static String fingerprint(String table) {
    return "((extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint + %s::bigint)"
        .formatted(table);
  }

  @Override
  public @Nullable String name(String host) {
    PostgresHost parsed = PostgresHost.parse(host);
    return parsed.isSocket() ? null : parsed.name();
  }

  /**
   * Runs a query instead of trusting the status reported at login, because a pooler may report a
   * stale status. A logical subscriber counts as a standby, although it would accept writes,
   * because it may lack the latest ones.
   */
  @Override
  public boolean acceptsWrites(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(ROLE)) {
      result.next();
      if (result.getBoolean(1) || (skipsReadOnly && result.getBoolean(2))) {
        return false;
      }
      List<String> subscribed = List.of((String[]) result.getArray(3).getArray());
      return subscribed.isEmpty() || !subscribed.contains(schemas.find(connection).name());
    }
  }

  @Override
  public Candidate examine(Connection connection) throws SQLException {
    PostgresSchema schema = schemas.find(connection);
    Primary primary = primary(connection, schema);
    boolean numbered = !primary.timeline().branch().isEmpty();
    return Candidate.read(connection, schema.sql(), new PostgresErrors(), primary, numbered);
  }

  Primary primary(Connection connection, PostgresSchema schema) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(SERVER)) {
      select.setString(1, schema.sql().table("head"));
      try (ResultSet server = select.executeQuery()) {
        server.next();
        if (server.getBoolean(4)) {
          // A pooler can move an open connection to another server.
          throw new SQLException("the server is a logical subscriber", PostgresErrors.READ_ONLY);
        }
        String lineage = queryIfAvailable(connection, SYSTEM) + ":" + server.getLong(2);
        Timeline timeline = new Timeline(lineage, queryIfAvailable(connection, TIMELINE), "");
        return new Primary(server.getLong(1), timeline, server.getBoolean(3));
      }
    }
  }

  /**
   * Returns the query's result, or an empty string if the server doesn't have the function or
   * doesn't let this role call it.
   */
  private String queryIfAvailable(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      return result.next() ? Objects.toString(result.getString(1), "") : "";
    } catch (SQLException e) {
      String state = PostgresErrors.state(e);
      // Class 42 means not permitted or undefined, and class 0A means unsupported. Aurora reports
      // 55000 because its wal_level is too low.
      boolean hidden = state.startsWith("42") || state.startsWith("0A") || state.equals("55000");
      if (!hidden) {
        throw e;
      }
      if (!acceptsWrites(connection)) {
        throw new SQLException("the server is a standby", PostgresErrors.READ_ONLY, e);
      }
      if (!warned.getAndSet(true)) {
        LOG.atWarn()
            .addKeyValue("error", e.getMessage())
            .log(
                "the server does not expose its timeline, so lost writes are detected "
                    + "only by instances that had seen them, and are not replayed");
      }
      return "";
    }
  }

  /**
   * Chooses the error to report. An error from a server takes precedence over a connection failure,
   * and a missing database takes precedence over both.
   */
  @Override
  public SQLException explain(List<SQLException> failures) {
    SQLException reported = failures.getFirst();
    for (SQLException next : failures.subList(1, failures.size())) {
      boolean answered =
          !PostgresErrors.state(reported).startsWith("08")
              && !new PostgresErrors().isDatabaseMissing(next);
      SQLException other = answered ? next : reported;
      reported = answered ? reported : next;
      reported.addSuppressed(other);
    }
    return reported;
  }
}
