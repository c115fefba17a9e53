package dev.rowan.net.tls;

import dev.rowan.base.etcd.StartException;
import dev.rowan.net.tls.GoRules.Purpose;
import dev.rowan.pem.PemFiles;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS contexts of connections between members. Each new connection uses the current files
 * ({@link FromFiles}); members open few. Safe for any thread.
 */
public final class PeerContexts {
  private static final Logger LOG = LoggerFactory.getLogger(PeerContexts.class);

  private final PeerTlsConfig config;
  private final Set<String> memberHosts = ConcurrentHashMap.newKeySet();
  private final RecentReasons reasons = new RecentReasons();
  private final FromFiles<Pair> contexts;

  private record Pair(SslContext server, SslContext client) {}

  private PeerContexts(PeerTlsConfig config) throws StartException {
    this.config = config;
    List<Path> calling = List.of(config.callCertFile(), config.callKeyFile());
    contexts = FromFiles.open(config.own(), calling, this::read);
  }

  /**
   * Reads the files, after creating a self-signed certificate if the configuration wants one.
   *
   * @throws StartException naming the file that cannot be used, and why
   */
  public static PeerContexts open(PeerTlsConfig config) throws StartException {
    return new PeerContexts(config);
  }

  public SslContext server() {
    return contexts.current().server();
  }

  public SslContext client() {
    return contexts.current().client();
  }

  public boolean checksCallers() {
    return config.own().selfSigned() != null || config.own().clients().required();
  }

  /** Notes a member's host. A certificate for it may then come from any address. */
  public void expect(String host) {
    memberHosts.add(host);
  }

  public void failed(String host, Throwable cause) {
    String reason = String.valueOf(cause.getMessage());
    if (cause instanceof SSLHandshakeException && reasons.isNew(reason)) {
      LOG.atWarn()
          .addKeyValue("host", host)
          .addKeyValue("error", reason)
          .log("a TLS handshake with a member failed");
    }
  }

  /** A member must be the host that was dialled, or fit the address that it comes from. */
  private void checkPlace(CertificateNames names, Purpose purpose, @Nullable String host)
      throws CertificateException {
    if (purpose == Purpose.SERVER) {
      names.require(host == null ? "" : host);
      return;
    }
    boolean excused =
        switch (config.callers()) {
          case ANY -> true;
          case ADDRESS_OR_MEMBER -> memberHosts.stream().anyMatch(names::match);
          case ADDRESS -> false;
        };
    if (!excused && (host == null || !names.fit(InetAddress.ofLiteral(host)))) {
      throw new CertificateException(
          "the member's certificate is for %s, but it connects from %s; add the address to it, or set --peer-skip-client-san-verification"
              .formatted(names, host));
    }
  }

  private Pair read() throws IOException, GeneralSecurityException {
    TlsConfig own = config.own();
    TrustManager members =
        own.selfSigned() == null
            ? new AllowedCertificates(
                "member", own.clients(), config.allowedCommonNames(), this::checkPlace)
            : null;
    SslContext server = TlsFiles.server(own, own.clients().required() ? members : null).build();
    return new Pair(server, client(config, members));
  }

  /** Accepts every certificate if members use self-signed ones, which prove nothing, as in etcd. */
  private static SslContext client(PeerTlsConfig config, @Nullable TrustManager members)
      throws IOException, GeneralSecurityException {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .keyManager(PemFiles.keyManagers(config.callCertFile(), config.callKeyFile())[0])
            // AllowedCertificates compares the names.
            .endpointIdentificationAlgorithm("");
    if (members == null) {

      builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
    } else {
      builder.trustManager(members);
    }
    return TlsFiles.restricted(builder, config.own()).build();
  }
}
