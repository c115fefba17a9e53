package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.server.PasswordFile;
import dev.rowan.dialects.server.ServerDatabase;
import java.nio.file.Path;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Driver;

/**
 * Parses the part of a {@code mysql://} or {@code mariadb://} endpoint after the scheme. This is
 * either a URL or a DSN in the format of the Go driver, which kine uses. The Go driver's options
 * are translated for MariaDB's Java driver, and the Java driver's own options are passed through.
 * Any other name is treated as a server system variable.
 */
final class MysqlUrl {
  /** The database that is used if the endpoint doesn't name one. */
  static final String DEFAULT_DATABASE = "rowan";

  /**
   * Matches {@code user:password@tcp(host:port)/database?options}, in which either the network or
   * the address may be omitted. Nothing is percent-encoded in a DSN, so the credentials may contain
   * a question mark.
   */
  private static final Pattern DSN =
      Pattern.compile(
          "(?:(?<login>.*)@)?(?<net>tcp[46]?|unix|cloudsql|(?=\\())(?:\\((?<address>[^)]*)\\))?"
              + "(?:/(?<rest>[^?]*))?(?:\\?(?<options>.*))?");

  /**
   * Matches an endpoint whose first question mark clearly starts the options, and so isn't part of
   * a password.
   */
  private static final Pattern OPTIONS =
      Pattern.compile("[^?]*([@/][^?]*\\?[A-Za-z_-]+=|\\?(.*&)?password=).*");

  /** Matches an endpoint in which part of a password could be mistaken for an option name. */
  private static final Pattern LOGIN = Pattern.compile("\\?.*@|[?&]password=");

  /**
   * Options of the Go driver that Rowan ignores, because it already sets an equivalent or doesn't
   * need them.
   */
  private static final Set<String> IGNORED_OPTIONS =
      Set.of(
          "parseTime",
          "charset",
          "collation",
          "loc",
          "multiStatements",
          "interpolateParams",
          "allowAllFiles",
          "allowOldPasswords",
          "timeTruncate",
          "checkConnLiveness",
          "clientFoundRows",
          "columnsWithAlias",
          "rejectReadOnly",
          "writeTimeout");

  /** Driver options that an endpoint can't set, because Rowan depends on their values. */
  private static final Set<String> RESERVED_OPTIONS =
      Set.of(
          "allowMultiQueries",
          "transactionIsolation",
          "initSql",
          "useServerPrepStmts",
          "dumpQueriesOnException",
          "tlsSocketType");

  /** Matches one component of a duration in Go's syntax, such as 1m30s. */
  private static final Pattern DURATION =
      Pattern.compile("\\G([0-9]+\\.?[0-9]*|\\.[0-9]+)(ns|[uµμ]s|ms|s|m|h)");

  /** The socket that the Go driver uses for {@code unix()} without a path. */
  private static final String DEFAULT_SOCKET = "/tmp/mysql.sock";

  private final Map<String, String> properties = new LinkedHashMap<>();
  private final List<String> warnings = new ArrayList<>();
  private final MysqlTlsOptions tls = new MysqlTlsOptions(properties, warnings);
  private final MysqlVariables variables = new MysqlVariables(warnings);

  /** Whether it is safe to quote option names in error messages. */
  private boolean mayQuoteNames;

  private String hosts = "";
  private String database = "";

  private MysqlUrl() {}

  static Endpoint.Mysql parse(String rest, Map<String, String> options) {
    MysqlUrl url = new MysqlUrl();
    options.forEach(url::flag);
    url.mayQuoteNames = !LOGIN.matcher(rest).find();
    Matcher dsn = DSN.matcher(rest);
    if (dsn.matches()) {
      url.dsn(dsn);
      url.options(dsn.group("options"));
      return url.endpoint();
    }
    // An option value may contain an @, and a password may contain a question mark.
    int from = OPTIONS.matcher(rest).matches() ? 0 : Math.max(0, rest.lastIndexOf('@'));
    int question = rest.indexOf('?', from);
    url.location(question < 0 ? rest : rest.substring(0, question));
    url.options(question < 0 ? null : rest.substring(question + 1));
    return url.endpoint();
  }

  /** Applies an option that was set by a kine-compatible command-line flag, not by the URL. */
  private void flag(String name, String value) {
    if (name.equals(ServerDatabase.CONNECTIONS_MAX)) {
      option(name, value);
    } else {
      tls.flag(name, value);
    }
  }

  private void options(@Nullable String query) {
    Query.parse(query == null ? "" : query).forEach(this::option);
  }

  private void dsn(Matcher dsn) {
    if (dsn.group("net").equals("cloudsql")) {
      throw new IllegalArgumentException(
          "the endpoint's cloudsql(...) is not supported; use the address of the Cloud "
              + "SQL proxy: tcp(localhost:3306) or unix(/path)");
    }
    if (dsn.group("login") != null) {
      login(dsn.group("login"), false);
    }
    hosts = Objects.requireNonNullElse(dsn.group("address"), "");
    if (dsn.group("net").equals("unix")) {
      hosts = hosts.isEmpty() ? DEFAULT_SOCKET : Path.of(hosts).toAbsolutePath().toString();
    } else if (PostgresLocation.IPV6.matcher(hosts).matches()) {
      hosts = "[" + hosts + "]";
    } else if (hosts.startsWith(":")) {
      hosts = "localhost" + hosts;
    }
    database = dsn.group("rest") == null ? "" : dsn.group("rest");
  }

