package dev.rowan.dialects.endpoint;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the part of a {@code sqlite://} endpoint after the scheme: a path, and the options that
 * kine accepts.
 */
final class SqliteUrl {
  /**
   * Options of kine's driver that Rowan ignores, because it always sets the same or a stricter
   * value.
   */
  private static final Set<String> IGNORED_OPTIONS =
      Set.of(
          "_journal",
          "_journal_mode",
          "_synchronous",
          "_sync",
          "cache",
          "_busy_timeout",
          "_timeout",
          "_txlock",
          "_stmt_cache_size",
          "mode");

  /** Options that can be ignored only if they have one of the listed values. */
  private static final Map<String, List<String>> SUPPORTED_VALUES =
      Map.of(
          "_journal",
          List.of("WAL"),
          "_journal_mode",
          List.of("WAL"),
          "mode",
          List.of("rwc", "rw"));

  /** Matches the prefix of a path in SQLite's own URI syntax, which kine and k0s pass through. */
  private static final Pattern FILE = Pattern.compile("^file:(//(localhost)?(?=/))?");

  /**
   * Matches kine's options that take no value. They are safe to ignore, because Rowan never vacuums
   * the file at startup, and its checkpoints don't interfere with Litestream.
   */
  private static final Pattern SWITCHES =
      Pattern.compile(
          "(?<=^|&)_kine_disable_(startup_vacuum|compact_wal_checkpoint|wal_autocheckpoint)"
              + "(=[^&]*)?(?=&|$)");

  private SqliteUrl() {}

  static Endpoint.Sqlite parse(String rest) {
    int question = rest.indexOf('?');
    String path = FILE.matcher(question < 0 ? rest : rest.substring(0, question)).replaceFirst("");
    if (path.isEmpty() || path.endsWith("/")) {
      throw new IllegalArgumentException("the sqlite endpoint specifies no file: sqlite://" + path);
    }
    String options = question < 0 ? "" : rest.substring(question + 1);
    Query.parse(SWITCHES.matcher(options).replaceAll("")).forEach(SqliteUrl::check);
    return new Endpoint.Sqlite(Path.of(Query.decode(path)));
  }

  /**
   * Returns the file that kine opens for this endpoint. kine decodes the path and drops a fragment
   * only if the path starts with {@code file:}.
   */
  static Path fileOfKine(String rest) {
    Matcher uri = FILE.matcher(rest);
    return uri.find()
        ? Path.of(Query.decode(rest.substring(uri.end()).split("[?#]", -1)[0]))
        : Path.of(rest.split("\\?", -1)[0]);
  }

  /**
   * Removes the options that Rowan would reject, except those that make the file temporary or
   * read-only. Ignoring such an option would change where the data is written.
   *
   * @param removed receives the names of the removed options
   */
  static String withoutUnsupported(String url, Consumer<String> removed) {
    int question = url.indexOf('?');
    if (question < 0) {
      return url;
    }
    List<String> kept = new ArrayList<>();
    for (String option :
        SWITCHES.matcher(url.substring(question + 1)).replaceAll("").split("&", -1)) {
      String[] parts = option.split("=", 2);
      if (parts.length == 2 && (parts[0].equals("mode") || isSupported(parts[0], parts[1]))) {
        kept.add(option);
      } else if (!option.isEmpty()) {
        removed.accept(parts[0]);
      }
    }
    return url.substring(0, question + 1) + String.join("&", kept);
  }

  private static boolean isSupported(String name, String value) {
    List<String> served = SUPPORTED_VALUES.get(name);
    return IGNORED_OPTIONS.contains(name)
        && (served == null || served.stream().anyMatch(value::equalsIgnoreCase));
  }

  private static void check(String name, String value) {
    if (!isSupported(name, value)) {
      throw new IllegalArgumentException(
          "the sqlite endpoint's option " + name + "=" + value + " is not supported");
    }
  }
}
