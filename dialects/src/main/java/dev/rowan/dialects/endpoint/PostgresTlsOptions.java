package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.postgres.PostgresTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Applies libpq's rules to the TLS and other security settings of a PostgreSQL connection. */
final class PostgresTlsOptions {
  private static final String MODE = "sslmode";
  private static final String ROOT = "sslrootcert";
  private static final String CERTIFICATE = "sslcert";
  private static final String KEY = "sslkey";
  private static final String FACTORY = "sslfactory";
  private static final String VERSION_MIN = "ssl_min_protocol_version";
  private static final String VERSION_MAX = "ssl_max_protocol_version";

  /** The parameters that only this class reads. */
  static final Set<String> NAMES =
      Set.of(
          MODE,
          ROOT,
          CERTIFICATE,
          KEY,
          VERSION_MIN,
          VERSION_MAX,
          PostgresTls.CRL,
          PostgresTls.CRL_DIRECTORY,
          PostgresTls.SNI,
          "sslcertmode",
          "requiressl");

  private static final String REQUIRE = "require";
  private static final String VERIFY_CA = "verify-ca";
  private static final String VERIFY_FULL = "verify-full";

  /** libpq's sslmode values, from weakest to strongest. */
  private static final List<String> MODES =
      List.of("disable", "allow", "prefer", REQUIRE, VERIFY_CA, VERIFY_FULL);

  /** The TLS versions that libpq accepts. The first two are disabled in Java. */
  private static final List<String> VERSIONS = List.of("TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3");

  private final Map<String, Setting> settings;
  private final Libpq libpq;
  private final Map<String, String> properties;
  private final List<String> warnings;

  /**
   * A custom SSL factory, which replaces the driver's default and therefore reads none of libpq's
   * files.
   */
  private final @Nullable Setting factory;

  private final @Nullable Setting root;

  /** The effective sslmode. {@link Setting#origin} names the setting that determined it. */
  private final @Nullable Setting mode;

  /** A setting that only {@link PostgresTls} can apply, or null if there is none. */
  private @Nullable Setting needsRowanFactory;

  /**
   * Determines the effective sslmode from the given settings.
   *
   * @param properties the driver's properties, to which {@link #apply} adds the TLS settings
   * @param jdbc whether the URL has pgjdbc's scheme
   */
  PostgresTlsOptions(
      Map<String, Setting> given,
      Libpq libpq,
      Map<String, String> properties,
      List<String> warnings,
      boolean jdbc) {
    this.settings = new HashMap<>(given);
    this.libpq = libpq;
    this.properties = properties;
    this.warnings = warnings;
    Setting named = given(FACTORY);
    this.factory = named == null || named.value().endsWith(".LibPQFactory") ? null : named;
    this.root = file(ROOT, "root.crt");
    this.mode = mode(jdbc);
  }

  /** Returns the setting, or null if it is missing or empty. */
  private @Nullable Setting given(String name) {
    Setting setting = settings.get(name);
    return setting == null || setting.value().isEmpty() ? null : setting;
  }

  private boolean is(String name, String value) {
    Setting setting = settings.get(name);
    return setting != null && setting.value().equalsIgnoreCase(value);
  }

  /**
   * Returns the file that a setting names. Without the setting, returns libpq's default file if it
   * exists.
   */
  private @Nullable Setting file(String name, String fallback) {
    if (settings.containsKey(name) || factory != null) {
      return given(name);
    }
    String file = libpq.inHome(".postgresql/" + fallback);
    return file == null ? null : new Setting(file, "the default " + name, true);
  }

  private @Nullable Setting mode(boolean jdbc) {
    Setting mode = given(MODE);
    if (mode != null) {
      var _ = mode.oneOf(MODES);
    }
    boolean overridable = mode == null || mode.inherited();
    if (overridable && (is("ssl", "true") || is("ssl", ""))) {
      // pgjdbc verifies the server if ssl=true, whereas libpq treats ssl=true as sslmode=require.
      mode = atLeast(mode, jdbc || root != null || factory != null ? VERIFY_FULL : REQUIRE, "ssl");
    }
    if (is("requiressl", "1") && (mode == null || mode.value().equals("prefer") || overridable)) {
      mode = atLeast(mode, REQUIRE, "requiressl");
    }
    if (root != null && root.value().equals(PostgresTls.SYSTEM)) {
      if (mode != null && !mode.value().equals(VERIFY_FULL)) {
        throw mode.rejected("is too weak for " + root + "=system; remove it, or use verify-full");
      }
      return atLeast(mode, VERIFY_FULL, ROOT);
    }
    if (is("sslnegotiation", "direct")) {
      if (mode != null && rank(mode) < MODES.indexOf("prefer")) {
        throw mode.rejected("is too weak for sslnegotiation=direct; use require or verify-full");
      }
      mode = atLeast(mode, REQUIRE, "sslnegotiation");
    }
    // libpq verifies the server's certificate if a CA is configured.
    return root != null && mode != null && mode.value().equals(REQUIRE)
        ? new Setting(VERIFY_CA, mode.origin(), mode.inherited())
        : mode;
  }

