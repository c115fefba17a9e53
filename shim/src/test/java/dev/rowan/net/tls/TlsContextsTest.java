package dev.rowan.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.StartException;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.X509Bundle;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsContextsTest {
  private static final List<String> PROTOCOLS = List.of("TLSv1.2", "TLSv1.3");
  private static final TlsConfig.Clients NO_CLIENT_AUTH =
      new TlsConfig.Clients(false, null, null, List.of());

  private final Authority authority = new Authority();
  @TempDir Path directory;

  @Test
  void changedCertificateFilesAreReloaded() throws Exception {
    Authority.write(directory, "server", authority.server());
    try (TlsContexts contexts = TlsContexts.open(config(NO_CLIENT_AUTH))) {
      SslContext first = contexts.current(true);
      assertThat(contexts.current(true)).isSameAs(first);

      Authority.write(directory, "server", authority.server());

      assertThat(contexts.current(true)).isNotSameAs(first);
    }
  }

  @Test
  void previousContextStaysInUseWhenNewFilesAreInvalid() throws Exception {
    Authority.write(directory, "server", authority.server());
    try (TlsContexts contexts = TlsContexts.open(config(NO_CLIENT_AUTH))) {
      SslContext first = contexts.current(true);

      Files.writeString(directory.resolve("server.pem"), "nothing");
      assertThat(contexts.current(true)).isSameAs(first);
      Files.delete(directory.resolve("server.pem"));
      assertThat(contexts.current(true)).isSameAs(first);

      X509Bundle next = authority.server();
      Files.writeString(directory.resolve("server.pem"), next.getCertificatePathPEM());
      assertThat(contexts.current(true)).as("its key is still the old one").isSameAs(first);
      Files.writeString(directory.resolve("server.key"), next.getPrivateKeyPEM());
      assertThat(contexts.current(true)).isNotSameAs(first);
    }
  }

  @Test
  void unusableTlsFileFailsStartupAndIsNamedInError() throws Exception {
    assertThatThrownBy(() -> TlsContexts.open(config(NO_CLIENT_AUTH)))
        .isInstanceOf(StartException.class)
        .hasMessage("there is no file " + directory.resolve("server.pem"));
    Authority.write(directory, "server", authority.server());
    Files.writeString(directory.resolve("server.key"), authority.server().getPrivateKeyPEM());
    assertThatThrownBy(() -> TlsContexts.open(config(NO_CLIENT_AUTH)))
        .hasMessage(
            "the key in "
                + directory.resolve("server.key")
                + " does not match the certificate in "
                + directory.resolve("server.pem"));
    Authority.write(directory, "server", authority.server());
    Path empty = Files.createFile(directory.resolve("empty"));
    assertThatThrownBy(
            () -> TlsContexts.open(config(new TlsConfig.Clients(true, empty, null, List.of()))))
        .hasMessage(empty + " contains no certificate");
    assertThatThrownBy(
            () -> TlsContexts.open(config(new TlsConfig.Clients(true, null, empty, List.of()))))
        .hasMessageContaining(empty.toString());
  }

  @Test
  void selfSignedCertificateIsReusedAndOnlyOwnerCanReadItsKey() throws Exception {
    Path certFile = directory.resolve("made/client/cert.pem");
    Path keyFile = directory.resolve("made/client/key.pem");
    var config =
        new TlsConfig(
            certFile,
            keyFile,
            new TlsConfig.SelfSigned(2, List.of("etcd_1", "1a.2b.", "127.0.0.1", "::1")),
            NO_CLIENT_AUTH,
            PROTOCOLS,
            List.of());

    TlsContexts.open(config).close();

    byte[] made = Files.readAllBytes(certFile);
    X509Certificate certificate;
    try (InputStream in = Files.newInputStream(certFile)) {
      certificate =
          (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
    assertThat(CertificateNames.of(certificate))
        .isEqualTo(
            new CertificateNames(
                List.of("etcd_1", "1a.2b."),
                List.of(InetAddress.ofLiteral("127.0.0.1"), InetAddress.ofLiteral("::1"))));
    assertThat(
            Duration.between(
                certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant()))
        .isEqualTo(Duration.ofDays(730));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(keyFile)))
        .isEqualTo("rw-------");
    try (var files = Files.list(certFile.getParent())) {
      assertThat(files).containsExactlyInAnyOrder(certFile, keyFile);
    }

    TlsContexts.open(config).close();
    assertThat(Files.readAllBytes(certFile)).isEqualTo(made);
  }

  private TlsConfig config(TlsConfig.Clients clients) {
    return new TlsConfig(
        directory.resolve("server.pem"),
        directory.resolve("server.key"),
        null,
        clients,
        PROTOCOLS,
        List.of());
  }
}
