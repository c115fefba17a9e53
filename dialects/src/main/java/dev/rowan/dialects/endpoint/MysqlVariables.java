package dev.rowan.dialects.endpoint;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Collects the MySQL system variables to set in Rowan's sessions. The server rejects unknown
 * variables. Assignments that could break Rowan's guarantees are dropped.
 */
final class MysqlVariables {
  /** The driver option that carries the assignments. */
  static final String OPTION = "sessionVariables";

  /**
   * Matches the name of a system variable, which almost always contains an underscore. Any other
   * name is treated as a mistyped option. Names with a TLS prefix don't match, because a session
   * can't set TLS variables.
   */
  private static final Pattern NAME =
      Pattern.compile("(?i)(?!ssl|tls|require)(@@)?[a-z][a-z0-9.]*_[\\w.]+|autocommit|profiling");

  /** Captures the variable name in an assignment, without its scope. */
  private static final Pattern ASSIGNED = Pattern.compile("(?<!\\w)(\\w++)`?\\s*+:?=");

  /**
   * Matches the variables that Rowan sets itself, and variables that could lose writes, stop writes
   * from being replicated, alter the stored bytes, or make reads stale or incomplete.
   */
  private static final Pattern RESERVED =
      Pattern.compile(
          String.join(
              "|",
              "sql_(mode|log_bin|select_limit|safe_updates|big_selects|auto_is_null)",
              "autocommit|completion_type|(transaction|tx)_isolation|max_join_size|max_sort_length",
              "(unique|foreign_key|check_constraint)_checks",
              "(innodb_)?lock_wait_timeout|(wait|net_read|net_write)_timeout",
              "idle_(readonly_|write_)?transaction_timeout",
              "information_schema_stats_expiry|innodb_(strict_mode|flush_log_at_trx_commit)",
              "character_set_\\w+|collation_\\w+|\\w*storage_engine",
              "binlog_format|sync_binlog|skip_replication|wsrep_(on|sync_wait|dirty_reads)",
              "group_replication_consistency",
              "tidb_(snapshot|read_staleness|read_consistency|replica_read|txn_mode)",
              "tidb_(batch_\\w+|dml_\\w+|skip_constraint_check|constraint_check_\\w+)"));

  private final List<String> warnings;
  private final List<String> assignments = new ArrayList<>();

  MysqlVariables(List<String> warnings) {
    this.warnings = warnings;
  }

  static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /** Adds assignments in SQL syntax, such as {@code time_zone='+00:00',sort_buffer_size=65536}. */
  void add(String sql) {
    for (String assignment : split(sql)) {
      Matcher assigned = ASSIGNED.matcher(assignment);
      String name = assigned.find() ? assigned.group(1).toLowerCase(Locale.ROOT) : "";
      if (!RESERVED.matcher(name).matches()) {
        assignments.add(assignment);
      } else if (!assignment.matches("(?i)autocommit=(1|true|on)")) {
        warnings.add(
            "the endpoint's "
                + name
                + " has no effect: changing it would break Rowan's guarantees");
      }
    }
  }

  /** Splits at commas and semicolons outside quotes and parentheses. */
  private static List<String> split(String sql) {
    List<String> parts = new ArrayList<>();
    int begin = 0;
    int depth = 0;
    char quote = 0;
    for (int i = 0; i < sql.length(); i++) {
      char c = sql.charAt(i);
      if (quote != 0) {
        i += c == '\\' ? 1 : 0;
        quote = c == quote ? 0 : quote;
      } else if (c == '\'' || c == '"') {
        quote = c;
      } else if (c == '(' || c == ')') {
        depth += c == '(' ? 1 : -1;
      } else if (depth <= 0 && (c == ',' || c == ';')) {
        parts.add(sql.substring(begin, i));
        begin = i + 1;
      }
    }
    parts.add(sql.substring(begin));
    // A part without an equals sign continues an unquoted list, as in sql_mode=ANSI,STRICT.
    List<String> whole = new ArrayList<>();
    for (String part : parts.stream().filter(each -> !each.isBlank()).toList()) {
      whole.add(part.contains("=") || whole.isEmpty() ? part : whole.removeLast() + "," + part);
    }
    return whole;
  }

  void addTo(Map<String, String> properties) {
    if (!assignments.isEmpty()) {
      properties.put(OPTION, String.join(",", assignments));
    }
  }
}
