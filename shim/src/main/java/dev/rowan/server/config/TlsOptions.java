package dev.rowan.server.config;

import dev.rowan.base.etcd.HostPort;
import dev.rowan.net.tls.CipherSuites;
import dev.rowan.net.tls.TlsConfig;
import dev.rowan.server.config.ServerConfig.Addresses;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds a {@link TlsConfig} from the TLS flags, and rejects contradictory flags. */
final class TlsOptions {
  /** etcd's names for the TLS versions. {@link #PROTOCOLS} lists Java's names in the same order. */
  private static final List<String> VERSIONS = List.of("TLS1.2", "TLS1.3");

  private static final List<String> PROTOCOLS = List.of("TLSv1.2", "TLSv1.3");

  private static final List<String> WILDCARDS = List.of("0.0.0.0", "::");

  /** The flags that restrict which clients may connect. */
  private static final List<Flag> CLIENT_CHECKS =
      List.of(
          Flag.CLIENT_CERT_AUTH,
          Flag.TRUSTED_CA_FILE,
          Flag.CLIENT_CRL_FILE,
          Flag.CLIENT_CERT_ALLOWED_HOSTNAME);

  private final Flags flags;
  private final Addresses addresses;

  private TlsOptions(Flags flags, Addresses addresses) {
    this.flags = flags;
    this.addresses = addresses;
  }

  /**
   * Reads the flags.
   *
   * @param certificates the directory for a self-signed certificate
   * @return the configuration, or null if no URL uses TLS
   */
  static @Nullable TlsConfig read(Flags flags, Addresses addresses, Path certificates)
      throws UsageException {
    return new TlsOptions(flags, addresses).config(certificates);
  }

  private @Nullable TlsConfig config(Path certificates) throws UsageException {
    List<String> protocols = protocols(flags);
    List<String> suites = suites(flags, protocols);
    int years = flags.get(Flag.SELF_SIGNED_CERT_VALIDITY).count();
    boolean given = flags.has(Flag.CERT_FILE);
    checkPair(flags, Flag.CERT_FILE, Flag.KEY_FILE);
    boolean autoTls = flags.get(Flag.AUTO_TLS).bool();
    if (given && autoTls) {
      flags.note("this flag has no effect: a certificate file is set", flags.get(Flag.AUTO_TLS));
    }
    TlsConfig.Clients clients = clients();
    notePlainUrls();
    URI secure = secure().findFirst().orElse(null);
    if (secure == null) {
      return null;
    }
    if (!given && !autoTls) {
      throw new UsageException(
          "TLS key/cert (--cert-file, --key-file) must be provided for "
              + secure
              + ", or --auto-tls");
    }
    return given
        ? new TlsConfig(
            flags.get(Flag.CERT_FILE).path(),
            flags.get(Flag.KEY_FILE).path(),
            null,
            clients,
            protocols,
            suites)
        : new TlsConfig(
            certificates.resolve("cert.pem"),
            certificates.resolve("key.pem"),
            new TlsConfig.SelfSigned(years, hosts(listenUrls().map(TlsOptions::host))),
            clients,
            protocols,
            suites);
  }

  static void checkPair(Flags flags, Flag certificate, Flag key) throws UsageException {
    if (flags.has(certificate) != flags.has(key)) {
      Flag alone = flags.has(certificate) ? certificate : key;
      Flag missing = flags.has(certificate) ? key : certificate;
      throw flags.get(alone).error(" needs " + missing.dashed() + " too");
    }
  }

  /**
   * Rejects checks of certificates without a CA file. Java would otherwise trust its public CAs,
   * from which anyone can get a certificate.
   */
  static void requireCa(Flags flags, List<Flag> checks, Flag caFile) throws UsageException {
    if (!flags.has(caFile)) {
      refuse(
          flags, checks, " needs " + caFile.dashed() + ": the CA whose certificates may connect");
    }
  }

  /** Throws if any of the given flags is in use. */
  static void refuse(Flags flags, List<Flag> checks, String reason) throws UsageException {
    for (Flag flag : checks) {
      if (!flags.isNoOp(flag)) {
        throw flags.get(flag).error(reason);
      }
    }
  }

  /**
   * Returns a client URL that anyone can use without a certificate, or null if there is none. A
   * Unix socket doesn't count, because only its owner can connect.
   */
  static @Nullable URI anonymousUrl(Flags flags, Addresses addresses) {
    return clientUrls(addresses)
        .filter(url -> !url.getScheme().startsWith("unix"))
        .filter(url -> !isSecure(url) || !flags.has(Flag.TRUSTED_CA_FILE))
        .findFirst()
        .orElse(null);
  }

  private static Stream<URI> clientUrls(Addresses addresses) {
    return Stream.concat(addresses.listen().stream(), addresses.http().stream());
  }

