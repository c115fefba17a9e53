package dev.rowan.net.tls;

import dev.rowan.pem.CertificateParts;
import dev.rowan.pem.Der;
import java.util.HexFormat;
import java.util.List;

/** A DER-encoded certificate extension, consisting of an OID, a critical flag and the content. */
final class Extension {
  /** The OIDs of extensions under 2.5.29, DER-encoded and written in hex. */
  static final String NAMES = "551d11";

  static final String NAME_CONSTRAINTS = "551d1e";
  static final String CRL_DISTRIBUTION_POINTS = "551d1f";
  static final String POLICIES = "551d20";
  static final String POLICY_MAPPINGS = "551d21";
  static final String POLICY_CONSTRAINTS = "551d24";
  static final String INHIBIT_ANY_POLICY = "551d36";

  private static final byte[] TRUE = {1, 1, -1};

  private final List<byte[]> fields;

  private Extension(byte[] encoded) {
    fields = Der.children(encoded);
  }

  static List<Extension> all(CertificateParts certificate) {
    return certificate.extensions().stream().map(Extension::new).toList();
  }

  /**
   * Encodes an extension and marks it critical, because Java silently skips non-critical extensions
   * that it cannot parse.
   */
  static byte[] encode(String id, byte[] content) {
    byte[] oid = Der.element(Der.OID, HexFormat.of().parseHex(id));
    return Der.element(Der.SEQUENCE, oid, TRUE, Der.element(Der.OCTETS, content));
  }

  String id() {
    return HexFormat.of().formatHex(Der.value(fields.getFirst()));
  }

  boolean critical() {
    return fields.size() == 3 && Der.value(fields.get(1))[0] != 0;
  }

  /** Returns the elements of the content, which must be a sequence. */
  List<byte[]> elements() {
    return Der.children(Der.value(fields.getLast()));
  }

  byte[] encoded() {
    return Der.element(Der.SEQUENCE, fields);
  }
}
