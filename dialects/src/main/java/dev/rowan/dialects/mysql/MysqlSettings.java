package dev.rowan.dialects.mysql;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The server variables at the start of a session. They show whether the server accepts writes, and
 * how far it may lag behind its cluster.
 *
 * @param variables the relevant variables, with lower-case names; a server may not have all of them
 */
record MysqlSettings(Map<String, String> variables) {
  private static final String VARIABLES =
      "SHOW VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only', 'wsrep_on',"
          + " 'group_replication_consistency')";

  private static final String GALERA_READY = "SHOW STATUS LIKE 'wsrep_ready'";

  /** The client info property that marks a connection to Galera. The driver stores it locally. */
  private static final String GALERA_MARK = "rowan.galera";

  MysqlSettings {
    variables = Map.copyOf(variables);
  }

  static MysqlSettings of(Connection connection) throws SQLException {
    Map<String, String> variables = new HashMap<>();
    try (Statement statement = connection.createStatement()) {
      read(statement, VARIABLES, variables);
      if (isOn(variables.get("wsrep_on"))) {
        read(statement, GALERA_READY, variables);
      }
    }
    return new MysqlSettings(variables);
  }

  /** Adds the variables that a query returns to the map. */
  static void read(Statement statement, String query, Map<String, String> variables)
      throws SQLException {
    try (ResultSet result = statement.executeQuery(query)) {
      while (result.next()) {
        variables.put(result.getString(1).toLowerCase(Locale.ROOT), result.getString(2));
      }
    }
  }

  /**
   * Returns whether a variable is enabled. Depending on the server and the variable, an enabled
   * value is 1, ON or the name of a mode.
   */
  static boolean isOn(@Nullable String variable) {
    return variable != null && !variable.equals("0") && !variable.equalsIgnoreCase("OFF");
  }

  /**
   * Returns whether the connection leads to a Galera member, without querying the server.
   *
   * <p>A transaction on such a connection must send each statement in its own packet. If Galera
   * aborts a transaction between two statements of one packet, it may not report an error. The
   * remaining statements then commit individually, and COMMIT succeeds.
   */
  static boolean isGalera(Connection connection) throws SQLException {
    return connection.getClientInfo(GALERA_MARK) != null;
  }

  /**
   * Returns whether the server accepts writes, which is false for a replica and for a Galera node
   * that is disconnected from its cluster.
   */
  boolean acceptsWrites() {
    return !isOn(variables.get("read_only"))
        && !isOn(variables.get("innodb_read_only"))
        && isOn(variables.getOrDefault("wsrep_ready", "ON"));
  }

  /**
   * Makes transactions wait until the server has applied everything that the cluster has committed.
   * Otherwise, a new primary would briefly return stale data after a failover.
   */
  void makeConsistent(Connection connection) throws SQLException {
    // Configure the session even in a single-node cluster, because other nodes may join while the
    // connection is open.
    if (isOn(variables.get("wsrep_on"))) {
      connection.setClientInfo(GALERA_MARK, "true");
      set(connection, "wsrep_sync_wait = 1, SESSION wsrep_dirty_reads = 0");
    }
    String consistency = groupConsistency();
    if (consistency != null) {
      set(connection, "group_replication_consistency = '" + consistency + "'");
    }
  }

  /**
   * Returns the Group Replication consistency level that Rowan needs, or null if the server's level
   * is already strict enough. Only the levels that include BEFORE contact the group for a read. At
   * the others, a primary that has lost its majority returns stale data indefinitely.
   */
  @Nullable String groupConsistency() {
    return switch (variables.getOrDefault("group_replication_consistency", "")) {
      case "EVENTUAL", "BEFORE_ON_PRIMARY_FAILOVER" -> "BEFORE";
      case "AFTER" -> "BEFORE_AND_AFTER";
      default -> null;
    };
  }

  private static void set(Connection connection, String setting) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET SESSION " + setting);
    }
  }
}
