package dev.rowan.config;

import dev.rowan.quorum.PeerUrl;
import dev.rowan.tls.PeerTlsConfig;
import dev.rowan.tls.TlsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes a {@link PeerTlsConfig} of the flags about TLS between members. */
final class PeerTlsOptions {
  /** Flags that contradict --peer-auto-tls: a self-signed certificate identifies nobody. */
  private static final List<Flag> CHECKS =
      List.of(
          Flag.PEER_CLIENT_CERT_AUTH,
          Flag.PEER_TRUSTED_CA_FILE,
          Flag.PEER_CRL_FILE,
          Flag.PEER_CERT_ALLOWED_CN,
          Flag.PEER_CERT_ALLOWED_HOSTNAME,
          Flag.PEER_CLIENT_CERT_FILE);

  private final Flags flags;

  private PeerTlsOptions(Flags flags) {
    this.flags = flags;
  }

  /**
   * Reads the flags.
   *
   * @param listen TLS is used if this is an https URL
   * @param named this member's URLs for the others, which a self-signed certificate names
   * @param directory the data directory, where a self-signed certificate is kept
   * @return null for plain TCP
   */
  static @Nullable PeerTlsConfig read(
      Flags flags, PeerUrl listen, List<PeerUrl> named, Path directory) throws UsageException {
    return new PeerTlsOptions(flags).config(listen, named, directory);
  }

  private @Nullable PeerTlsConfig config(PeerUrl listen, List<PeerUrl> named, Path directory)
      throws UsageException {
    TlsOptions.checkPair(flags, Flag.PEER_CERT_FILE, Flag.PEER_KEY_FILE);
    TlsOptions.checkPair(flags, Flag.PEER_CLIENT_CERT_FILE, Flag.PEER_CLIENT_KEY_FILE);
    if (flags.has(Flag.PEER_CERT_ALLOWED_CN) && flags.has(Flag.PEER_CERT_ALLOWED_HOSTNAME)) {
      throw flags.contradiction(
          Flag.PEER_CERT_ALLOWED_CN, Flag.PEER_CERT_ALLOWED_HOSTNAME, " cannot be used together");
    }
    boolean given = flags.has(Flag.PEER_CERT_FILE);
    boolean made = flags.get(Flag.PEER_AUTO_TLS).bool() && !given;
    if (!listen.secure()) {
      notePlain(listen);
      return null;
    }
    if (!given && !made) {
      throw new UsageException(
          "TLS key/cert (--peer-cert-file, --peer-key-file) must be provided for "
              + listen
              + ", or --peer-auto-tls");
    }
    if (given && flags.get(Flag.PEER_AUTO_TLS).bool()) {
      flags.note(
          "this flag has no effect: a certificate file is set", flags.get(Flag.PEER_AUTO_TLS));
    }
    return made ? selfSigned(listen, named, directory) : ofFiles();
  }

  private PeerTlsConfig.Callers callers() throws UsageException {
    FlagValue skipped = flags.get(Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION);
    if (skipped.isEmpty()) {
      return PeerTlsConfig.Callers.ADDRESS_OR_MEMBER;
    }
    return skipped.bool() ? PeerTlsConfig.Callers.ANY : PeerTlsConfig.Callers.ADDRESS;
  }

  private PeerTlsConfig ofFiles() throws UsageException {
    boolean required =
        flags.get(Flag.PEER_CLIENT_CERT_AUTH).bool() || flags.has(Flag.PEER_TRUSTED_CA_FILE);
    if (!required) {
      flags.note(
          "without --peer-client-cert-auth or --peer-trusted-ca-file, anyone who reaches "
              + Flag.LISTEN_PEER_URLS.dashed()
              + " is accepted as a member",
          flags.get(Flag.PEER_CERT_FILE));
    }
    TlsConfig.Clients members =
        new TlsConfig.Clients(
            required,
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

  private PeerTlsConfig selfSigned(PeerUrl listen, List<PeerUrl> named, Path directory)
      throws UsageException {
    for (Flag check : CHECKS) {
      if (!flags.changesNothing(check)) {
        throw flags.contradiction(Flag.PEER_AUTO_TLS, check, " cannot be used together");
      }
    }
    flags.note(
        "self-signed certificates identify nobody: anyone who reaches "
            + Flag.LISTEN_PEER_URLS.dashed()
            + " is accepted as a member",
        flags.get(Flag.PEER_AUTO_TLS));
    Path certificates = directory.resolve("fixtures").resolve("peer");
    Path cert = certificates.resolve("cert.pem");
    Path key = certificates.resolve("key.pem");
    Stream<String> hosts = Stream.concat(Stream.of(listen), named.stream()).map(PeerUrl::host);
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
      TlsConfig.@Nullable SelfSigned made,
      TlsConfig.Clients members,
      Path callCert,
      Path callKey)
      throws UsageException {
    List<String> protocols = TlsOptions.protocols(flags);
    List<String> suites = TlsOptions.suites(flags, protocols);
    return new PeerTlsConfig(
        new TlsConfig(cert, key, made, members, protocols, suites),
        callCert,
        callKey,
        flags.get(Flag.PEER_CERT_ALLOWED_CN).names(),
        callers());
  }

  /** As in etcd, warns of TLS flags without an https URL. */
  private void notePlain(PeerUrl listen) throws UsageException {
    for (Flag flag : List.of(Flag.PEER_CERT_FILE, Flag.PEER_CLIENT_CERT_AUTH, Flag.PEER_AUTO_TLS)) {
      if (!flags.changesNothing(flag)) {
        flags.note(
            "this flag has no effect for " + listen + ": TLS needs https://", flags.get(flag));
      }
    }
  }
}