  private Setting atLeast(@Nullable Setting mode, String least, String cause) {
    return mode != null && rank(mode) >= MODES.indexOf(least)
        ? mode
        : new Setting(least, String.valueOf(settings.get(cause)), true);
  }

  private static int rank(@Nullable Setting mode) {
    return MODES.indexOf(mode == null ? "prefer" : mode.value());
  }

  /** Returns whether TCP connections must use TLS. */
  boolean isRequired() {
    return rank(mode) >= MODES.indexOf(REQUIRE);
  }

  private boolean verifies() {
    return rank(mode) >= MODES.indexOf(VERIFY_CA);
  }

  /** Validates the settings and the files they refer to, and sets the driver's properties. */
  void apply(PostgresLocation location) {
    checkLogin();
    if (mode != null) {
      properties.put(MODE, mode.value());
    }
    if (isRequired() && location.hasSocket()) {
      warnings.add(mode + " applies only to TCP: PostgreSQL offers no TLS on a unix socket");
    }
    if (!location.hasNetwork()) {
      return;
    }
    revocationLists();
    applyRootCertificates();
    if (rank(mode) > 0) {
      handshake();
      chooseFactory();
    }
  }

  private void checkLogin() {
    choose("channel_binding", "channelBinding", List.of("disable", "prefer", REQUIRE));
    choose("sslnegotiation", "sslNegotiation", List.of("postgres", "direct"));
    choose("gssencmode", "gssEncMode", List.of("disable", "allow", "prefer", REQUIRE));
    Setting gss = given("gssencmode");
    if (gss != null && is("gssencmode", REQUIRE) && is("sslnegotiation", "direct")) {
      throw gss.rejected("contradicts sslnegotiation=direct; remove one of them");
    }
    if (gss != null && gss.inherited() && is("gssencmode", "prefer")) {
      // "prefer" is libpq's default. In that mode libpq uses GSSAPI only if it has a Kerberos
      // ticket, whereas pgjdbc would always try GSSAPI.
      properties.remove("gssEncMode");
    }
    properties.remove("requireAuth", "");
    Setting certMode = given("sslcertmode");
    if (certMode != null && certMode.oneOf(List.of("disable", "allow", REQUIRE)).equals(REQUIRE)) {
      throw certMode.rejected(
          "is not supported; use allow, and clientcert=verify-full in the server's pg_hba.conf");
    }
  }

  /**
   * Validates a setting before passing it on, because the driver silently uses its default for some
   * unknown values.
   */
  private void choose(String name, String property, List<String> values) {
    Setting setting = given(name);
    properties.remove(property);
    if (setting != null) {
      String lower = setting.value().toLowerCase(Locale.ROOT);
      properties.put(property, values.contains(lower) ? lower : setting.oneOf(values));
    }
  }

  private void applyRootCertificates() {
    if (factory != null && factory.value().endsWith(".NonValidatingFactory")) {
      Setting demanded = given(MODE);
      if (demanded != null && demanded.value().startsWith("verify-")) {
        throw demanded.rejected(
            "contradicts " + factory + ", which does not verify the server; remove one of them");
      }
    }
    if (root == null) {
      return;
    }
    if (root.value().equals(PostgresTls.SYSTEM)) {
      needsRowanFactory = root;
    } else if ((verifies() || !root.inherited()) && !isReadable(Path.of(root.value()))) {
      throw root.rejected("is not a readable file");
    }
    if (verifies() && factory != null) {
      throw new IllegalArgumentException(
          "the endpoint's sslfactory contradicts " + root + "; remove one of them");
    }
    if (!verifies() && settings.containsKey(ROOT)) {
      warnings.add(root + " has no effect: to verify the server, set sslmode=verify-full");
    }
    properties.put(ROOT, root.value());
  }

