package dev.rowan.dialects.endpoint;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Collects the PostgreSQL server settings for Rowan's sessions. They are sent in the {@code
 * options} startup parameter, and the server rejects unknown ones. Settings that could lose data
 * are dropped.
 */
final class PostgresVariables {
  /**
   * Matches the name of a server setting, which almost always contains an underscore or a dot. Any
   * other name is treated as a mistyped parameter. Names with an encryption-related prefix don't
   * match, because a session can't change such settings.
   */
  private static final Pattern NAME =
      Pattern.compile(
          "(?i)(?!ssl|tls|gss|require|channel|oauth)[a-z][a-z0-9]*[_.][\\w.]+"
              + "|datestyle|intervalstyle|geqo|jit|role|xmlbinary|xmloption");

  /** Matches one argument in {@code options}. A backslash escapes a space. */
  private static final Pattern ARGUMENT = Pattern.compile("(?s)(?:\\\\.|\\S)++");

  private static final Pattern ASSIGNMENT = Pattern.compile("(?s)(?:-c|--)?([^=]+)=(.*)");

  private static final Set<String> OFF = Set.of("off", "false", "no", "0");

  /**
   * The safe values of certain settings. Any other value could lose acknowledged writes or hide
   * corruption.
   */
  private static final Map<String, Set<String>> SAFE =
      Map.of(
          "synchronous_commit",
          Set.of("on", "true", "yes", "1", "remote_apply"),
          "default_transaction_isolation",
          Set.of("read committed"),
          "zero_damaged_pages",
          OFF,
          "ignore_checksum_failure",
          OFF);

  private final List<String> warnings;
  private final List<String> options = new ArrayList<>();
  private final List<String> parameters = new ArrayList<>();

  PostgresVariables(List<String> warnings) {
    this.warnings = warnings;
  }

  static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /** Adds a parameter such as {@code statement_timeout=5s}. */
  void add(String name, Setting setting) {
    if (isSafe(name, setting.value(), setting.origin())) {
      parameters.add("-c " + name + "=" + setting.value().replaceAll("[\\\\\\s]", "\\\\$0"));
    }
  }

  /** Adds arguments such as {@code -c statement_timeout=5s --lock-timeout=1s}. */
  void options(Setting setting) {
    // Most URL encoders write a space as a plus sign, which means nothing else in these positions.
    String arguments = setting.value().replaceAll("(?<=-c|,|\\\\)\\+|\\+(?=-[-c])", " ");
    for (String argument : ARGUMENT.matcher(arguments).results().map(MatchResult::group).toList()) {
      Matcher parts = ASSIGNMENT.matcher(argument.replace("\\", ""));
      if (!parts.matches()
          || isSafe(parts.group(1), parts.group(2), parts.group(1) + " in " + setting)) {
        options.add(argument);
      } else if (!options.isEmpty() && options.getLast().equals("-c")) {
        options.removeLast();
      }
    }
  }

  private boolean isSafe(String name, String value, String origin) {
    Set<String> safe = SAFE.get(name.toLowerCase(Locale.ROOT).replace('-', '_'));
    if (safe == null || safe.contains(value.toLowerCase(Locale.ROOT))) {
      return true;
    }
    warnings.add(origin + " has no effect: with " + value + ", acknowledged writes could be lost");
    return false;
  }

  /**
   * Sets the {@code options} property. If a setting is given both inside {@code options} and as its
   * own parameter, the parameter wins, as it does on the server.
   */
  void addTo(Map<String, String> properties) {
    List<String> all = new ArrayList<>(options);
    all.addAll(parameters);
    if (!all.isEmpty()) {
      properties.put("options", String.join(" ", all));
    }
  }
}
