package dev.rowan.net.tls;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The checks that Go applies to each certificate in a chain, in addition to those of PKIX. */
final class GoRules {
  /**
   * The side of the connection that uses a certificate. Each side corresponds to an extended key
   * usage.
   */
  enum Purpose {
    SERVER("serverAuth", "1.3.6.1.5.5.7.3.1"),
    CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2");

    private final String usage;
    private final String id;

    Purpose(String usage, String id) {
      this.usage = usage;
      this.id = id;
    }
  }

  private static final String ANY_PURPOSE = "2.5.29.37.0";
  private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
  private static final String PSS = "RSASSA-PSS";

  private static final Set<String> SIGNATURES =
      Set.of(
          "SHA256withRSA",
          "SHA384withRSA",
          "SHA512withRSA",
          "SHA256withECDSA",
          "SHA384withECDSA",
          "SHA512withECDSA",
          "Ed25519");

  /** Maps each RSA-PSS digest to the only salt length that Go accepts for it. */
  private static final Map<String, Integer> SALT_BYTES =
      Map.of("SHA-256", 32, "SHA-384", 48, "SHA-512", 64);

  /**
   * The maximum RSA key size, which is the same as in Go. Larger keys make signature verification
   * too slow.
   */
  private static final int RSA_BITS_MAX = 8192;

  private GoRules() {}

  /**
   * Checks one certificate.
   *
   * @param trusted whether this is the trusted certificate at the end of the chain, whose own
   *     signature is ignored
   */
  static void check(X509Certificate certificate, Purpose purpose, boolean trusted)
      throws GeneralSecurityException {
    if (certificate.getExtensionValue(EXTENDED_KEY_USAGE) != null) {
      List<String> usages = certificate.getExtendedKeyUsage();
      if (usages == null || !(usages.contains(purpose.id) || usages.contains(ANY_PURPOSE))) {
        throw new CertificateException("its extended key usage does not include " + purpose.usage);
      }
    }
    if (!trusted && !isStrong(certificate)) {
      throw new CertificateException(
          "its signature " + certificate.getSigAlgName() + " is weak or unsupported");
    }
    if (!isSupported(certificate.getPublicKey())) {
      throw new CertificateException("its key is not ECDSA, Ed25519, or RSA of up to 8192 bits");
    }
    if (certificate.getSerialNumber().signum() < 0) {
      throw new CertificateException("its serial number is negative");
    }
  }

  private static boolean isStrong(X509Certificate certificate) throws GeneralSecurityException {
    if (!certificate.getSigAlgName().equals(PSS)) {
      return SIGNATURES.contains(certificate.getSigAlgName());
    }
    AlgorithmParameters parameters = AlgorithmParameters.getInstance(PSS);
    try {
      parameters.init(certificate.getSigAlgParams());
    } catch (IOException e) {
      return false;
    }
    PSSParameterSpec pss = parameters.getParameterSpec(PSSParameterSpec.class);
    return pss.getSaltLength() == SALT_BYTES.getOrDefault(pss.getDigestAlgorithm(), -1)
        && pss.getMGFParameters() instanceof MGF1ParameterSpec mask
        && mask.getDigestAlgorithm().equals(pss.getDigestAlgorithm());
  }

  private static boolean isSupported(PublicKey key) {
    return switch (key) {
      case RSAPublicKey rsa ->
          rsa.getAlgorithm().equals("RSA") && rsa.getModulus().bitLength() <= RSA_BITS_MAX;
      case EdECPublicKey ed -> ed.getParams().getName().equals("Ed25519");
      default -> key instanceof ECPublicKey;
    };
  }
}
