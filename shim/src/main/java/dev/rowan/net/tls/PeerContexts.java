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
 * The TLS contexts for connections between members. Every new connection checks the files for
 * changes ({@link ReloadingValue}), which is affordable because members open few connections.
 * Thread-safe.
 */
public final class PeerContexts {
  private static final Logger LOG = LoggerFactory.getLogger(PeerContexts.class);

  private final PeerTlsConfig config;
  private final Set<String> memberHosts = ConcurrentHashMap.newKeySet();
  private final RecentHandshakeFailures reasons = new RecentHandshakeFailures();
  private final ReloadingValue<Pair> contexts;

  private record Pair(SslContext server, SslContext client) {}

  private PeerContexts(PeerTlsConfig config) throws StartException {
    this.config = config;
    List<Path> clientFiles = List.of(config.callCertFile(), config.callKeyFile());
    contexts = ReloadingValue.open(config.own(), clientFiles, this::read);
  }

  /**
   * Loads the TLS files, after generating a self-signed certificate if the configuration asks for
   * one.
   *
   * @throws StartException if a file cannot be used; the message names the file and the reason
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

  /**
   * Registers a member's host, so that a certificate for that host may be presented from any
   * address.
   */
  public void addMemberHost(String host) {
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

  /**
   * Checks a member's certificate against its host. For an outgoing connection, that is the host
   * that was dialled; for an incoming connection, it is the source address.
   */
  private void checkHost(CertificateNames names, Purpose purpose, @Nullable String host)
      throws CertificateException {
    if (purpose == Purpose.SERVER) {
      names.require(host == null ? "" : host);
      return;
    }
    boolean exempt =
        switch (config.callers()) {
          case ANY -> true;
          case ADDRESS_OR_MEMBER -> memberHosts.stream().anyMatch(names::match);
          case ADDRESS -> false;
        };
    if (!exempt && (host == null || !names.matchSourceAddress(InetAddress.ofLiteral(host)))) {
      throw new CertificateException(
          ("the member's certificate is for %s, but the member connects from %s; add the "
                  + "address to the certificate, or set --peer-skip-client-san-verification")
              .formatted(names, host));
    }
  }

  private Pair read() throws IOException, GeneralSecurityException {
    TlsConfig own = config.own();
    TrustManager members =
        own.selfSigned() == null
            ? new AllowedCertificates(
                "member", own.clients(), config.allowedCommonNames(), this::checkHost)
            : null;
    SslContext server = TlsFiles.server(own, own.clients().required() ? members : null).build();
    return new Pair(server, client(config, members));
  }

  /**
   * Builds the context for outgoing connections. If the members use self-signed certificates, which
   * can't prove an identity, the context accepts any certificate, as in etcd.
   */
  private static SslContext client(PeerTlsConfig config, @Nullable TrustManager members)
      throws IOException, GeneralSecurityException {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .keyManager(PemFiles.keyManagers(config.callCertFile(), config.callKeyFile())[0])
            // Java's host name check is disabled because AllowedCertificates checks the names.
            .endpointIdentificationAlgorithm("");
    if (members == null) {

      builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
    } else {
      builder.trustManager(members);
    }
    return TlsFiles.restricted(builder, config.own()).build();
  }
}
