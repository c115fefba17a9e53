package dev.rowan.pem;

import java.math.BigInteger;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.Principal;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/**
 * A certificate that delegates to another certificate for its fields. Subclasses define how the
 * signature is verified.
 */
public abstract class ForwardingCertificate extends X509Certificate {
  private final X509Certificate fields;

  protected ForwardingCertificate(X509Certificate fields) {
    this.fields = fields;
  }

  @Override
  public final void verify(PublicKey key, String provider)
      throws CertificateException,
          NoSuchAlgorithmException,
          InvalidKeyException,
          NoSuchProviderException,
          SignatureException {
    verify(key);
  }

  @Override
  @SuppressWarnings("deprecation") // The superclass requires this method.
  public final Principal getIssuerDN() {
    return getIssuerX500Principal();
  }

  @Override
  @SuppressWarnings("deprecation") // The superclass requires this method.
  public final Principal getSubjectDN() {
    return getSubjectX500Principal();
  }

  @Override
  public void checkValidity() throws CertificateExpiredException, CertificateNotYetValidException {
    fields.checkValidity();
  }

  @Override
  public void checkValidity(Date date)
      throws CertificateExpiredException, CertificateNotYetValidException {
    fields.checkValidity(date);
  }

  @Override
  public int getVersion() {
    return fields.getVersion();
  }

  @Override
  public BigInteger getSerialNumber() {
    return fields.getSerialNumber();
  }

  @Override
  public X500Principal getIssuerX500Principal() {
    return fields.getIssuerX500Principal();
  }

  @Override
  public X500Principal getSubjectX500Principal() {
    return fields.getSubjectX500Principal();
  }

  @Override
  public Date getNotBefore() {
    return fields.getNotBefore();
  }

  @Override
  public Date getNotAfter() {
    return fields.getNotAfter();
  }

  @Override
  public byte[] getEncoded() throws CertificateEncodingException {
    return fields.getEncoded();
  }

  @Override
  public byte[] getTBSCertificate() throws CertificateEncodingException {
    return fields.getTBSCertificate();
  }

  @Override
  public byte[] getSignature() {
    return fields.getSignature();
  }

  @Override
  public String getSigAlgName() {
    return fields.getSigAlgName();
  }

  @Override
  public String getSigAlgOID() {
    return fields.getSigAlgOID();
  }

  @Override
  public byte[] getSigAlgParams() {
    return fields.getSigAlgParams();
  }

  @Override
  public boolean[] getIssuerUniqueID() {
    return fields.getIssuerUniqueID();
  }

  @Override
  public boolean[] getSubjectUniqueID() {
    return fields.getSubjectUniqueID();
  }

  @Override
  public boolean[] getKeyUsage() {
    return fields.getKeyUsage();
  }

  @Override
  public int getBasicConstraints() {
    return fields.getBasicConstraints();
  }

  @Override
  public PublicKey getPublicKey() {
    return fields.getPublicKey();
  }

  @Override
  public boolean hasUnsupportedCriticalExtension() {
    return fields.hasUnsupportedCriticalExtension();
  }

  @Override
  public Set<String> getCriticalExtensionOIDs() {
    return fields.getCriticalExtensionOIDs();
  }

  @Override
  public Set<String> getNonCriticalExtensionOIDs() {
    return fields.getNonCriticalExtensionOIDs();
  }

  @Override
  public byte[] getExtensionValue(String oid) {
    return fields.getExtensionValue(oid);
  }

  @Override
  public List<String> getExtendedKeyUsage() throws CertificateParsingException {
    return fields.getExtendedKeyUsage();
  }

  @Override
  public Collection<List<?>> getSubjectAlternativeNames() throws CertificateParsingException {
    return fields.getSubjectAlternativeNames();
  }

  @Override
  public String toString() {
    return fields.toString();
  }
}
