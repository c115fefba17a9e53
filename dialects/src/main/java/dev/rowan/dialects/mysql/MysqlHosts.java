package dev.rowan.dialects.mysql;

import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.dialects.server.Candidate;
import dev.rowan.dialects.server.ClusterMembers;
import dev.rowan.dialects.server.Hosts;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Identifies MySQL and MariaDB servers, using queries that need no privileges. Thread safe. */
final class MysqlHosts implements Hosts.Dialect {
  /**
   * An SQL expression for the server's fingerprint. It is based on the server id, which must be
   * unique within a replication topology.
   */
  static final String FINGERPRINT = "(@@global.server_id + 1)";

  /**
   * Selects the fingerprint and a table's creation time. It uses the instance table, because
   * defragmentation doesn't rebuild that table.
   */
  private static final String SERVER =
      "SELECT "
          + FINGERPRINT
          + ", (SELECT UNIX_TIMESTAMP(create_time) FROM information_schema.tables"
          + " WHERE table_schema = DATABASE() AND table_name = 'instance')";

  private static final String GROUP = "SHOW VARIABLES LIKE 'group_replication_group_name'";
  private static final String GALERA = "SHOW STATUS LIKE 'wsrep_cluster_state_uuid'";

  private static final Pattern PORT = Pattern.compile(":[0-9]+$");

  /**
   * Needs no lock, because it is used only while a host is being selected, and only one selection
   * runs at a time.
   */
  private final ClusterMembers<Hosts.Address> cluster =
      new ClusterMembers<>(Sql.mysql(), new MysqlErrors());

  @Override
  public @Nullable String name(String host) {
    return host.startsWith("/") ? null : PORT.matcher(host).replaceFirst("");
  }

  @Override
  public boolean acceptsWrites(Connection connection) throws SQLException {
    return MysqlSettings.of(connection).acceptsWrites();
  }

  @Override
  public Candidate examine(Connection connection) throws SQLException {
    Primary primary = primary(connection);
    return connection.getCatalog() == null || connection.getCatalog().isEmpty()
        ? new Candidate(primary, 0, null, null, false)
        : Candidate.read(connection, Sql.mysql(), new MysqlErrors(), primary, false);
  }

  @Override
  public Set<Hosts.Address> behind(Map<Hosts.Address, Connection> members) throws SQLException {
    return cluster.behind(members);
  }

  /**
   * Identifies the server behind a connection. All members of a Galera or Group Replication cluster
   * are treated as one server.
   */
  static Primary primary(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      Map<String, String> clusters = new HashMap<>();
      MysqlSettings.read(statement, GROUP, clusters);
      MysqlSettings.read(statement, GALERA, clusters);
      for (String cluster : clusters.values()) {
        // The id is empty or all zeros if the server isn't part of a cluster.
        if (cluster != null && !cluster.matches("[0-]*")) {
          return new Primary(Primary.ANY, new Timeline("", cluster, ""), false);
        }
      }
      try (ResultSet server = statement.executeQuery(SERVER)) {
        server.next();
        long fingerprint = server.getLong(1);
        var timeline =
            new Timeline("", Long.toString(fingerprint - 1), Long.toString(server.getLong(2)));
        return new Primary(fingerprint, timeline, false);
      }
    }
  }

  /**
   * Combines the failures of all hosts into one exception. Its error code is "unknown database" if
   * any host reported that, because Rowan can create the database. Otherwise it is the first code
   * that a server returned.
   */
  @Override
  public SQLException explain(List<SQLException> failures) {
    SQLException answer =
        failures.stream()
            .filter(failure -> MysqlErrors.code(failure) != 0)
            .min(Comparator.comparing(failure -> !new MysqlErrors().isDatabaseMissing(failure)))
            .orElse(failures.getFirst());
    String messages =
        failures.stream().map(SQLException::getMessage).collect(Collectors.joining("; "));
    return new SQLException(messages, answer.getSQLState(), MysqlErrors.code(answer), answer);
  }
}
