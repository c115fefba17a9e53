package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the settings that libpq takes from outside the URL: environment variables, a service file,
 * and files in the home directory.
 */
final class Libpq {
  private static final int SERVICE_BYTES_MAX = 1 << 20;

  /**
   * The parameters whose environment variable has a regular name: PG plus the parameter name, in
   * upper case and without underscores.
   */
  private static final List<String> REGULAR =
      List.of(
          "host",
          "hostaddr",
          "port",
          "user",
          "password",
          "passfile",
          "service",
          "servicefile",
          "options",
          "sslmode",
          "requiressl",
          "sslnegotiation",
          "sslcert",
          "sslkey",
          "sslpassword",
          "sslcertmode",
          "sslrootcert",
          "sslcrl",
          "sslcrldir",
          "sslsni",
          "ssl_min_protocol_version",
          "ssl_max_protocol_version",
          "channel_binding",
          "require_auth",
          "requirepeer",
          "gssencmode",
          "krbsrvname",
          "gsslib",
          "target_session_attrs",
          "load_balance_hosts",
          "min_protocol_version",
          "max_protocol_version",
          "geqo");

  /**
   * Maps parameters to their environment variables, where the variable's name can't be derived from
   * the parameter's.
   */
  private static final Map<String, String> IRREGULAR =
      Map.of(
          "dbname", "PGDATABASE",
          "application_name", "PGAPPNAME",
          "connect_timeout", "PGCONNECT_TIMEOUT",
          "timezone", "PGTZ");

  private final Map<String, String> env;

  Libpq(Map<String, String> env) {
    this.env = env;
  }

  /**
   * Returns the settings that apply unless the URL overrides them, keyed by parameter name.
   * Settings from a service file take precedence over environment variables.
   *
   * @param url the URL's settings, which may name the service
   */
  Map<String, Setting> settings(Map<String, Setting> url) {
    Map<String, Setting> settings = new LinkedHashMap<>();
    for (String name : REGULAR) {
      read(name, "PG" + name.replace("_", "").toUpperCase(Locale.ROOT), settings);
    }
    IRREGULAR.forEach((name, variable) -> read(name, variable, settings));
    Setting service = url.getOrDefault("service", settings.get("service"));
    if (service != null && !service.value().isEmpty()) {
      settings.putAll(
          service(service, url.getOrDefault("servicefile", settings.get("servicefile"))));
    }
    return settings;
  }

  private void read(String name, String variable, Map<String, Setting> settings) {
    String value = TextFile.value(env.getOrDefault(variable, ""));
    if (!value.isEmpty()) {
      settings.put(name, new Setting(value, variable, true));
    }
  }

  /**
   * Returns the path of a file in the home directory, or null if it doesn't exist. Both HOME and
   * Java's {@code user.home} are searched, because they may differ.
   */
  @Nullable String inHome(String name) {
    return Stream.of(env.getOrDefault("HOME", ""), System.getProperty("user.home", ""))
        .filter(home -> !home.isEmpty())
        .map(home -> Path.of(home, name))
        .filter(Files::exists)
        .map(Path::toString)
        .findFirst()
        .orElse(null);
  }

  private Map<String, Setting> service(Setting service, @Nullable Setting named) {
    List<Path> files = new ArrayList<>();
    String own = named == null ? inHome(".pg_service.conf") : named.value();
    if (own != null) {
      files.add(Path.of(own));
    }
    Path system =
        Path.of(env.getOrDefault("PGSYSCONFDIR", "/etc/postgresql-common"), "pg_service.conf");
    if (Files.exists(system)) {
      files.add(system);
    }
    for (Path file : files) {
      Map<String, Setting> found = section(file, service.value());
      if (found != null) {
        return found;
      }
    }
    throw service.rejected(
        files.isEmpty()
            ? "needs a service file; set PGSERVICEFILE to its path"
            : "is not a section of "
                + files
                + "; add the section, or set PGSERVICEFILE to another file");
  }

  /**
   * Returns the settings in the section {@code [name]}, or null if the file has no such section.
   */
  private static @Nullable Map<String, Setting> section(Path file, String name) {
    List<String> lines = lines(file);
    int first = lines.indexOf("[" + name + "]") + 1;
    if (first == 0) {
      return null;
    }
    Map<String, Setting> settings = new LinkedHashMap<>();
    for (int i = first; i < lines.size() && !lines.get(i).startsWith("["); i++) {
      String line = lines.get(i);
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      String[] parts = line.split("\\s*=\\s*", 2);
      if (parts.length < 2 || !parts[0].matches("[\\w.]+")) {
        // The message doesn't quote the line, because the line may contain part of a password.
        throw new IllegalArgumentException(
            "line " + (i + 1) + " of " + file + " is not in the form name=value");
      }
      settings.put(
          PostgresOptions.libpqName(parts[0]),
          new Setting(parts[1], file + "'s " + parts[0], true));
    }
    return settings;
  }

  private static List<String> lines(Path file) {
    try {
      return TextFile.read(file, "the service file " + file, SERVICE_BYTES_MAX)
          .lines()
          .map(String::strip)
          .toList();
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
