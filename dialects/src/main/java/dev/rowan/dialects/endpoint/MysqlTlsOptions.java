package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.mysql.MysqlTls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses the TLS and authentication options of a MySQL connection. It accepts the option names used
 * by PostgreSQL, by MySQL's own clients, by the Go driver and by MariaDB's Java driver.
 */
final class MysqlTlsOptions {
  private static final String MODE = "sslMode";
  private static final String DISABLE = "disable";
  private static final String ALLOW = "allow";
  private static final String TRUST = "trust";

  /** The authentication plugins that the driver supports. */
  private static final List<String> AUTH_PLUGINS =
      List.of(
          "caching_sha2_password",
          "sha256_password",
          "client_ed25519",
          "parsec",
          "auth_gssapi_client",
          "mysql_native_password",
          "mysql_clear_password",
          "dialog");

  private final Map<String, String> properties;
  private final List<String> warnings;
  private final List<String> authPlugins = new ArrayList<>(AUTH_PLUGINS);
  private @Nullable String flagsMode;
  private @Nullable Setting mode;
  private boolean fallback;

  MysqlTlsOptions(Map<String, String> properties, List<String> warnings) {
    this.properties = properties;
    this.warnings = warnings;
  }

  /** Applies an option that was set by a kine-compatible command-line flag, not by the URL. */
  void flag(String name, String value) {
    if (name.equals("sslmode")) {
      flagsMode = toDriverMode(Setting.ofUrl(name, value));
      properties.put(MysqlTls.OPTION, MysqlTls.TYPE);
    } else {
      var _ = option(name, value);
    }
  }

  /** Applies an option from the URL. Returns false if it isn't a TLS or authentication option. */
  boolean option(String name, String value) {
    Setting setting = Setting.ofUrl(name, value);
    switch (name) {
      case "sslmode", "ssl-mode", "ssl_mode", "tls" -> {
        mode(setting);
        properties.put(MysqlTls.OPTION, MysqlTls.TYPE);
      }
      case MODE -> {
        mode(setting);
        // Use Rowan's TLS plugin, because the driver's own has no equivalent of MySQL's PREFERRED
        // mode.
        if (value.toLowerCase(Locale.ROOT).startsWith("prefer")) {
          properties.put(MysqlTls.OPTION, MysqlTls.TYPE);
        }
      }
      case "sslrootcert", "ssl-ca", "ssl_ca" -> file(setting, MysqlTls.ROOT);
      case "sslcert", "ssl-cert", "ssl_cert" -> file(setting, MysqlTls.CERTIFICATE);
      case "sslkey", "ssl-key", "ssl_key" -> file(setting, MysqlTls.KEY);
      case "allowFallbackToPlaintext" -> fallback = isOn(setting);
      case "allowNativePasswords" -> permit(setting, List.of("mysql_native_password"));
      case "allowCleartextPasswords" -> permit(setting, List.of("mysql_clear_password", "dialog"));
      default -> {
        return false;
      }
    }
    return true;
  }

  /** Parses a boolean option in the Go driver's syntax. */
  static boolean isOn(Setting setting) {
    return switch (setting.value().toLowerCase(Locale.ROOT)) {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw setting.rejected("is not supported; use true or false");
    };
  }

  private void permit(Setting setting, List<String> plugins) {
    if (!isOn(setting)) {
      authPlugins.removeAll(plugins);
    }
  }

  private void mode(Setting next) {
    if (isOptional(toDriverMode(next)) && mode != null && !isOptional(toDriverMode(mode))) {
      throw next.rejected("contradicts " + mode + ", which requires TLS; remove one of them");
    }
    mode = next;
  }

  private static boolean isOptional(String mode) {
    return mode.equals(DISABLE) || mode.equals(ALLOW);
  }

  private static String toDriverMode(Setting setting) {
    return switch (setting.value().toLowerCase(Locale.ROOT).replace('_', '-')) {
      case DISABLE, "disabled", "false", "0" -> DISABLE;
      case "prefer", "preferred", ALLOW -> ALLOW;
      case "require", "required", "skip-verify", TRUST -> TRUST;
      case "verify-ca" -> "verify-ca";
      case "verify-full", "verify-identity", "true", "1" -> "verify-full";
      default ->
          throw setting.rejected(
              "is not supported; use disable, prefer, require, verify-ca or verify-full");
    };
  }

  private void file(Setting setting, String property) {
    if (!Files.isReadable(Path.of(setting.value()))) {
      throw setting.rejected("is not a readable file");
    }
    properties.put(property, setting.value());
    properties.put(MysqlTls.OPTION, MysqlTls.TYPE);
  }

  /** Validates the certificate and key files, and sets the driver's TLS properties. */
  void apply() {
    ClientKey.check(properties.get(MysqlTls.CERTIFICATE), properties.get(MysqlTls.KEY));
    rejectBoth(MysqlTls.ROOT, "sslrootcert or --ca-file", "serverSslCert");
    rejectBoth(MysqlTls.ROOT, "sslrootcert or --ca-file", "trustStore");
    rejectBoth(MysqlTls.KEY, "sslkey or --key-file", "keyStore");
    properties.put(MODE, resultingMode());
    if (mode == null) {
      properties.put(MysqlTls.OPTION, MysqlTls.TYPE);
    }
    if (authPlugins.size() < AUTH_PLUGINS.size()) {
      String own = properties.get("restrictedAuth");
      authPlugins.retainAll(own == null ? AUTH_PLUGINS : List.of(own.split(",", -1)));
      properties.put(
          "restrictedAuth", authPlugins.isEmpty() ? "none" : String.join(",", authPlugins));
    }
  }

  private void rejectBoth(String property, String names, String drivers) {
    if (properties.containsKey(property) && properties.containsKey(drivers)) {
      throw new IllegalArgumentException(
          "the endpoint's " + drivers + " contradicts " + names + "; remove one of them");
    }
  }

  private String resultingMode() {
    boolean hasCa =
        properties.containsKey(MysqlTls.ROOT)
            || properties.containsKey("serverSslCert")
            || properties.containsKey("trustStore");
    String own = mode == null ? null : toDriverMode(mode);
    // As in kine, the URL can't disable TLS if a flag requires it.
    String result = flagsMode != null && (own == null || isOptional(own)) ? flagsMode : own;
    // As in MySQL's clients and libpq, the server's certificate is verified if a CA is configured.
    if (hasCa && (result == null || result.equals(TRUST))) {
      result = "verify-ca";
    }
    if (result == null) {
      return ALLOW;
    }
    if (hasCa && isOptional(result)) {
      warnings.add(
          mode + " does not verify the server and allows unencrypted connections; use verify-full");
    }
    return fallback && !isOptional(result) ? withFallback(result, hasCa) : result;
  }

  /**
   * Emulates the Go driver's plaintext fallback: a server without TLS is accepted, but a server
   * with TLS is still verified.
   */
  private String withFallback(String result, boolean hasCa) {
    if (flagsMode != null || hasCa || result.equals("verify-ca")) {
      warnings.add(
          "the endpoint's allowFallbackToPlaintext has no effect: other settings require TLS");
      return result;
    }
    if (!result.equals(TRUST)) {
      properties.put(MysqlTls.VERIFY, "true");
    }
    properties.put(MysqlTls.OPTION, MysqlTls.TYPE);
    return ALLOW;
  }
}