  private static boolean isReadable(Path file) {
    return Files.isReadable(file) && !Files.isDirectory(file);
  }

  private void revocationLists() {
    Setting directory = given(PostgresTls.CRL_DIRECTORY);
    Setting file =
        verifies() && directory == null
            ? file(PostgresTls.CRL, "root.crl")
            : given(PostgresTls.CRL);
    revocationList(PostgresTls.CRL, file);
    revocationList(PostgresTls.CRL_DIRECTORY, directory);
  }

  private void revocationList(String name, @Nullable Setting setting) {
    if (setting == null) {
      return;
    }
    if (!verifies()) {
      throw setting.rejected(
          "needs sslmode=verify-full or verify-ca; set one of these modes, or remove the "
              + "revocation list");
    }
    needsRowanFactory = setting;
    properties.put(name, setting.value());
    try {
      var _ = PostgresTls.revocationLists(asProperties());
    } catch (IOException | GeneralSecurityException e) {
      throw setting.rejected("cannot be used: " + e.getMessage());
    }
  }

  private void handshake() {
    Setting name = given(PostgresTls.SNI);
    if (name != null && name.oneOf(List.of("0", "1")).equals("0")) {
      needsRowanFactory = name;
      properties.put(PostgresTls.SNI, "0");
    }
    Setting min = given(VERSION_MIN);
    Setting max = given(VERSION_MAX);
    int first = Math.max(2, min == null ? 0 : version(min));
    int last = max == null ? VERSIONS.size() - 1 : version(max);
    if (max != null && last < first) {
      throw max.rejected("is too old; use " + VERSIONS.get(first) + " or newer");
    }
    if (first == last) {
      needsRowanFactory = first > 2 ? min : max;
      properties.put(PostgresTls.VERSIONS, VERSIONS.get(first));
    }
  }

  private static int version(Setting setting) {
    return VERSIONS.indexOf(
        VERSIONS.stream()
            .filter(setting.value()::equalsIgnoreCase)
            .findFirst()
            .orElseGet(() -> setting.oneOf(VERSIONS)));
  }

  /**
   * Chooses between Rowan's SSL factory ({@link PostgresTls}) and the driver's. Only Rowan's
   * factory reads PEM keys and supports the additional libpq settings. Only the driver's factory
   * reads the other key formats.
   */
  private void chooseFactory() {
    boolean driversKey = false;
    if (is("sslcertmode", "disable")) {
      needsRowanFactory = settings.get("sslcertmode");
    } else {
      driversKey = clientKey();
    }
    // Verifying a server without a CA file needs Rowan's factory, which trusts the system's CAs as
    // kine does.
    if (needsRowanFactory == null
        && (root != null || !verifies() || factory != null || driversKey)) {
      return;
    }
    if (factory != null) {
      throw new IllegalArgumentException(
          "the endpoint's sslfactory contradicts " + needsRowanFactory + "; remove one of them");
    }
    ClientKey.checkBoth(properties.get(CERTIFICATE), properties.get(KEY));
    try {
      var _ = PostgresTls.keyManagers(asProperties());
    } catch (IOException | GeneralSecurityException e) {
      throw ClientKey.rejected(e);
    }
    properties.put(FACTORY, PostgresTls.class.getName());
  }

  /**
   * Sets the client certificate and key properties, and returns whether the key is in a format that
   * the driver reads itself.
   */
  private boolean clientKey() {
    Setting certificate = file(CERTIFICATE, "postgresql.crt");
    Setting key = file(KEY, "postgresql.key");
    boolean pair = certificate != null && key != null;
    // A default certificate or key file is used only if both a certificate and a key are available.
    if (certificate != null && (pair || settings.containsKey(CERTIFICATE))) {
      properties.put(CERTIFICATE, certificate.value());
    }
    if (key == null || !(pair || settings.containsKey(KEY))) {
      return false;
    }
    properties.put(KEY, key.value());
    if (!ClientKey.isPem(key.value())) {
      return true;
    }
    needsRowanFactory = key;
    return false;
  }

  private Properties asProperties() {
    Properties all = new Properties();
    all.putAll(properties);
    return all;
  }
}
