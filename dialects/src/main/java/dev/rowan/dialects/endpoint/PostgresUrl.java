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
 * Parses the part of a {@code postgres://} endpoint after the scheme, in libpq's format. If a
 * parameter is set more than once, the order of precedence is: the URL, kine's flags, the service
 * file, and environment variables.
 */
final class PostgresUrl {
  /** The database that is used if none is specified. */
  static final String DEFAULT_DATABASE = "rowan";

  /**
   * A hint that is added to the error for a malformed endpoint. The error doesn't quote the
   * endpoint, because it may contain a password.
   */
  static final String ENCODING_HINT =
      "in a user name or password, write / as %2F, ? as %3F, # as %23 and @ as %40";

  /** Matches an endpoint in which part of a password could be mistaken for an option name. */
  private static final Pattern LOGIN = Pattern.compile("[?].*@|[?&](ssl)?password=");

  /** Matches the server settings that select the schema. */
  private static final Pattern SCHEMA = Pattern.compile("(?i)search[_-]path|role=");

  /** The parameters that select a store within a server. */
  private static final Set<String> WITHIN_SERVER = Set.of("dbname", "search_path", "role");

  /** The parameters that select the server, and the credentials for that server. */
  private static final Set<String> SERVER = Set.of("host", "hostaddr", "port", "user", "password");

  private final Map<String, Setting> urlSettings = new LinkedHashMap<>();
  private final boolean mayQuoteNames;
  private final String path;
  private final @Nullable String databaseParameter;

  PostgresUrl(String rest) {
    mayQuoteNames = !LOGIN.matcher(rest).find();
    int question = rest.indexOf('?');
    String location = question < 0 ? rest : rest.substring(0, question);
    int slash = location.indexOf('/');
    if (slash >= 0 && location.indexOf('@', slash) >= 0) {
      throw new IllegalArgumentException(
          "the endpoint has an @ after its first /; " + ENCODING_HINT);
    }
    path = slash < 0 ? "" : Query.decode(location.substring(slash + 1));
    Query.parse(question < 0 ? "" : rest.substring(question + 1))
        .forEach((name, value) -> parameter(name, value, location.contains("@") || slash >= 0));
    Setting database = urlSettings.get("dbname");
    databaseParameter = database == null ? null : database.value();
    setIfAbsent("dbname", path);
    authority(slash < 0 ? location : location.substring(0, slash));
  }

  /**
   * Records a query parameter of the URL.
   *
   * @param located whether an @ or a / precedes the question mark. If not, the question mark may be
   *     part of the credentials
   */
  private void parameter(String name, String value, boolean located) {
    String known = PostgresOptions.libpqName(name);
    if (!located && value.contains("@") && !PostgresOptions.isKnown(known)) {
      throw new IllegalArgumentException("the endpoint has an @ after its ?; " + ENCODING_HINT);
    }
    urlSettings.put(known, Setting.ofUrl(name, value));
  }

  /** Sets a parameter unless the URL's query has already set it. */
  private void setIfAbsent(String name, String value) {
    if (!value.isEmpty()) {
      urlSettings.putIfAbsent(name, Setting.ofUrl(name, value));
    }
  }

  private void authority(String authority) {
    int at = authority.lastIndexOf('@');
    String[] login = authority.substring(0, Math.max(0, at)).split(":", 2);
    setIfAbsent("user", Query.decode(login[0]));
    setIfAbsent("password", login.length < 2 ? "" : Query.decode(login[1]));
    List<PostgresHost> hosts =
        Stream.of(Query.decode(authority.substring(at + 1)).split(",", -1))
            .map(PostgresHost::parse)
            .toList();
    hosts.forEach(PostgresLocation::check);
    String ports = hosts.stream().map(PostgresHost::port).collect(Collectors.joining(","));
    Setting replacing = urlSettings.get("host");
    if (replacing == null) {
      setIfAbsent("host", hosts.stream().map(PostgresHost::name).collect(Collectors.joining(",")));
      setIfAbsent("port", ports);
    } else if (hosts.size() == 1 && !ports.isEmpty()) {
      // Earlier releases ignored the URL's port if the host= parameter was set, so they may have
      // created the store on the server at the default port.
      boolean moves = !replacing.value().startsWith("/");
      urlSettings.putIfAbsent(
          "port", new Setting(ports, "the URL's port (used with host=)", moves));
    }
  }

  /**
   * Returns the database that kine uses for this URL, regardless of environment variables, or null
   * if kine uses its default.
   */
  @Nullable String databaseOfKine() {
    String name = databaseParameter == null ? path.toLowerCase(Locale.ROOT) : databaseParameter;
    return name.isEmpty() ? null : name;
  }

  /**
   * Builds the endpoint, taking any settings that the URL omits from flags and the environment.
   *
   * @param options the options that come from kine's flags
   * @param jdbc whether the URL has pgjdbc's scheme
   */
  Endpoint.Postgres endpoint(Map<String, String> options, Map<String, String> env, boolean jdbc) {
    Libpq libpq = new Libpq(env);
    Map<String, Setting> all = libpq.settings(urlSettings);
    options.forEach(
        (name, value) -> all.merge(name, Setting.ofUrl(name, value), PostgresUrl::flag));
    urlSettings.forEach((name, setting) -> {
      // The URL's parameters are applied last, so that they win even if two names refer to the same
      // setting.
      Setting before = all.remove(name);
      boolean open = setting.value().isEmpty() && (name.equals("user") || name.equals("password"));
      all.put(name, open && before != null ? before : setting);
    });
    Endpoint.Postgres endpoint = PostgresOptions.endpoint(all, libpq, mayQuoteNames, jdbc);
    Map<List<String>, LegacyLocations.Location> others = new LinkedHashMap<>();
    Map<String, Setting> fewer = new LinkedHashMap<>(all);
    for (Set<String> names : List.of(WITHIN_SERVER, SERVER)) {
      fewer.entrySet().removeIf(each -> locates(each.getKey(), each.getValue(), names));
      String without =
          all.keySet().stream()
              .filter(name -> !fewer.containsKey(name) && !name.equals("password"))
              .map(name -> String.valueOf(all.get(name)))
              .collect(Collectors.joining(", "));
      Endpoint.Postgres other = without.isEmpty() ? null : endpointIfValid(fewer, libpq, jdbc);
      if (other != null) {
        others.putIfAbsent(storeIdentity(other), new LegacyLocations.Location(other, without));
      }
    }
    others.remove(storeIdentity(endpoint));
    return endpoint.withAlternatives(new ArrayList<>(others.values()));
  }

  /**
   * Lets a flag override an environment variable. As in kine, however, {@code --skip-verify}
   * doesn't weaken PGSSLMODE.
   */
  private static Setting flag(Setting inherited, Setting flag) {
    return flag.value().equals("require") && inherited.value().startsWith("verify-")
        ? inherited
        : flag;
  }

  private static boolean locates(String name, Setting setting, Set<String> names) {
    return setting.inherited()
        && (name.equals("options") ? SCHEMA.matcher(setting.value()).find() : names.contains(name));
  }

  /**
   * Returns the endpoint for the settings. Returns null if they are invalid, because no store can
   * exist at an invalid endpoint.
   */
  private Endpoint.@Nullable Postgres endpointIfValid(
      Map<String, Setting> settings, Libpq libpq, boolean jdbc) {
    try {
      return PostgresOptions.endpoint(settings, libpq, mayQuoteNames, jdbc);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /** Returns the parts of an endpoint that determine which store it refers to. */
  private static List<String> storeIdentity(Endpoint.Postgres endpoint) {
    return Stream.concat(
            Stream.of(endpoint.hosts().replaceAll(":5432(?=,|$)", ""), endpoint.database()),
            Stream.of("user", "currentSchema", "options", PostgresSockets.ADDRESSES)
                .map(name -> endpoint.properties().getOrDefault(name, "")))
        .toList();
  }
}
