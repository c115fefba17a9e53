package dev.rowan.net.tls;

import dev.rowan.pem.Der;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Extracts the common name from a certificate's subject in the same way as Go, and therefore etcd:
 * the last common name attribute with a string value wins, in encoding order. Java's own parsers
 * reorder, quote or hide some attributes.
 *
 * <pre>
 * SEQUENCE                        the subject
 *   SET                           one component, with one or more attributes
 *     SEQUENCE  OID  string       an attribute: 2.5.4.3 is the common name
 * </pre>
 */
public final class SubjectNames {
  /** The DER encoding of the OID 2.5.4.3. */
  private static final byte[] COMMON_NAME = {0x55, 0x04, 0x03};

  private SubjectNames() {}

  /** Returns the common name, or an empty string if there is none. */
  public static String commonName(X500Principal subject) {
    String name = "";
    ByteBuffer parts = Der.next(ByteBuffer.wrap(subject.getEncoded()), Der.SEQUENCE);
    while (parts.hasRemaining()) {
      ByteBuffer attributes = Der.next(parts, Der.SET);
      while (attributes.hasRemaining()) {
        ByteBuffer attribute = Der.next(attributes, Der.SEQUENCE);
        boolean named = Der.next(attribute, Der.OID).equals(ByteBuffer.wrap(COMMON_NAME));
        int tag = attribute.get(attribute.position());
        ByteBuffer string = Der.next(attribute, tag);
        name = named ? string(tag, string, name) : name;
      }
    }
    return name;
  }

  /** Decodes a string value, or returns {@code other} if the tag isn't a string type. */
  private static String string(int tag, ByteBuffer bytes, String other) {
    return switch (tag) {
      case 0x0c -> StandardCharsets.UTF_8.decode(bytes).toString();
      // Numeric, printable and IA5 strings are ASCII. Go reads a teletex string as Latin 1.
      case 0x12, 0x13, 0x14, 0x16 -> StandardCharsets.ISO_8859_1.decode(bytes).toString();
      case 0x1e -> StandardCharsets.UTF_16BE.decode(bytes).toString();
      default -> other;
    };
  }

  /**
   * Returns the common name of the peer's certificate: an empty string if it has none, or null if
   * the peer presented no certificate.
   */
  public static @Nullable String commonName(SSLSession session) {
    try {
      return session.getPeerCertificates()[0] instanceof X509Certificate leaf
          ? commonName(leaf.getSubjectX500Principal())
          : null;
    } catch (SSLPeerUnverifiedException e) {
      return null;
    }
  }
}
