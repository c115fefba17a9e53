package dev.rowan.server.config;

import dev.rowan.features.quorum.PeerUrl;
import dev.rowan.net.tls.PeerTlsConfig;
import dev.rowan.net.tls.TlsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds a {@link PeerTlsConfig} from the flags for TLS between members. */
final class PeerTlsOptions {
  /**
   * The flags that conflict with --peer-auto-tls, because a self-signed certificate doesn't prove a
   * member's identity.
   */
  private static final List<Flag> AUTO_TLS_CONFLICTS =
      List.of(
          Flag.PEER_CLIENT_CERT_AUTH,
          Flag.PEER_TRUSTED_CA_FILE,
          Flag.PEER_CRL_FILE,
          Flag.PEER_CERT_ALLOWED_CN,
          Flag.PEER_CERT_ALLOWED_HOSTNAME,
          Flag.PEER_CLIENT_CERT_FILE);

  /**
   * The flags that restrict which members may connect. --peer-trusted-ca-file isn't one of them,
   * because a member without a TLS listener needs it to verify the members that have one.
   */
  private static final List<Flag> MEMBER_CHECKS =
      List.of(
          Flag.PEER_CLIENT_CERT_AUTH,
          Flag.PEER_CRL_FILE,
          Flag.PEER_CERT_ALLOWED_CN,
          Flag.PEER_CERT_ALLOWED_HOSTNAME);

  private final Flags flags;

  private PeerTlsOptions(Flags flags) {
    this.flags = flags;
  }

  /**
   * Reads the flags.
   *
   * @param listen the peer URLs to listen on; https and unixs URLs require a certificate
   * @param advertised this member's advertised peer URLs, whose hosts go into a self-signed
   *     certificate
   * @param directory the data directory, where a self-signed certificate is stored
   * @return the configuration, or null if this member has no certificate
   */
  static @Nullable PeerTlsConfig read(
      Flags flags, List<PeerUrl> listen, List<PeerUrl> advertised, Path directory)
      throws UsageException {
    return new PeerTlsOptions(flags).config(listen, advertised, directory);
  }

  private @Nullable PeerTlsConfig config(
      List<PeerUrl> listen, List<PeerUrl> advertised, Path directory) throws UsageException {
    TlsOptions.checkPair(flags, Flag.PEER_CERT_FILE, Flag.PEER_KEY_FILE);
    TlsOptions.checkPair(flags, Flag.PEER_CLIENT_CERT_FILE, Flag.PEER_CLIENT_KEY_FILE);
    if (flags.has(Flag.PEER_CERT_ALLOWED_CN) && flags.has(Flag.PEER_CERT_ALLOWED_HOSTNAME)) {
      throw flags.contradiction(
          Flag.PEER_CERT_ALLOWED_CN, Flag.PEER_CERT_ALLOWED_HOSTNAME, " cannot be used together");
    }
    boolean given = flags.has(Flag.PEER_CERT_FILE);
    boolean autoTls = flags.get(Flag.PEER_AUTO_TLS).bool() && !given;
    PeerUrl secure = listen.stream().filter(PeerUrl::secure).findFirst().orElse(null);
    if (secure == null) {
      TlsOptions.refuse(
          flags,
          MEMBER_CHECKS,
          " needs TLS, but "
              + flags.get(Flag.LISTEN_PEER_URLS).label()
              + " has no https:// URL, so anyone could connect as a member. Use https://, or remove"
              + " the flag until this member has been converted to TLS");
      warnIfTlsFlagsUnused(listen.getFirst());
      return forDialling(given, autoTls, advertised, directory);
    }
    if (!given && !autoTls) {
      throw new UsageException(
          "TLS key/cert (--peer-cert-file, --peer-key-file) must be provided for "
              + secure
              + ", or --peer-auto-tls");
    }
    if (given && flags.get(Flag.PEER_AUTO_TLS).bool()) {
      flags.note(
          "this flag has no effect: a certificate file is set", flags.get(Flag.PEER_AUTO_TLS));
    }
    if (!autoTls) {
      TlsOptions.requireCa(flags, MEMBER_CHECKS, Flag.PEER_TRUSTED_CA_FILE);
      warnIfPeersUnverified();
      return ofFiles();
    }
    checkSelfSigned();
    noteSelfSigned();
    return selfSigned(Stream.concat(listen.stream(), advertised.stream()).toList(), directory);
  }

