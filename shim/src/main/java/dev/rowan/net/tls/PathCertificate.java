package dev.rowan.net.tls;

import dev.rowan.pem.CertificateParts;
import dev.rowan.pem.Der;
import dev.rowan.pem.ForwardingCertificate;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * A certificate in a chain, modified so that Java's PKIX validator reaches the same verdict as Go.
 * Immutable.
 *
 * <ul>
 *   <li>The trusted certificate is included in the path, because PKIX doesn't check a trust anchor
 *       at all. Its own signature and its policies are ignored.
 *   <li>Subjects are replaced by positions in the chain, because PKIX rejects empty names and
 *       applies name constraints to the common name, while Go does neither.
 *   <li>Names and name constraints are translated by {@link NameConstraints}.
 * </ul>
 *
 * <p>The key, validity period, usages and basic constraints are unchanged, and the signature is
 * verified on the original certificate.
 */
final class PathCertificate extends ForwardingCertificate {
  /**
   * The DER encoding of ecdsa-with-SHA256. It replaces the trusted certificate's signature
   * algorithm, because that certificate's signature must be ignored.
   */
  private static final byte[] STRONG = HexFormat.of().parseHex("300a06082a8648ce3d040302");

  /** A policy list that contains only anyPolicy. */
  private static final byte[] ANY_POLICY = HexFormat.of().parseHex("300830060604551d2000");

  private static final String NAME_CONSTRAINTS = "2.5.29.30";

  private final X509Certificate original;
  private final boolean trusted;

  private PathCertificate(X509Certificate copy, X509Certificate original, boolean trusted) {
    super(copy);
    this.original = original;
    this.trusted = trusted;
  }

  /**
   * Prepares one certificate of a chain for validation.
   *
   * @param chain the chain, from the peer's certificate to a trusted certificate
   */
  static PathCertificate of(List<X509Certificate> chain, int position) throws CertificateException {
    X509Certificate original = chain.get(position);
    boolean trusted = position == chain.size() - 1;
    boolean constrained =
        chain.stream()
            .skip(position + 1L)
            .anyMatch(issuer -> issuer.getExtensionValue(NAME_CONSTRAINTS) != null);
    var parts = new CertificateParts(original.getEncoded());
    List<byte[]> extensions = extensions(parts, trusted, constrained);
    if (trusted && original.getVersion() == 3) {
      extensions.add(Extension.encode(Extension.POLICIES, ANY_POLICY));
    }
    X509Certificate copy =
        parts.copy(
            CertificateParts.name(String.valueOf(trusted ? position : position + 1)),
            CertificateParts.name(String.valueOf(position)),
            trusted ? STRONG : parts.algorithm(),
            extensions);
    return new PathCertificate(copy, original, trusted);
  }

  private static List<byte[]> extensions(
      CertificateParts parts, boolean trusted, boolean constrained) throws CertificateException {
    List<byte[]> kept = new ArrayList<>();
    for (Extension extension : Extension.all(parts)) {
      switch (extension.id()) {
        case Extension.NAMES ->
            keep(kept, extension, NameConstraints.names(extension, constrained));
        case Extension.NAME_CONSTRAINTS ->
            keep(kept, extension, NameConstraints.subtrees(extension));
        // Go ignores this extension, even if it is marked critical.
        case Extension.CRL_DISTRIBUTION_POINTS -> {}
        case Extension.POLICIES,
            Extension.POLICY_MAPPINGS,
            Extension.POLICY_CONSTRAINTS,
            Extension.INHIBIT_ANY_POLICY -> {
          if (!trusted) {
            kept.add(extension.encoded());
          }
        }
        default -> kept.add(extension.encoded());
      }
    }
    return kept;
  }

  private static void keep(List<byte[]> kept, Extension extension, List<byte[]> elements) {
    if (!elements.isEmpty()) {
      kept.add(Extension.encode(extension.id(), Der.element(Der.SEQUENCE, elements)));
    }
  }

  @Override
  public void verify(PublicKey key)
      throws CertificateException,
          NoSuchAlgorithmException,
          InvalidKeyException,
          NoSuchProviderException,
          SignatureException {
    if (!trusted) {
      original.verify(key);
    }
  }
}
