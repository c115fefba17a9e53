package dev.rowan.it.tls;

import dev.rowan.pem.PemFiles;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.x509.Certificate;

/**
 * A signed certificate and its key pair.
 *
 * @param chain the chain certificates that are sent after this one
 */
record IssuedCertificate(Certificate certificate, KeyPair keys, List<IssuedCertificate> chain) {

  /** Returns the same certificate with the given certificates as its chain. */
  IssuedCertificate with(IssuedCertificate... sent) {
    return new IssuedCertificate(certificate, keys, List.of(sent));
  }

  /** Returns the certificate and its chain in PEM format. */
  String pem() {
    try {
      return pem("CERTIFICATE", certificate.getEncoded())
          + chain.stream().map(IssuedCertificate::pem).collect(Collectors.joining());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String keyPem() {
    return pem("PRIVATE KEY", keys.getPrivate().getEncoded());
  }

  static String pem(String label, byte[] der) {
    String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
  }

  /** Writes the certificates and the key to a single new file. */
  Path write(Path directory) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "pair", ".pem"), pem() + keyPem());
  }

  /** Returns a TLS context that presents these certificates and accepts any peer. */
  SSLContext context(Path directory) throws IOException, GeneralSecurityException {
    Path file = write(directory);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        PemFiles.keyManagers(file, file),
        InsecureTrustManagerFactory.INSTANCE.getTrustManagers(),
        null);
    return context;
  }
}
