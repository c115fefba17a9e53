package dev.rowan.pem;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads certificates and revocation lists from files. Every error message includes the file name.
 *
 * <p>A file may contain a mix of keys, certificates and text. Each method reads the blocks that it
 * needs and ignores the rest.
 */
public final class PemFiles {
  private static final Logger LOG = LoggerFactory.getLogger(PemFiles.class);

  /**
   * Test data for checking that a private key matches a certificate. It is signed with the key and
   * verified with the certificate.
   */
  private static final byte[] CHALLENGE = new byte[32];

  /** The labels of blocks that contain certificates. */
  private static final String CERTIFICATES = "[A-Z0-9. ]*CERTIFICATE|PKCS7";

  /** The labels of blocks that contain revocation lists. */
  private static final String REVOCATION_LISTS = "[A-Z0-9. ]*CRL|PKCS7";

  private PemFiles() {}

  /** Reads a whole file. */
  public static byte[] read(Path file) throws IOException {
    try {
      return Files.readAllBytes(file);
    } catch (NoSuchFileException e) {
      throw new IOException("there is no file " + file, e);
    } catch (AccessDeniedException e) {
      throw new IOException("cannot read " + file + ": permission denied", e);
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + e.getMessage(), e);
    }
  }

  /**
   * Reads the certificates in a file, in order. The file must contain at least one. As in Go, a
   * block that is truncated or isn't valid base64 is skipped; a warning is logged in that case.
   */
  public static List<X509Certificate> certificates(Path file)
      throws IOException, GeneralSecurityException {
    byte[] content = read(file);
    if (content.length == 0) {
      throw new CertificateException(file + " contains no certificate");
    }
    List<byte[]> blocks = decoded(content, CERTIFICATES);
    List<X509Certificate> found = new ArrayList<>();
    for (byte[] block : blocks) {
      try {
        found.addAll(LenientCertificates.read(block));
      } catch (CertificateException e) {
        throw new CertificateException(
            "cannot read certificate %s of %s: %s"
                .formatted(found.size() + 1, file, e.getMessage()),
            e);
      }
    }
    if (found.isEmpty()) {
      throw new CertificateException(file + " is not a PEM certificate file, or is damaged");
    }
    if (blocks.size() < PemBlock.countBeginLines(content, CERTIFICATES)) {
      LOG.atWarn().addKeyValue("file", file).log("skipped a damaged or truncated certificate");
    }
    return List.copyOf(found);
  }

  /**
   * Decodes the intact blocks that have one of the given labels. A DER file is treated as a single
   * block.
   */
  private static List<byte[]> decoded(byte[] content, String labels) {
    // DER starts with 0x30 (ASCII "0") and a length byte whose high bit is set. Text never starts
    // with these two bytes.
    if (content.length > 1 && content[0] == Der.SEQUENCE && content[1] < 0) {
      return List.of(content);
    }
    List<byte[]> blocks = new ArrayList<>();
    for (PemBlock block : PemBlock.all(content, labels)) {
      try {
        blocks.add(block.der());
      } catch (IllegalArgumentException e) {
        // Skip the damaged block. The caller detects this by counting the blocks.
      }
    }
    return blocks;
  }

  /**
   * Reads the certificate revocation lists in a file. The file must contain at least one, and all
   * of them must be intact.
   */
  public static List<X509CRL> revocationLists(Path file)
      throws IOException, GeneralSecurityException {
    byte[] content = read(file);
    long beginLines = PemBlock.countBeginLines(content, REVOCATION_LISTS);
    List<byte[]> blocks = decoded(content, REVOCATION_LISTS);
    List<CRL> found = new ArrayList<>();
    try {
      if (blocks.size() < beginLines) {
        throw new CRLException("a block is damaged or truncated");
      }
      for (byte[] block : beginLines == 0 ? List.of(content) : blocks) {
        found.addAll(
            CertificateFactory.getInstance("X.509").generateCRLs(new ByteArrayInputStream(block)));
      }
    } catch (GeneralSecurityException e) {
      // Java's error message is dropped because it may quote the file, and the file may contain a
      // private key.
      throw new CertificateException(file + " is not a certificate revocation list, or is damaged");
    }
    if (found.isEmpty()) {
      throw new CertificateException(file + " contains no certificate revocation list");
    }
    return found.stream().map(X509CRL.class::cast).toList();
  }

  /**
   * Returns a trust manager that trusts the certificates issued by the given CAs.
   *
   * @param file the CA certificates, or null to use Java's default root certificates
   */
  public static X509ExtendedTrustManager trustManager(@Nullable Path file)
      throws IOException, GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(file == null ? null : roots(file));
    return Stream.of(factory.getTrustManagers())
        .filter(X509ExtendedTrustManager.class::isInstance)
        .map(X509ExtendedTrustManager.class::cast)
        .findFirst()
        .orElseThrow();
  }

  private static KeyStore roots(Path file) throws IOException, GeneralSecurityException {
    KeyStore store = empty();
    int number = 0;
    for (X509Certificate root : certificates(file)) {
      store.setCertificateEntry("root" + number++, root);
    }
    return store;
  }

  /**
   * A certificate and its private key.
   *
   * @param chain the certificate, followed by the certificates of its issuers
   */
  public record KeyPair(PrivateKey key, List<X509Certificate> chain) {
    public KeyPair {
      chain = List.copyOf(chain);
    }
  }

  /**
   * Reads a certificate and its private key.
   *
   * @param keyFile a key in a format that {@link PemKey} supports; may be the same file as the
   *     certificate
   * @throws GeneralSecurityException if the certificate or the key is unusable, or if they don't
   *     match
   */
  public static KeyPair keyPair(Path certFile, Path keyFile)
      throws IOException, GeneralSecurityException {
    List<X509Certificate> chain = certificates(certFile);
    PrivateKey key = PemKey.read(keyFile);
    if (!match(key, chain.getFirst().getPublicKey())) {
      throw new CertificateException(
          "the key in " + keyFile + " does not match the certificate in " + certFile);
    }
    return new KeyPair(key, chain);
  }

  private static boolean match(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        };
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(CHALLENGE);
      byte[] signed = signature.sign();
      signature.initVerify(publicKey);
      signature.update(CHALLENGE);
      return signature.verify(signed);
    } catch (InvalidKeyException | SignatureException e) {
      return false;
    }
  }

  /**
   * Returns key managers that present a certificate to peers that request one. The files are the
   * same as for {@link #keyPair}.
   */
  public static KeyManager[] keyManagers(Path certFile, Path keyFile)
      throws IOException, GeneralSecurityException {
    return new KeyManager[] {new OwnCertificate(keyPair(certFile, keyFile))};
  }

  private static KeyStore empty() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }
}