  private TlsConfig.Clients clients() throws UsageException {
    if (addresses.listen().stream().noneMatch(TlsOptions::isSecure)) {
      refuse(
          flags,
          CLIENT_CHECKS,
          " needs TLS, but "
              + flags.get(Flag.LISTEN_CLIENT_URLS).label()
              + " has no https:// URL, so anyone could connect. Use https://, or remove the flag");
    }
    requireCa(flags, CLIENT_CHECKS, Flag.TRUSTED_CA_FILE);
    return new TlsConfig.Clients(
        flags.has(Flag.TRUSTED_CA_FILE),
        flags.get(Flag.TRUSTED_CA_FILE).pathOrNull(),
        flags.get(Flag.CLIENT_CRL_FILE).pathOrNull(),
        flags.get(Flag.CLIENT_CERT_ALLOWED_HOSTNAME).names());
  }

  /**
   * Warns, as etcd does, if TLS flags are set but some client URLs don't use TLS. Metrics URLs are
   * exempt, because they serve no data, and probes need them without TLS.
   */
  private void notePlainUrls() throws UsageException {
    for (Flag flag : List.of(Flag.CERT_FILE, Flag.CLIENT_CERT_AUTH)) {
      boolean asked = flag == Flag.CLIENT_CERT_AUTH ? flags.get(flag).bool() : flags.has(flag);
      List<URI> plain = clientUrls(addresses).filter(url -> !isSecure(url)).toList();
      if (asked && !plain.isEmpty()) {
        flags.note(
            "this flag has no effect for " + plain.getFirst() + ": TLS needs https:// or unixs://",
            flags.get(flag));
      }
    }
  }

  /**
   * Returns Java's names for the enabled TLS versions, which apply to both client and peer
   * connections.
   */
  static List<String> protocols(Flags flags) throws UsageException {
    int min = version(flags, Flag.TLS_MIN_VERSION, 0);
    int max = version(flags, Flag.TLS_MAX_VERSION, VERSIONS.size() - 1);
    if (min > max) {
      FlagValue highest = flags.get(Flag.TLS_MAX_VERSION);
      throw flags.get(Flag.TLS_MIN_VERSION).error(" must not be above " + highest.label());
    }
    return PROTOCOLS.subList(min, max + 1);
  }

  /**
   * Returns the index in {@link #VERSIONS} of the TLS version that the flag specifies. As in etcd,
   * an empty value selects {@code fallback}.
   */
  private static int version(Flags flags, Flag flag, int fallback) throws UsageException {
    FlagValue value = flags.get(flag);
    int version = value.isEmpty() ? fallback : VERSIONS.indexOf(value.text());
    if (version < 0) {
      throw value.malformed();
    }
    return version;
  }

  /**
   * Returns Java's names for the configured cipher suites, or an empty list to use Java's defaults.
   */
  static List<String> suites(Flags flags, List<String> protocols) throws UsageException {
    List<String> names = flags.get(Flag.CIPHER_SUITES).names();
    if (names.isEmpty()) {
      return names;
    }
    FlagValue value = flags.get(Flag.CIPHER_SUITES);
    if (!protocols.contains(PROTOCOLS.getFirst())) {
      throw value.error(" is for TLS 1.2, but --tls-min-version is TLS1.3: remove one of them");
    }
    CipherSuites.Choice choice;
    try {
      choice = CipherSuites.choose(names);
    } catch (IllegalArgumentException e) {
      throw value.error(
          ": \""
              + e.getMessage()
              + "\" is not the Go name of a cipher suite, such as"
              + " TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");
    }
    if (choice.notOffered().containsAll(names)) {
      throw value.error(
          ": Java supports none of these cipher suites; choose different ones, or remove "
              + "the flag");
    }
    for (String suite : choice.notOffered()) {
      flags.note("Java does not support the cipher suite " + suite, value);
    }
    return choice.used();
  }

  /**
   * Returns the hosts for a self-signed certificate. localhost is added if there is a wildcard
   * address.
   */
  static List<String> hosts(Stream<String> named) {
    List<String> hosts = new ArrayList<>();
    named
        .filter(host -> !host.isEmpty())
        .map(host -> host.replace("[", "").replace("]", ""))
        .filter(host -> !hosts.contains(host))
        .forEach(hosts::add);
    if (hosts.isEmpty() || hosts.stream().anyMatch(WILDCARDS::contains)) {
      Stream.of("localhost", "127.0.0.1").filter(host -> !hosts.contains(host)).forEach(hosts::add);
    }
    return hosts;
  }

  /** Returns the URL's host, or an empty string for a Unix socket path. */
  private static String host(URI url) {
    HostPort address = HostPort.find(url);
    return address == null ? "" : address.host();
  }

  private Stream<URI> listenUrls() {
    return Stream.of(addresses.listen(), addresses.http(), addresses.metrics())
        .flatMap(Collection::stream);
  }

  private Stream<URI> secure() {
    return listenUrls().filter(TlsOptions::isSecure);
  }

  private static boolean isSecure(URI url) {
    return url.getScheme().equals("https") || url.getScheme().equals("unixs");
  }
}