  /**
   * Returns the configuration for outgoing connections. Even a member that listens without TLS
   * needs its certificate to connect to members that use TLS.
   */
  private @Nullable PeerTlsConfig forDialling(
      boolean given, boolean autoTls, List<PeerUrl> advertised, Path directory) {
    try {
      if (autoTls) {
        checkSelfSigned();
        return selfSigned(advertised, directory);
      }
      return given ? ofFiles() : null;
    } catch (UsageException e) {
      flags.note(
          "this member cannot connect to members that use TLS: " + e.getMessage(),
          flags.get(autoTls ? Flag.PEER_AUTO_TLS : Flag.PEER_CERT_FILE));
      return null;
    }
  }

  private PeerTlsConfig.Callers callers() throws UsageException {
    FlagValue skipped = flags.get(Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION);
    if (skipped.isEmpty()) {
      return PeerTlsConfig.Callers.ADDRESS_OR_MEMBER;
    }
    return skipped.bool() ? PeerTlsConfig.Callers.ANY : PeerTlsConfig.Callers.ADDRESS;
  }

  private void warnIfPeersUnverified() {
    if (!flags.has(Flag.PEER_TRUSTED_CA_FILE)) {
      flags.note(
          "without --peer-trusted-ca-file, anyone who reaches "
              + Flag.LISTEN_PEER_URLS.dashed()
              + " is accepted as a member",
          flags.get(Flag.PEER_CERT_FILE));
    }
  }

  private PeerTlsConfig ofFiles() throws UsageException {
    TlsConfig.Clients members =
        new TlsConfig.Clients(
            flags.has(Flag.PEER_TRUSTED_CA_FILE),
            flags.get(Flag.PEER_TRUSTED_CA_FILE).pathOrNull(),
            flags.get(Flag.PEER_CRL_FILE).pathOrNull(),
            flags.get(Flag.PEER_CERT_ALLOWED_HOSTNAME).names());
    Path cert = flags.get(Flag.PEER_CERT_FILE).path();
    Path key = flags.get(Flag.PEER_KEY_FILE).path();
    boolean other = flags.has(Flag.PEER_CLIENT_CERT_FILE);
    return config(
        cert,
        key,
        null,
        members,
        other ? flags.get(Flag.PEER_CLIENT_CERT_FILE).path() : cert,
        other ? flags.get(Flag.PEER_CLIENT_KEY_FILE).path() : key);
  }

  private void checkSelfSigned() throws UsageException {
    for (Flag check : AUTO_TLS_CONFLICTS) {
      if (!flags.isNoOp(check)) {
        throw flags.contradiction(Flag.PEER_AUTO_TLS, check, " cannot be used together");
      }
    }
  }

  private void noteSelfSigned() {
    flags.note(
        "self-signed certificates do not authenticate members: anyone who reaches "
            + Flag.LISTEN_PEER_URLS.dashed()
            + " is accepted as a member",
        flags.get(Flag.PEER_AUTO_TLS));
  }

  private PeerTlsConfig selfSigned(List<PeerUrl> advertised, Path directory) throws UsageException {
    Path certificates = directory.resolve("fixtures").resolve("peer");
    Path cert = certificates.resolve("cert.pem");
    Path key = certificates.resolve("key.pem");
    Stream<String> hosts = advertised.stream().map(PeerUrl::host);
    return config(
        cert,
        key,
        new TlsConfig.SelfSigned(
            flags.get(Flag.SELF_SIGNED_CERT_VALIDITY).count(), TlsOptions.hosts(hosts)),
        new TlsConfig.Clients(false, null, null, List.of()),
        cert,
        key);
  }

  private PeerTlsConfig config(
      Path cert,
      Path key,
      TlsConfig.@Nullable SelfSigned selfSigned,
      TlsConfig.Clients members,
      Path callCert,
      Path callKey)
      throws UsageException {
    List<String> protocols = TlsOptions.protocols(flags);
    List<String> suites = TlsOptions.suites(flags, protocols);
    return new PeerTlsConfig(
        new TlsConfig(cert, key, selfSigned, members, protocols, suites),
        callCert,
        callKey,
        flags.get(Flag.PEER_CERT_ALLOWED_CN).names(),
        callers());
  }

  /** Warns, as etcd does, about TLS flags that are set although there is no https URL. */
  private void warnIfTlsFlagsUnused(PeerUrl listen) throws UsageException {
    for (Flag flag : List.of(Flag.PEER_CERT_FILE, Flag.PEER_AUTO_TLS)) {
      if (!flags.isNoOp(flag)) {
        flags.note(
            "this flag has no effect for " + listen + ", only for members with https://",
            flags.get(flag));
      }
    }
  }
}
