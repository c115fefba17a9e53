package dev.rowan.dialects.endpoint;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * System variables of a MySQL server for Rowan's sessions. The server rejects those that it doesn't
 * know. Variables on which Rowan's guarantees rest are left out.
 */
final class MysqlVariables {
  /** The driver's option for the assignments. */
  static final String OPTION = "sessionVariables";

  /**
   * A variable's name has an underscore, with few exceptions. Other names are mistyped options. So
   * are those that begin like an option for TLS, which no session can set.
   */
  private static final Pattern NAME =
      Pattern.compile("(?i)(?!ssl|tls|require)(@@)?[a-z][a-z0-9.]*_[\\w.]+|autocommit|profiling");

  /** The variable of an assignment, without its scope. */
  private static final Pattern ASSIGNED = Pattern.compile("(?<!\\w)(\\w++)`?\\s*+:?=");

  /**
   * Variables that Rowan sets itself, and those that could lose writes, keep them from replicas,
   * change stored bytes, or make reads old or incomplete.
   */
  private static final Pattern RESERVED =
      Pattern.compile(
          String.join(
              "|",
              "sql_(mode|log_bin|select_limit|safe_updates|big_selects|auto_is_null)",
              "autocommit|completion_type|(transaction|tx)_isolation|max_join_size|max_sort_length",
              "(unique|foreign_key|check_constraint)_checks",
              "(innodb_)?lock_wait_timeout|(wait|net_read|net_write)_timeout",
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

  /** Adds assignments in SQL, as in {@code time_zone='+00:00',sort_buffer_size=65536}. */
  void add(String sql) {
    for (String assignment : split(sql)) {
      Matcher assigned = ASSIGNED.matcher(assignment);
      String name = assigned.find() ? assigned.group(1).toLowerCase(Locale.ROOT) : "";
      if (!RESERVED.matcher(name).matches()) {
        assignments.add(assignment);
      } else if (!assignment.matches("(?i)autocommit=(1|true|on)")) {
        warnings.add("the endpoint's " + name + " has no effect: Rowan's guarantees depend on it");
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
    // A part without a value continues a list that lacks its quotes, as in sql_mode=ANSI,STRICT.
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
