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
 * A certificate with its key.
 *
 * @param others the certificates that its holder sends after it
 */
record Issued(Certificate certificate, KeyPair keys, List<Issued> others) {

  /** The same certificate, sent with these. */
  Issued with(Issued... sent) {
    return new Issued(certificate, keys, List.of(sent));
  }

  /** The certificate and the others. */
  String pem() {
    try {
      return pem("CERTIFICATE", certificate.getEncoded())
          + others.stream().map(Issued::pem).collect(Collectors.joining());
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

  /** Writes the certificates and the key into one new file. */
  Path write(Path folder) throws IOException {
    return Files.writeString(Files.createTempFile(folder, "pair", ".pem"), pem() + keyPem());
  }

  /** Presents the certificates, and accepts any peer. */
  SSLContext context(Path folder) throws IOException, GeneralSecurityException {
    Path file = write(folder);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        PemFiles.keyManagers(file, file),
        InsecureTrustManagerFactory.INSTANCE.getTrustManagers(),
        null);
    return context;
  }
}
