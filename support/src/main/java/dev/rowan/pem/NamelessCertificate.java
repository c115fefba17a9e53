package dev.rowan.pem;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.spec.InvalidParameterSpecException;
import java.security.spec.PSSParameterSpec;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * A certificate with an empty subject or issuer, which Go accepts but Java's parser rejects.
 * cert-manager generates one when asked for a self-signed certificate with only DNS names. As a
 * workaround, Java parses a copy with placeholder names. This class still returns the original
 * encoding, names and signature. Immutable.
 */
final class NamelessCertificate extends ForwardingCertificate {
  private static final String PSS = "RSASSA-PSS";

  private final byte[] encoded;
  private final byte[] signed;
  private final X500Principal issuer;
  private final X500Principal subject;

  private NamelessCertificate(byte[] encoded, CertificateParts parts, byte[] name)
      throws CertificateException {
    super(parts.copy(name, name, parts.algorithm(), parts.extensions()));
    this.encoded = encoded.clone();
    signed = parts.signed();
    issuer = new X500Principal(parts.issuer());
    subject = new X500Principal(parts.subject());
  }

  /**
   * Parses an encoded certificate. Returns null unless it is a certificate with an empty subject or
   * issuer.
   */
  static @Nullable NamelessCertificate read(byte[] encoded) throws CertificateException {
    try {
      var parts = new CertificateParts(encoded);
      boolean nameless =
          Der.value(parts.issuer()).length == 0 || Der.value(parts.subject()).length == 0;
      return nameless ? new NamelessCertificate(encoded, parts, CertificateParts.name("-")) : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  @Override
  public byte[] getEncoded() {
    return encoded.clone();
  }

  @Override
  public byte[] getTBSCertificate() {
    return signed.clone();
  }

  @Override
  public X500Principal getIssuerX500Principal() {
    return issuer;
  }

  @Override
  public X500Principal getSubjectX500Principal() {
    return subject;
  }

  @Override
  public void verify(PublicKey key)
      throws NoSuchAlgorithmException, InvalidKeyException, SignatureException {
    Signature signature = Signature.getInstance(getSigAlgName());
    if (getSigAlgName().equals(PSS)) {
      try {
        AlgorithmParameters parameters = AlgorithmParameters.getInstance(PSS);
        parameters.init(getSigAlgParams());
        signature.setParameter(parameters.getParameterSpec(PSSParameterSpec.class));
      } catch (IOException | InvalidParameterSpecException | InvalidAlgorithmParameterException e) {
        throw new SignatureException("the signature parameters are invalid", e);
      }
    }
    signature.initVerify(key);
    signature.update(signed);
    if (!signature.verify(getSignature())) {
      throw new SignatureException("the signature does not match");
    }
  }
}
