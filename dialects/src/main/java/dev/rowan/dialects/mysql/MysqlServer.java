package dev.rowan.dialects.mysql;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.server.UnsupportedProduct;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The version and global variables of a server, read when the log is opened.
 *
 * @param version a version string such as {@code 8.0.43} or {@code 11.4.5-MariaDB}
 * @param variables the relevant variables, with lower-case names; a server may not have all of them
 */
record MysqlServer(String version, Map<String, String> variables) {
  private static final Logger LOG = LoggerFactory.getLogger(MysqlServer.class);

  private static final String VARIABLES =
      "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('max_allowed_packet',"
          + " 'innodb_flush_log_at_trx_commit', 'log_bin', 'sync_binlog', 'binlog_format')";

  /**
   * The smallest usable packet size limit. etcd's largest request is 1.5 MiB by default, and
   * escaping can double its size in a statement. The remainder is headroom; MySQL's smallest
   * default is 4 MiB.
   */
  static final long PACKET_BYTES_MIN = 4L << 20;

  MysqlServer {
    variables = Map.copyOf(variables);
  }

  static MysqlServer of(Connection connection) throws SQLException {
    Map<String, String> variables = new HashMap<>();
    try (Statement statement = connection.createStatement()) {
      MysqlSettings.read(statement, VARIABLES, variables);
      try (ResultSet result = statement.executeQuery("SELECT VERSION()")) {
        result.next();
        UnsupportedProduct.check(result.getString(1));
        return new MysqlServer(result.getString(1), variables);
      }
    }
  }

  boolean isTidb() {
    return version.contains("TiDB");
  }

  boolean isMariaDb() {
    return version.contains("MariaDB");
  }

  /**
   * Returns whether ANALYZE TABLE can run without blocking other sessions while a long query reads
   * the table.
   */
  boolean analyzesOnline() {
    return isMariaDb() || (!isTidb() && !isOlder(version, "8.0.24"));
  }

  long packetBytesMax() {
    return Long.parseLong(variables.getOrDefault("max_allowed_packet", "" + PACKET_BYTES_MIN));
  }

  /**
   * Rejects servers that Rowan can't use, and warns about settings that may lose acknowledged
   * writes.
   *
   * @param where the endpoint, for use in messages
   */
  void check(String where) throws LogException.Unavailable {
    String oldest = isMariaDb() ? "10.6" : isTidb() ? "5.7" : "8.0";
    if (isOlder(version, oldest)) {
      throw rejected(
          where
              + " is version "
              + version
              + "; "
              + oldest
              + " or newer is needed (for MySQL, 8.0)");
    }
    if (packetBytesMax() < PACKET_BYTES_MIN) {
      throw rejected(
          where
              + " has max_allowed_packet="
              + packetBytesMax()
              + "; at least "
              + PACKET_BYTES_MIN
              + " is needed, or twice --max-request-bytes plus 1 MiB if that flag is raised");
    }
    if (MysqlSettings.isOn(variables.get("log_bin"))
        && "STATEMENT".equalsIgnoreCase(variables.get("binlog_format"))) {
      throw rejected(where + " has binlog_format=STATEMENT; ROW or MIXED is needed");
    }
    if (!isTidb()) {
      warnUnless("innodb_flush_log_at_trx_commit");
      if (MysqlSettings.isOn(variables.get("log_bin"))) {
        warnUnless("sync_binlog");
      }
    }
  }

  private void warnUnless(String variable) {
    String value = variables.getOrDefault(variable, "1");
    if (!value.equals("1")) {
      LOG.atWarn()
          .addKeyValue("variable", variable)
          .addKeyValue("value", value)
          .log(
              "the server may lose acknowledged writes when it crashes; set this variable to "
                  + "1");
    }
  }

  private static LogException.Unavailable rejected(String message) {
    return new LogException.Unavailable(message, new SQLException(message));
  }

  /**
   * Returns whether {@code version} is older than {@code than}, comparing their components
   * numerically.
   *
   * @param than a version with two or three components, all of which are compared
   */
  static boolean isOlder(String version, String than) {
    String[] numbers = version.split("[^0-9]+", -1);
    String[] least = than.split("\\.", -1);
    for (int i = 0; i < least.length; i++) {
      int order = Integer.compare(Integer.parseInt(numbers[i]), Integer.parseInt(least[i]));
      if (order != 0) {
        return order < 0;
      }
    }
    return false;
  }
}
