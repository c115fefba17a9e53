package dev.rowan.pem;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * The fields of a certificate, each DER-encoded. Immutable, provided that callers don't modify the
 * arrays.
 *
 * <pre>
 * SEQUENCE
 *   SEQUENCE   signed: [0] version, serial, algorithm, issuer, validity, subject, key, [3] extensions
 *   SEQUENCE   algorithm
 *   BITS       signature
 * </pre>
 */
public final class CertificateParts {
  private static final int VERSION = 0xa0;
  private static final int EXTENSIONS = 0xa3;

  /** The positions of the certificate's fields in {@link #fields}. */
  private static final int SERIAL = 0;

  private static final int ALGORITHM = 1;
  private static final int ISSUER = 2;
  private static final int VALIDITY = 3;
  private static final int SUBJECT = 4;
  private static final int KEY = 5;

  /** The OID of the organizational unit, 2.5.4.11. */
  private static final byte[] UNIT = HexFormat.of().parseHex("060355040b");

  private static final int UTF8 = 0x0c;

  private final List<byte[]> outer;

  /** The version field, which is empty in a version 1 certificate. */
  private final byte[] version;

  /** The signed fields after the version. */
  private final List<byte[]> fields;

  /**
   * Splits an encoded certificate into its fields.
   *
   * @throws IllegalArgumentException if the bytes are not a certificate
   */
  public CertificateParts(byte[] encoded) {
    outer = Der.children(encoded);
    fields = outer.size() == 3 ? Der.children(outer.getFirst()) : List.of();
    boolean versioned = !fields.isEmpty() && Der.tag(fields.getFirst()) == VERSION;
    version = versioned ? fields.removeFirst() : new byte[0];
    if (fields.size() <= KEY) {
      throw new IllegalArgumentException("the encoding is missing required certificate fields");
    }
  }

  /** Encodes a distinguished name that consists only of an organizational unit. */
  public static byte[] name(String unit) {
    byte[] text = Der.element(UTF8, unit.getBytes(StandardCharsets.UTF_8));
    return Der.element(Der.SEQUENCE, Der.element(Der.SET, Der.element(Der.SEQUENCE, UNIT, text)));
  }

  /** Returns the bytes that the issuer signed. */
  byte[] signed() {
    return outer.getFirst();
  }

  /** Returns the signature algorithm. */
  public byte[] algorithm() {
    return fields.get(ALGORITHM);
  }

  public byte[] issuer() {
    return fields.get(ISSUER);
  }

  public byte[] subject() {
    return fields.get(SUBJECT);
  }

  public List<byte[]> extensions() {
    byte[] last = fields.getLast();
    return Der.tag(last) == EXTENSIONS ? Der.children(Der.value(last)) : List.of();
  }

  /**
   * Builds and parses a copy of the certificate with the given fields replaced. The signature is
   * not valid for the copy.
   */
  public X509Certificate copy(
      byte[] issuer, byte[] subject, byte[] algorithm, List<byte[]> extensions)
      throws CertificateException {
    List<byte[]> signed = new ArrayList<>(List.of(version, fields.get(SERIAL), algorithm));
    signed.addAll(List.of(issuer, fields.get(VALIDITY), subject, fields.get(KEY)));
    if (!extensions.isEmpty()) {
      signed.add(Der.element(EXTENSIONS, Der.element(Der.SEQUENCE, extensions)));
    }
    byte[] copy =
        Der.element(Der.SEQUENCE, Der.element(Der.SEQUENCE, signed), algorithm, outer.getLast());
    CertificateFactory java = LenientCertificates.strict();
    return (X509Certificate) java.generateCertificate(new ByteArrayInputStream(copy));
  }
}
