package dev.rowan.pem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PemFilesTest {
  @TempDir Path directory;
  private X509Bundle root;

  @BeforeEach
  void authority() throws Exception {
    root = authority("root");
  }

  private static X509Bundle authority(String name) throws Exception {
    return new CertificateBuilder()
        .ecp256()
        .subject("CN=" + name)
        .setIsCertificateAuthority(true)
        .setKeyUsage(
            true, CertificateBuilder.KeyUsage.keyCertSign, CertificateBuilder.KeyUsage.cRLSign)
        .buildSelfSigned();
  }

  private X509Bundle issued() throws Exception {
    return new CertificateBuilder()
        .ecp256()
        .subject("CN=server")
        .addExtendedKeyUsageServerAuth()
        .buildIssuedBy(root);
  }

  private Path file(String name, String text) throws Exception {
    return Files.writeString(directory.resolve(name), text);
  }

  @Test
  void onlyCertificatesIssuedByConfiguredCasAreTrusted() throws Exception {
    Path both = file("ca.pem", authority("other").getCertificatePEM() + root.getCertificatePEM());
    Path strangers = file("strangers.pem", authority("stranger").getCertificatePEM());
    var chain = issued().getCertificatePath();

    PemFiles.trustManager(both).checkServerTrusted(chain, "ECDHE_ECDSA");
    X509ExtendedTrustManager distrusting = PemFiles.trustManager(strangers);
    assertThatThrownBy(() -> distrusting.checkServerTrusted(chain, "ECDHE_ECDSA"))
        .isInstanceOf(CertificateException.class);
  }

  @Test
  void keyPairContainsCertificateChainAndPrivateKey() throws Exception {
    X509Bundle server = issued();
    Path certificate = file("c.pem", server.getCertificatePEM() + root.getCertificatePEM());
    Path key = file("k.pem", server.getPrivateKeyPEM());

    PemFiles.KeyPair pair = PemFiles.keyPair(certificate, key);

    assertThat(pair.chain()).containsExactly(server.getCertificate(), root.getCertificate());
    assertThat(pair.key()).isEqualTo(server.getKeyPair().getPrivate());
    assertThat(PemFiles.keyManagers(certificate, key)).isNotEmpty();
  }

  /**
   * Files that combine a key and certificates come from certificate authorities and from {@code
   * openssl pkcs12 -nodes}.
   */
  @Test
  void keyAndCertificatesAreReadFromCombinedFile() throws Exception {
    X509Bundle server = issued();
    Path both =
        file(
            "both.pem",
            "\ufeffBag Attributes\n    friendlyName: server\nKey Attributes: <No Attributes>\n"
                + server.getPrivateKeyPEM()
                + "subject=CN=server\n"
                + server.getCertificatePEM()
                + "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n"
                + root.getCertificatePEM());

    PemFiles.KeyPair pair = PemFiles.keyPair(both, both);

    assertThat(pair.chain()).containsExactly(server.getCertificate(), root.getCertificate());
    assertThat(pair.key()).isEqualTo(server.getKeyPair().getPrivate());
    PemFiles.trustManager(both).checkServerTrusted(server.getCertificatePath(), "ECDHE_ECDSA");
  }

  @Test
  void derEncodedCertificateIsRead() throws Exception {
    Path der = Files.write(directory.resolve("c.der"), root.getCertificate().getEncoded());

    assertThat(PemFiles.certificates(der)).containsExactly(root.getCertificate());
  }

  @Test
  void commentedOutAndDamagedCertificatesAreSkipped() throws Exception {
    String other = authority("other").getCertificatePEM();
    String commented = other.replaceAll("(?m)^", "#");
    String damaged = other.replaceFirst("\nM", "\n!");
    Path file =
        file("ca.pem", commented + damaged + root.getCertificatePEM() + other.substring(0, 99));

    assertThat(PemFiles.certificates(file)).containsExactly(root.getCertificate());
  }

  @Test
  void errorIdentifiesUnparsableCertificate() throws Exception {
    String block = "-----BEGIN CERTIFICATE-----\nMAMCAQA=\n-----END CERTIFICATE-----\n";
    Path file = file("ca.pem", root.getCertificatePEM() + block);

    assertThatThrownBy(() -> PemFiles.certificates(file))
        .hasMessageStartingWith("cannot read certificate 2 of " + file + ": ");
  }

  @Test
  void readingCertificatesFromKeyFileFails() throws Exception {
    Path key = file("k.pem", root.getPrivateKeyPEM());

    assertThatThrownBy(() -> PemFiles.certificates(key))
        .hasMessage(key + " is not a PEM certificate file, or is damaged");
  }

  @Test
  void errorForUnusableFileIncludesFileName() throws Exception {
    X509Bundle server = issued();
    Path certificate = file("c.pem", server.getCertificatePEM());
    Path others = file("k.pem", root.getPrivateKeyPEM());
    Path text = file("text.pem", "text");
    Path empty = file("empty.pem", "");
    Path missing = directory.resolve("missing.pem");

    assertThatThrownBy(() -> PemFiles.keyPair(certificate, others))
        .hasMessage("the key in " + others + " does not match the certificate in " + certificate);
    assertThatThrownBy(() -> PemFiles.certificates(text))
        .hasMessage(text + " is not a PEM certificate file, or is damaged");
    assertThatThrownBy(() -> PemFiles.certificates(empty))
        .hasMessage(empty + " contains no certificate");
    assertThatThrownBy(() -> PemFiles.trustManager(missing))
        .hasMessage("there is no file " + missing);
    assertThatThrownBy(() -> PemFiles.read(directory))
        .hasMessageStartingWith("cannot read " + directory);
  }
}
