package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.postgres.PassFile;
import dev.rowan.dialects.postgres.PostgresSockets;
import dev.rowan.dialects.server.PasswordFile;
import dev.rowan.dialects.server.ServerDatabase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.postgresql.PGProperty;

/**
 * Translates the parameters of libpq and of kine's driver into pgjdbc properties. pgjdbc's own
 * parameters are passed through. Any other name is treated as a server setting.
 */
final class PostgresOptions {
  /** Maps libpq parameters to their direct equivalents in pgjdbc. */
  private static final Map<String, PGProperty> EQUIVALENTS =
      Map.of(
          "user", PGProperty.USER,
          "password", PGProperty.PASSWORD,
          "sslnegotiation", PGProperty.SSL_NEGOTIATION,
          "channel_binding", PGProperty.CHANNEL_BINDING,
          "require_auth", PGProperty.REQUIRE_AUTH,
          "gssencmode", PGProperty.GSS_ENC_MODE,
          "krbsrvname", PGProperty.KERBEROS_SERVER_NAME,
          "application_name", PGProperty.APPLICATION_NAME,
          "connect_timeout", PGProperty.CONNECT_TIMEOUT,
          "search_path", PGProperty.CURRENT_SCHEMA);

  /**
   * Parameters that {@link #parameter} skips, because other methods handle them or they need no
   * handling.
   */
  private static final Set<String> HANDLED_ELSEWHERE =
      Set.of(
          "host",
          "hostaddr",
          "port",
          "dbname",
          "service",
          "servicefile",
          PassFile.OPTION,
          // These parameters are unnecessary, because Rowan detects whether it can use prepared
          // statements.
          "default_query_exec_mode",
          "statement_cache_capacity",
          "description_cache_capacity",
          // This parameter can be ignored, because all of its values allow protocol version 3.0.
          "max_protocol_version");

  /** Parameters that tune features which Rowan doesn't use or implements differently. */
  private static final Set<String> WITHOUT_EFFECT =
      Set.of(
          "keepalives_idle",
          "keepalives_interval",
          "keepalives_count",
          "tcp_user_timeout",
          "sslcompression",
          "gssdelegation");

  private final Map<String, Setting> settings;
  private final Map<String, String> properties = new LinkedHashMap<>();
  private final List<String> warnings = new ArrayList<>();
  private final PostgresVariables variables = new PostgresVariables(warnings);
  private final boolean mayQuoteNames;

  private PostgresOptions(Map<String, Setting> settings, boolean mayQuoteNames) {
    this.settings = settings;
    this.mayQuoteNames = mayQuoteNames;
  }

  /**
   * Returns libpq's name for a parameter that pgjdbc, kine's driver or the server spells
   * differently.
   */
  static String libpqName(String name) {
    for (Map.Entry<String, PGProperty> same : EQUIVALENTS.entrySet()) {
      if (same.getValue().getName().equals(name)) {
        return same.getKey();
      }
    }
    String lower = name.toLowerCase(Locale.ROOT);
    return switch (lower) {
      case "database" -> "dbname";
      case "timezone", "search_path" -> lower;
      default -> name;
    };
  }

  /** Returns whether a name is known to be a driver parameter. */
  static boolean isKnown(String name) {
    return EQUIVALENTS.containsKey(name)
        || HANDLED_ELSEWHERE.contains(name)
        || name.equals(PasswordFile.OPTION)
        || name.equals("fallback_application_name")
        || PGProperty.forName(name) != null;
  }

  /**
   * Builds an endpoint from the merged settings.
   *
   * @param settings the settings, keyed by libpq's parameter names
   * @param mayQuoteNames whether it is safe to quote the names of unknown parameters in error
   *     messages
   * @param jdbc whether the URL has pgjdbc's scheme
   */
  static Endpoint.Postgres endpoint(
      Map<String, Setting> settings, Libpq libpq, boolean mayQuoteNames, boolean jdbc) {
    PostgresOptions options = new PostgresOptions(settings, mayQuoteNames);
    settings.forEach(options::parameter);
    options.variables.addTo(options.properties);
    options.password(libpq);
    var tls = new PostgresTlsOptions(settings, libpq, options.properties, options.warnings, jdbc);
    PostgresLocation location =
        PostgresLocation.of(
            settings.get("host"),
            settings.get("hostaddr"),
            settings.get("port"),
            !tls.isRequired());
    tls.apply(location);
    options.locate(location);
    Setting database = settings.get("dbname");
    return new Endpoint.Postgres(
        location.toString(),
        database == null || database.value().isEmpty()
            ? PostgresUrl.DEFAULT_DATABASE
            : database.value(),
        options.properties,
        options.warnings,
        new LegacyLocations(List.of()));
  }

