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
 * Reads the common name of a certificate's subject as Go does, and so etcd: the last one that is a
 * string, in the order of the encoding. Java's own readers reorder, quote or hide some.
 *
 * <pre>
 * SEQUENCE                        the subject
 *   SET                           a part of it, of one or several attributes
 *     SEQUENCE  OID  string       an attribute: 2.5.4.3 is the common name
 * </pre>
 */
public final class SubjectNames {
  /** 2.5.4.3. */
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

  /** Decodes a string; returns the other one if the tag isn't a string's. */
  private static String string(int tag, ByteBuffer bytes, String other) {
    return switch (tag) {
      case 0x0c -> StandardCharsets.UTF_8.decode(bytes).toString();
      // Numeric, printable and IA5 strings are ASCII. Go reads a teletex string as Latin 1.
      case 0x12, 0x13, 0x14, 0x16 -> StandardCharsets.ISO_8859_1.decode(bytes).toString();
      case 0x1e -> StandardCharsets.UTF_16BE.decode(bytes).toString();
      default -> other;
    };
  }

  /** The common name of a session's certificate, empty if the certificate has none. */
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
