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
 * Variables of a server when a session begins: whether it accepts writes, and how far it may lag
 * behind its cluster.
 *
 * @param variables the relevant ones, in lower case; a server may lack some
 */
record MysqlSettings(Map<String, String> variables) {
  private static final String VARIABLES =
      "SHOW VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only', 'wsrep_on',"
          + " 'group_replication_consistency', 'group_replication_single_primary_mode')";

  private static final String GALERA_READY = "SHOW STATUS LIKE 'wsrep_ready'";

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

  /** Adds the variables that a query returns. */
  static void read(Statement statement, String query, Map<String, String> variables)
      throws SQLException {
    try (ResultSet result = statement.executeQuery(query)) {
      while (result.next()) {
        variables.put(result.getString(1).toLowerCase(Locale.ROOT), result.getString(2));
      }
    }
  }

  /** The value is 1, ON or a mode, depending on server and variable. */
  static boolean isOn(@Nullable String variable) {
    return variable != null && !variable.equals("0") && !variable.equalsIgnoreCase("OFF");
  }

  boolean isGalera() {
    return isOn(variables.get("wsrep_on"));
  }

  /** False for a replica, and for a Galera node that lost its cluster. */
  boolean takesWrites() {
    return !isOn(variables.get("read_only"))
        && !isOn(variables.get("innodb_read_only"))
        && isOn(variables.getOrDefault("wsrep_ready", "ON"));
  }

  /**
   * Delays transactions until the server has applied everything that the cluster committed.
   * Otherwise the server that takes over after a failure shows an older state for a moment.
   */
  void makeConsistent(Connection connection) throws SQLException {
    // Set it on a single server too, because others may join while the connection lasts.
    if (isGalera()) {
      set(connection, "wsrep_sync_wait = 1, SESSION wsrep_dirty_reads = 0");
    }
    String consistency = groupConsistency();
    if (consistency != null) {
      set(connection, "group_replication_consistency = '" + consistency + "'");
    }
  }

  /** The level that Group Replication needs; null if the server's is at least as strict. */
  @Nullable String groupConsistency() {
    String level = variables.getOrDefault("group_replication_consistency", "");
    // With several primaries there is no election that a transaction could wait for.
    boolean elects = isOn(variables.getOrDefault("group_replication_single_primary_mode", "ON"));
    boolean weak =
        level.equalsIgnoreCase("EVENTUAL")
            || (!elects && level.equalsIgnoreCase("BEFORE_ON_PRIMARY_FAILOVER"));
    if (!weak) {
      return null;
    }
    return elects ? "BEFORE_ON_PRIMARY_FAILOVER" : "BEFORE";
  }

  private static void set(Connection connection, String setting) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET SESSION " + setting);
    }
  }
}