  private void parameter(String name, Setting setting) {
    String value = setting.value();
    if (HANDLED_ELSEWHERE.contains(name) || PostgresTlsOptions.NAMES.contains(name)) {
      return;
    }
    switch (name) {
      case "fallback_application_name" -> properties.putIfAbsent("ApplicationName", value);
      case "keepalives" -> properties.put("tcpKeepAlive", Boolean.toString(!value.equals("0")));
      case "load_balance_hosts" ->
          properties.put("loadBalanceHosts", Boolean.toString(value.equals("random")));
      case "target_session_attrs" -> properties.put("targetServerType", serverType(setting));
      case "pooler" -> properties.put(name, setting.oneOf(List.of("true", "false")));
      case ServerDatabase.CONNECTIONS_MAX -> properties.put(name, setting.connections());
      case "client_encoding" -> checkEncoding(setting);
      case "connect_timeout" -> properties.put("connectTimeout", seconds(setting));
      case "min_protocol_version" -> {
        var _ = setting.oneOf(List.of("3.0"));
      }
      case "options" -> variables.options(setting);
      case PasswordFile.OPTION, PostgresSockets.PEER, "timezone" -> {
        if (!value.isEmpty()) {
          properties.put(name, value);
        }
      }
      default -> other(name, setting);
    }
  }

  private void other(String name, Setting setting) {
    PGProperty property = EQUIVALENTS.getOrDefault(name, PGProperty.forName(name));
    if (property != null) {
      properties.put(property.getName(), setting.value());
    } else if (WITHOUT_EFFECT.contains(name)) {
      warnings.add(setting + " has no effect");
    } else if (PostgresVariables.isName(name)) {
      variables.add(name, setting);
    } else if (setting.inherited()) {
      throw new IllegalArgumentException(setting + " is not known, or not supported");
    } else {
      throw new IllegalArgumentException(
          "the endpoint's parameter "
              + (mayQuoteNames ? name + " " : "")
              + "is not known, or the driver does not support it"
              + (mayQuoteNames ? "" : "; in a password, write & as %26 and ? as %3F"));
    }
  }

  private static String serverType(Setting setting) {
    return switch (setting.value()) {
      case "any", "prefer-standby" -> "any";
      case "primary", "read-write" -> "primary";
      default ->
          throw setting.rejected(
              "is not supported: Rowan reads and writes on the primary; use read-write");
    };
  }

  private static void checkEncoding(Setting setting) {
    String plain = setting.value().toUpperCase(Locale.ROOT).replace("-", "");
    if (!Set.of("UTF8", "UNICODE", "AUTO").contains(plain)) {
      throw setting.rejected("is not supported; the client encoding is always UTF8");
    }
  }

  private static String seconds(Setting setting) {
    if (!setting.value().matches("[0-9]{1,6}")) {
      throw setting.rejected("is not a number of seconds");
    }
    return setting.value();
  }

  /**
   * Chooses the source of the password, in this order of precedence: the URL, password_file, an
   * environment variable or service file, and the passfile.
   */
  private void password(Libpq libpq) {
    properties.remove("user", "");
    properties.remove("password", "");
    Setting password = settings.get("password");
    Setting file = settings.get(PasswordFile.OPTION);
    if (password != null && file != null && properties.containsKey("password")) {
      if (!password.inherited() && !file.inherited()) {
        throw new IllegalArgumentException(
            "the endpoint has a password and a " + PasswordFile.OPTION + "; remove one of them");
      }
      properties.remove(password.inherited() ? "password" : PasswordFile.OPTION);
    }
    if (!properties.containsKey("password") && !properties.containsKey(PasswordFile.OPTION)) {
      Setting given = settings.get(PassFile.OPTION);
      String table = given == null ? libpq.inHome(".pgpass") : given.value();
      if (table != null) {
        properties.put(PassFile.OPTION, table);
      }
    }
  }

  private void locate(PostgresLocation location) {
    if (location.hosts().size() > 1) {
      properties.putIfAbsent(PGProperty.TARGET_SERVER_TYPE.getName(), "primary");
    }
    if (!location.addresses().isEmpty()) {
      properties.put(PostgresSockets.ADDRESSES, String.join(",", location.addresses()));
    }
    Setting factory = settings.get(PGProperty.SOCKET_FACTORY.getName());
    Setting peer = settings.get(PostgresSockets.PEER);
    if (factory != null && (location.hasSocket() || !location.addresses().isEmpty())) {
      throw factory.rejected("cannot be used with a unix socket or with hostaddr; remove it");
    }
    if (peer != null && location.hasNetwork()) {
      warnings.add(peer + " checks only unix sockets; over TCP, use sslmode=verify-full");
    }
  }
}
