package dev.rowan.pem;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A wrapper around Java's certificate parser that also accepts a {@link NamelessCertificate}.
 * Thread-safe.
 */
public final class LenientCertificates extends CertificateFactorySpi {
  private static final String TYPE = "X.509";

  private final CertificateFactory strict = strict();

  private LenientCertificates() {}

  /**
   * Installs this parser for the whole process, because the parser used in TLS handshakes cannot be
   * configured separately. Subsequent calls have no effect.
   */
  public static void install() {
    Security.insertProviderAt(new Parsers(), 1);
  }

  /** Returns Java's built-in certificate parser. */
  static CertificateFactory strict() {
    try {
      return CertificateFactory.getInstance(TYPE, Security.getProvider("SUN"));
    } catch (CertificateException e) {
      throw new IllegalStateException("Java's X.509 certificate parser is not available", e);
    }
  }

  /** Reads a single DER certificate, or several certificates in PKCS#7 format. */
  static List<X509Certificate> read(byte[] der) throws CertificateException {
    if (der.length == 0 || der[0] != Der.SEQUENCE) {
      // Reject the data here, because Java's parser would treat it as text and quote it in the
      // error message.
      throw new CertificateException("the data is not DER-encoded");
    }
    try {
      return strict().generateCertificates(new ByteArrayInputStream(der)).stream()
          .map(X509Certificate.class::cast)
          .toList();
    } catch (CertificateException e) {
      return List.of(nameless(der, e));
    }
  }

  private static X509Certificate nameless(byte[] der, CertificateException otherwise)
      throws CertificateException {
    X509Certificate certificate = NamelessCertificate.read(der);
    if (certificate == null) {
      throw otherwise;
    }
    return certificate;
  }

  @Override
  public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
    if (!(in instanceof ByteArrayInputStream bytes)) {
      return strict.generateCertificate(in);
    }
    bytes.mark(0);
    try {
      return strict.generateCertificate(bytes);
    } catch (CertificateException e) {
      bytes.reset();
      return nameless(bytes.readAllBytes(), e);
    }
  }

  @Override
  public Collection<? extends Certificate> engineGenerateCertificates(InputStream in)
      throws CertificateException {
    return strict.generateCertificates(in);
  }

  @Override
  public CertPath engineGenerateCertPath(List<? extends Certificate> certificates)
      throws CertificateException {
    return strict.generateCertPath(certificates);
  }

  @Override
  public CertPath engineGenerateCertPath(InputStream in) throws CertificateException {
    return strict.generateCertPath(in);
  }

  @Override
  public CertPath engineGenerateCertPath(InputStream in, String encoding)
      throws CertificateException {
    return strict.generateCertPath(in, encoding);
  }

  @Override
  public Iterator<String> engineGetCertPathEncodings() {
    return strict.getCertPathEncodings();
  }

  @Override
  public CRL engineGenerateCRL(InputStream in) throws CRLException {
    return strict.generateCRL(in);
  }

  @Override
  public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
    return strict.generateCRLs(in);
  }

  private static final class Parsers extends Provider {
    Parsers() {
      super("Rowan", "1", "reads certificates with empty names");
      String name = LenientCertificates.class.getName();
      putService(
          new Service(this, "CertificateFactory", TYPE, name, null, null) {
            @Override
            public Object newInstance(@Nullable Object parameter) {
              return new LenientCertificates();
            }
          });
    }
  }
}
