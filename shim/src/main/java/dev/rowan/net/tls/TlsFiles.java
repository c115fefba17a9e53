package dev.rowan.net.tls;

import dev.rowan.pem.PemFiles;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Creates TLS contexts from files. Every error message names the offending file. */
final class TlsFiles {
  /**
   * A session timeout that disables session tickets. Java issues no tickets if the timeout exceeds
   * their maximum lifetime of seven days. A ticket would let a client resume a session after its
   * certificate has expired. Go's servers do issue tickets, but check the certificate's expiry on
   * each resumption.
   */
  private static final int NO_TICKETS_SECONDS = 7 * 24 * 3600 + 1;

  private TlsFiles() {}

  /**
   * The two contexts of the client port, built from the same files. Either context can serve a
   * client that offers only one HTTP version.
   *
   * @param http2 prefers HTTP/2, as required by gRPC clients that offer both versions, such as
   *     .NET's
   * @param http1 prefers HTTP/1.1; used on addresses that don't serve gRPC, or don't serve it yet
   */
  record Contexts(SslContext http2, SslContext http1) {}

  /** Creates the contexts of the client port. */
  static Contexts contexts(TlsConfig config) throws IOException, GeneralSecurityException {
    TlsConfig.Clients clients = config.clients();
    TrustManager trusted =
        clients.required()
            ? new AllowedCertificates("client", clients, List.of(), (_, _, _) -> {})
            : null;
    SslContextBuilder builder = server(config, trusted);
    return new Contexts(
        builder
            .applicationProtocolConfig(
                preferring(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1))
            .build(),
        builder
            .applicationProtocolConfig(
                preferring(ApplicationProtocolNames.HTTP_1_1, ApplicationProtocolNames.HTTP_2))
            .build());
  }

  private static ApplicationProtocolConfig preferring(String... protocols) {
    return new ApplicationProtocolConfig(
        Protocol.ALPN,
        SelectorFailureBehavior.NO_ADVERTISE,
        SelectedListenerFailureBehavior.ACCEPT,
        protocols);
  }

  /**
   * Returns a builder for a context for incoming connections.
   *
   * @param trusted verifies the certificates that peers must present; null if peers need no
   *     certificate
   */
  static SslContextBuilder server(TlsConfig config, @Nullable TrustManager trusted)
      throws IOException, GeneralSecurityException {
    SslContextBuilder builder =
        SslContextBuilder.forServer(PemFiles.keyManagers(config.certFile(), config.keyFile())[0]);
    if (trusted != null) {
      builder
          .clientAuth(ClientAuth.REQUIRE)
          .trustManager(trusted)
          .sessionTimeout(NO_TICKETS_SECONDS);
    }
    return restricted(builder, config);
  }

  /** Restricts a context to the configured protocols and cipher suites. */
  static SslContextBuilder restricted(SslContextBuilder builder, TlsConfig config) {
    return builder
        .sslProvider(SslProvider.JDK)
        .protocols(config.protocols())
        .ciphers(
            config.cipherSuites().isEmpty() ? Http2SecurityUtil.CIPHERS : config.cipherSuites(),
            SupportedCipherSuiteFilter.INSTANCE);
  }
}
