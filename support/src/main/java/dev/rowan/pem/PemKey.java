package dev.rowan.pem;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;

/**
 * Reads the private key from a PEM file. The key may be in PKCS#8, or in the older formats for RSA
 * (PKCS#1) and elliptic curves (SEC1). Java reads only PKCS#8, so a key in an older format is
 * wrapped in a PKCS#8 sequence: version 0, the algorithm and the key.
 */
public final class PemKey {
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA");

  /** Matches any block label. */
  private static final String ANY = "[A-Z0-9 ]+";

  private static final byte[] VERSION_0 = {Der.INTEGER, 1, 0};

  /** The OID ecPublicKey (1.2.840.10045.2.1), which is followed by the curve. */
  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

  /** The tag of the curve name within a SEC1 key. */
  static final int CURVE = 0xa0;

  private PemKey() {}

  /**
   * Reads the first private key in a file.
   *
   * @throws IOException if the file cannot be read
   * @throws GeneralSecurityException if the file contains no usable key; the message includes the
   *     file name
   */
  public static PrivateKey read(Path file) throws IOException, GeneralSecurityException {
    byte[] pkcs8 = pkcs8(PemBlock.all(PemFiles.read(file), ANY), file);
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      } catch (InvalidKeySpecException e) {
        // The key is damaged or doesn't use this algorithm, so try the next one. If none matches,
        // the key is rejected below.
      }
    }
    throw new InvalidKeyException(
        "the key in "
            + file
            + " is not one of "
            + String.join(", ", ALGORITHMS)
            + ", or is damaged");
  }

  private static byte[] pkcs8(List<PemBlock> blocks, Path file) throws InvalidKeyException {
    byte[] curve = {};
    for (PemBlock block : blocks) {
      if (block.label().startsWith("ENCRYPTED") || block.body().contains("ENCRYPTED")) {
        throw new InvalidKeyException(
            "the key in " + file + " has a password; store it unencrypted");
      }
      try {
        if (block.label().endsWith("PRIVATE KEY")) {
          return toPkcs8(block.der(), curve);
        }
        if (block.label().equals("EC PARAMETERS")) {
          curve = block.der();
        }
      } catch (IllegalArgumentException e) {
        throw new InvalidKeyException("the key in " + file + " is damaged", e);
      }
    }
    throw new InvalidKeyException(file + " contains no private key in PEM format");
  }

  /**
   * Converts a key to PKCS#8. As in Go, the format is detected from the content, regardless of the
   * label.
   */
  private static byte[] toPkcs8(byte[] key, byte[] curve) {
    ByteBuffer fields = Der.next(ByteBuffer.wrap(key), Der.SEQUENCE);
    var _ = Der.next(fields, Der.INTEGER);
    if (Der.nextHasTag(fields, Der.INTEGER)) {
      return pkcs8(KeyAlgorithm.RSA.identifier(), key);
    }
    return Der.nextHasTag(fields, Der.OCTETS)
        ? pkcs8(Der.element(Der.SEQUENCE, EC, curve(key, curve)), key)
        : key;
  }

  static byte[] pkcs8(byte[] algorithmIdentifier, byte[] key) {
    return Der.element(Der.SEQUENCE, VERSION_0, algorithmIdentifier, Der.element(Der.OCTETS, key));
  }

  /**
   * Returns the curve of a SEC1 key, or the given default if the key specifies none. The curve
   * follows the version and the private value.
   */
  private static byte[] curve(byte[] sec1, byte[] otherwise) {
    ByteBuffer key = Der.next(ByteBuffer.wrap(sec1), Der.SEQUENCE);
    var _ = Der.next(key, Der.INTEGER);
    var _ = Der.next(key, Der.OCTETS);
    return Der.nextHasTag(key, CURVE) ? Der.bytes(Der.next(key, CURVE)) : otherwise;
  }
}
