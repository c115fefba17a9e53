package dev.rowan.pem;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.interfaces.EdECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.NamedParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A key algorithm, including its curve. Reads private and public keys of this algorithm from PEM
 * files, in all the unencrypted formats that openssl writes.
 */
public enum KeyAlgorithm {
  RSA("RSA", "300d06092a864886f70d0101010500"),
  P256("EC", "301306072a8648ce3d020106082a8648ce3d030107"),
  P384("EC", "301006072a8648ce3d020106052b81040022"),
  P521("EC", "301006072a8648ce3d020106052b81040023"),
  ED25519("Ed25519", "300506032b6570");

  private static final byte[] NO_UNUSED_BITS = {0};

  /** The tag of the public key within a SEC1 key. */
  private static final int PUBLIC_KEY = 0xa1;

  private final String jdkName;

  /** The AlgorithmIdentifier that precedes the key in PKCS#8 and X.509, as hex-encoded DER. */
  private final String identifier;

  KeyAlgorithm(String jdkName, String identifier) {
    this.jdkName = jdkName;
    this.identifier = identifier;
  }

  byte[] identifier() {
    return HexFormat.of().parseHex(identifier);
  }

  /** Reads the private key from PEM data. */
  public PrivateKey privateKey(byte[] pem) throws GeneralSecurityException {
    byte[] pkcs8 = block(pem, "PRIVATE KEY");
    if (pkcs8 == null) {
      byte[] key = block(pem, jdkName + " PRIVATE KEY");
      if (key == null) {
        throw new GeneralSecurityException("no private key of algorithm " + jdkName + " in it");
      }
      pkcs8 = PemKey.pkcs8(identifier(), key);
    }
    return KeyFactory.getInstance(jdkName).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
  }

  /**
   * Reads the public key from PEM data. If the data contains a certificate, the key is taken from
   * the certificate.
   */
  public PublicKey publicKey(byte[] pem) throws GeneralSecurityException {
    byte[] certificate = block(pem, "CERTIFICATE");
    if (certificate != null) {
      return CertificateFactory.getInstance("X.509")
          .generateCertificate(new ByteArrayInputStream(certificate))
          .getPublicKey();
    }
    byte[] x509 = block(pem, "PUBLIC KEY");
    if (x509 != null) {
      return KeyFactory.getInstance(jdkName).generatePublic(new X509EncodedKeySpec(x509));
    }
    byte[] key = block(pem, jdkName + " PUBLIC KEY");
    if (key == null) {
      throw new GeneralSecurityException("no public key of algorithm " + jdkName + " in it");
    }
    return wrapInX509(NO_UNUSED_BITS, key);
  }

  /**
   * Wraps a public key in the X.509 structure. The key's bit string is the concatenation of the
   * arguments.
   */
  private PublicKey wrapInX509(byte[]... bits) throws GeneralSecurityException {
    byte[] x509 = Der.element(Der.SEQUENCE, identifier(), Der.element(Der.BITS, bits));
    return KeyFactory.getInstance(jdkName).generatePublic(new X509EncodedKeySpec(x509));
  }

  /** Decodes the first block with the given label. Returns null if there is no such block. */
  private static byte @Nullable [] block(byte[] pem, String label) throws GeneralSecurityException {
    List<PemBlock> found = PemBlock.all(pem, label);
    try {
      return found.isEmpty() ? null : found.getFirst().der();
    } catch (IllegalArgumentException e) {
      throw new GeneralSecurityException("the base64 encoding is invalid", e);
    }
  }

  /**
   * Derives the public key from a private key.
   *
   * @throws GeneralSecurityException if it cannot be derived: for elliptic curves, the private key
   *     file must contain the public key
   */
  public PublicKey publicKeyOf(PrivateKey key) throws GeneralSecurityException {
    return switch (key) {
      case RSAPrivateCrtKey rsa ->
          KeyFactory.getInstance(jdkName)
              .generatePublic(new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent()));
      case EdECPrivateKey ed -> publicKeyFromSeed(ed.getBytes().orElseThrow());
      default -> embeddedPublicKey(key.getEncoded());
    };
  }

  /**
   * Regenerates the key pair and returns its public key. This works because an Ed25519 private key
   * is the random seed from which the pair was generated.
   */
  private PublicKey publicKeyFromSeed(byte[] seed) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(jdkName);
    generator.initialize(
        NamedParameterSpec.ED25519,
        new SecureRandom() {
          @Override
          public void nextBytes(byte[] bytes) {
            System.arraycopy(seed, 0, bytes, 0, bytes.length);
          }
        });
    return generator.generateKeyPair().getPublic();
  }

  /**
   * Reads the public key from a PKCS#8 private key. PKCS#8 wraps a SEC1 key, whose last field is
   * the public key.
   */
  private PublicKey embeddedPublicKey(byte[] pkcs8) throws GeneralSecurityException {
    try {
      ByteBuffer frame = Der.next(ByteBuffer.wrap(pkcs8), Der.SEQUENCE);
      var _ = Der.next(frame, Der.INTEGER);
      var _ = Der.next(frame, Der.SEQUENCE);
      ByteBuffer key = Der.next(Der.next(frame, Der.OCTETS), Der.SEQUENCE);
      var _ = Der.next(key, Der.INTEGER);
      var _ = Der.next(key, Der.OCTETS);
      if (Der.nextHasTag(key, PemKey.CURVE)) {
        var _ = Der.next(key, PemKey.CURVE);
      }
      return wrapInX509(Der.bytes(Der.next(Der.next(key, PUBLIC_KEY), Der.BITS)));
    } catch (IllegalArgumentException | InvalidKeySpecException e) {
      throw new GeneralSecurityException("the private key does not contain the public key", e);
    }
  }
}