  private void location(String location) {
    int at = location.lastIndexOf('@');
    if (at >= 0) {
      login(location.substring(0, at), true);
    }
    String afterLogin = location.substring(at + 1);
    int slash = afterLogin.indexOf('/');
    hosts = Query.decode(slash < 0 ? afterLogin : afterLogin.substring(0, slash));
    database = slash < 0 ? "" : Query.decode(afterLogin.substring(slash + 1));
  }

  private void login(String login, boolean encoded) {
    int colon = login.indexOf(':');
    String user = colon < 0 ? login : login.substring(0, colon);
    properties.put("user", encoded ? Query.decode(user) : user);
    if (colon >= 0) {
      String password = login.substring(colon + 1);
      properties.put("password", encoded ? Query.decode(password) : password);
    }
  }

  private void option(String name, String value) {
    Setting setting = Setting.ofUrl(name, value);
    switch (name) {
      case "connect_timeout" -> properties.put("connectTimeout", seconds(setting) + "000");
      case "timeout" -> properties.put("connectTimeout", millis(setting));
      case "readTimeout" -> properties.put("socketTimeout", millis(setting));
      case "compress" ->
          properties.put("useCompression", Boolean.toString(MysqlTlsOptions.isOn(setting)));
      case "maxAllowedPacket" -> {
        // In the Go driver, 0 means "use the server's packet size limit", which Rowan always does
        // anyway.
        if (!value.matches("0+|-[0-9]+")) {
          properties.put(name, value);
        }
      }
      case ServerDatabase.CONNECTIONS_MAX -> properties.put(name, setting.connections());
      case PasswordFile.OPTION -> properties.put(name, value);
      case "application_name" -> properties.put("connectionAttributes", "program_name:" + value);
      case MysqlVariables.OPTION -> variables.add(value);
      case "transactionReplay", "useAffectedRows" ->
          warnings.add(setting + " has no effect: changing it would break Rowan's guarantees");
      default -> {
        if (tls.option(name, value) || IGNORED_OPTIONS.contains(name)) {
          return;
        }
        if (MysqlVariables.isName(name)) {
          variables.add(name + "=" + value);
        } else {
          driverOption(name, value);
        }
      }
    }
  }

  private static String seconds(Setting setting) {
    if (!setting.value().matches("[0-9]{1,6}")) {
      throw setting.rejected("is not a number of seconds");
    }
    return setting.value();
  }

  /**
   * Converts a Go duration to milliseconds. It rounds up, because 0 would mean no limit. The cast
   * clamps the result to the driver's maximum.
   */
  private static String millis(Setting setting) {
    String text = setting.value().equals("0") ? "0s" : setting.value();
    Matcher part = DURATION.matcher(text);
    double millis = 0;
    int end = 0;
    while (part.find()) {
      double number = Double.parseDouble(part.group(1));
      millis +=
          switch (part.group(2)) {
            case "h" -> number * 3_600_000;
            case "m" -> number * 60_000;
            case "s" -> number * 1_000;
            case "ms" -> number;
            case "ns" -> number / 1_000_000;
            default -> number / 1_000;
          };
      end = part.end();
    }
    if (end == 0 || end < text.length()) {
      throw setting.rejected("is not a duration, such as 5s, 1m30s or 500ms");
    }
    return Integer.toString((int) Math.ceil(millis));
  }

  private void driverOption(String name, String value) {
    if (RESERVED_OPTIONS.contains(name)) {
      throw new IllegalArgumentException(
          "the endpoint's option " + name + " is not supported: Rowan sets it itself");
    }
    if (Arrays.stream(driverOptions()).noneMatch(known -> known.name.equals(name))) {
      throw new IllegalArgumentException(
          "the endpoint's option "
              + (mayQuoteNames ? name + " " : "")
              + "is not known, or the driver does not support it"
              + (mayQuoteNames ? "" : "; in a password, write & as %26"));
    }
    properties.put(name, value);
  }

  private static DriverPropertyInfo[] driverOptions() {
    try {
      return new Driver().getPropertyInfo("jdbc:mariadb://localhost/", new Properties());
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private Endpoint.Mysql endpoint() {
    if (properties.containsKey("password") && properties.containsKey(PasswordFile.OPTION)) {
      throw new IllegalArgumentException(
          "the endpoint has a password and a " + PasswordFile.OPTION + "; remove one of them");
    }
    tls.apply();
    variables.addTo(properties);
    if (!Arrays.stream(hosts.split(",", -1))
        .allMatch(host -> host.startsWith("/") || PostgresLocation.HOST.matcher(host).matches())) {
      // The message doesn't quote the host list, because in a malformed endpoint it may contain
      // part of the credentials.
      throw new IllegalArgumentException(
          "the endpoint's hosts are not in the form h1:3306,h2; in a user name or "
              + "password, write @ as %40, / as %2F and ? as %3F");
    }
    return new Endpoint.Mysql(
        hosts.isEmpty() ? "localhost" : hosts,
        database.isEmpty() ? DEFAULT_DATABASE : database,
        properties,
        warnings);
  }
}
