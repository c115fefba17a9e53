package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.postgres.PostgresHost;
import dev.rowan.dialects.postgres.PostgresSockets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rest of a {@code postgres://} endpoint, in libpq's format. Of several values of a parameter,
 * the first of these counts: the URL's, that of kine's flags, the service file's, the variable's.
 */
final class PostgresUrl {
  /** The database if nothing names one. */
  static final String DEFAULT_DATABASE = "rowan";

  /**
   * Hint for endpoints that can't be parsed. Messages don't quote them, because the text may be
   * part of a password.
   */
  static final String ENCODE =
      "in a user's name or password, write / as %2F, ? as %3F, # as %23 and @ as %40";

  /** If an endpoint matches, an apparent option name may be part of a password. */
  private static final Pattern LOGIN = Pattern.compile("[?].*@|[?&](ssl)?password=");

  /** Server settings that choose the schema. */
  private static final Pattern SCHEMA = Pattern.compile("(?i)search[_-]path|role=");

  /** Parameters that choose a store within a server. */
  private static final Set<String> WITHIN_SERVER = Set.of("dbname", "search_path", "role");

  /** Parameters that choose the server, and the login that is meant for it. */
  private static final Set<String> SERVER = Set.of("host", "hostaddr", "port", "user", "password");

  private final Map<String, Setting> own = new LinkedHashMap<>();
  private final boolean named;
  private final String path;
  private final @Nullable String databaseParameter;

  PostgresUrl(String rest) {
    named = !LOGIN.matcher(rest).find();
    int question = rest.indexOf('?');
    String location = question < 0 ? rest : rest.substring(0, question);
    int slash = location.indexOf('/');
    if (slash >= 0 && location.indexOf('@', slash) >= 0) {
      throw new IllegalArgumentException("the endpoint has an @ after its first /; " + ENCODE);
    }
    path = slash < 0 ? "" : Query.decode(location.substring(slash + 1));
    Query.parse(question < 0 ? "" : rest.substring(question + 1))
        .forEach((name, value) -> parameter(name, value, location.contains("@") || slash >= 0));
    Setting database = own.get("dbname");
    databaseParameter = database == null ? null : database.value();
    fill("dbname", path);
    authority(slash < 0 ? location : location.substring(0, slash));
  }

  /**
   * @param located whether the text before the options is certainly more than a login's beginning
   */
  private void parameter(String name, String value, boolean located) {
    String known = PostgresOptions.libpqName(name);
    if (!located && value.contains("@") && !PostgresOptions.isKnown(known)) {
      throw new IllegalArgumentException("the endpoint has an @ after its ?; " + ENCODE);
    }
    own.put(known, Setting.ofUrl(name, value));
  }

  /** Sets what the URL's parameters have left open. */
  private void fill(String name, String value) {
    if (!value.isEmpty()) {
      own.putIfAbsent(name, Setting.ofUrl(name, value));
    }
  }

  private void authority(String authority) {
    int at = authority.lastIndexOf('@');
    String[] login = authority.substring(0, Math.max(0, at)).split(":", 2);
    fill("user", Query.decode(login[0]));
    fill("password", login.length < 2 ? "" : Query.decode(login[1]));
    List<PostgresHost> hosts =
        Stream.of(Query.decode(authority.substring(at + 1)).split(",", -1))
            .map(PostgresHost::parse)
            .toList();
    hosts.forEach(PostgresLocation::check);
    String ports = hosts.stream().map(PostgresHost::port).collect(Collectors.joining(","));
    Setting replacing = own.get("host");
    if (replacing == null) {
      fill("host", hosts.stream().map(PostgresHost::name).collect(Collectors.joining(",")));
      fill("port", ports);
    } else if (hosts.size() == 1 && !ports.isEmpty()) {
      // Earlier releases dropped the port together with the host, so a store may be at the default
      // port.
      boolean moves = !replacing.value().startsWith("/");
      own.putIfAbsent("port", new Setting(ports, "the port before the endpoint's host=", moves));
    }
  }

  /** The database that kine uses with this URL, whatever a variable names; null for its default. */
  @Nullable String databaseOfKine() {
    String name = databaseParameter == null ? path.toLowerCase(Locale.ROOT) : databaseParameter;
    return name.isEmpty() ? null : name;
  }

  /**
   * Completes the URL.
   *
   * @param options of kine's flags
   * @param jdbc whether the scheme is pgjdbc's
   */
  Endpoint.Postgres endpoint(Map<String, String> options, Map<String, String> env, boolean jdbc) {
    Libpq libpq = new Libpq(env);
    Map<String, Setting> all = libpq.settings(own);
    options.forEach(
        (name, value) -> all.merge(name, Setting.ofUrl(name, value), PostgresUrl::flag));
    own.forEach((name, setting) -> {
      // The URL's parameters come last, also where two names set the same thing.
      Setting before = all.remove(name);
      boolean open = setting.value().isEmpty() && (name.equals("user") || name.equals("password"));
      all.put(name, open && before != null ? before : setting);
    });
    Endpoint.Postgres endpoint = PostgresOptions.endpoint(all, libpq, named, jdbc);
    Map<List<String>, OtherPlaces.Place> others = new LinkedHashMap<>();
    Map<String, Setting> fewer = new LinkedHashMap<>(all);
    for (Set<String> names : List.of(WITHIN_SERVER, SERVER)) {
      fewer.entrySet().removeIf(each -> locates(each.getKey(), each.getValue(), names));
      String without =
          all.keySet().stream()
              .filter(name -> !fewer.containsKey(name) && !name.equals("password"))
              .map(name -> String.valueOf(all.get(name)))
              .collect(Collectors.joining(", "));
      Endpoint.Postgres other = without.isEmpty() ? null : usable(fewer, libpq, jdbc);
      if (other != null) {
        others.putIfAbsent(place(other), new OtherPlaces.Place(other, without));
      }
    }
    others.remove(place(endpoint));
    return endpoint.or(new ArrayList<>(others.values()));
  }

  /** A flag replaces a variable. But {@code --skip-verify} doesn't weaken PGSSLMODE, as in kine. */
  private static Setting flag(Setting inherited, Setting flag) {
    return flag.value().equals("require") && inherited.value().startsWith("verify-")
        ? inherited
        : flag;
  }

  private static boolean locates(String name, Setting setting, Set<String> names) {
    return setting.inherited()
        && (name.equals("options") ? SCHEMA.matcher(setting.value()).find() : names.contains(name));
  }

  /** Returns null if the settings make no endpoint, which then has no store either. */
  private Endpoint.@Nullable Postgres usable(
      Map<String, Setting> settings, Libpq libpq, boolean jdbc) {
    try {
      return PostgresOptions.endpoint(settings, libpq, named, jdbc);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /** Everything of an endpoint that chooses its store. */
  private static List<String> place(Endpoint.Postgres endpoint) {
    return Stream.concat(
            Stream.of(endpoint.hosts().replaceAll(":5432(?=,|$)", ""), endpoint.database()),
            Stream.of("user", "currentSchema", "options", PostgresSockets.ADDRESSES)
                .map(name -> endpoint.properties().getOrDefault(name, "")))
        .toList();
  }
}
