package dev.rowan.net.tls;

import static dev.rowan.net.tls.CertificateNames.DNS;
import static dev.rowan.net.tls.CertificateNames.EMAIL;
import static dev.rowan.net.tls.CertificateNames.IP;
import static dev.rowan.net.tls.CertificateNames.URI;

import dev.rowan.pem.Der;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Translates names and name constraints so that PKIX interprets them the way Go does. */
final class NameConstraints {
  private static final Set<Integer> KNOWN = Set.of(EMAIL, DNS, URI, IP);

  /** The DER tag of the list of excluded names, which follows the list of permitted names. */
  private static final int EXCLUDED = 0xa1;

  /** Matches the start of a URI whose host is a name rather than an IP address. */
  private static final Pattern NAMED_URI = Pattern.compile("[^:/]+://[^/?#\\[]*[A-Za-z]");

  private NameConstraints() {}

  /**
   * Returns the alternative names that PKIX must check against the name constraints.
   *
   * @param constrained whether an issuer in the chain has name constraints
   */
  static List<byte[]> names(Extension extension, boolean constrained) throws CertificateException {
    List<byte[]> names =
        extension.elements().stream().filter(name -> KNOWN.contains(Der.tag(name))).toList();
    if (names.isEmpty() && extension.critical()) {
      throw new CertificateException("its critical alternative names are of an unsupported kind");
    }
    if (!constrained) {
      return List.of();
    }
    for (byte[] name : names) {
      String text = CertificateNames.text(name);
      if ((Der.tag(name) == DNS && (text.endsWith(".") || text.contains("..")))
          || (Der.tag(name) == URI && !NAMED_URI.matcher(text).lookingAt())) {
        throw new CertificateException("name constraints cannot be applied to " + text);
      }
    }
    return names;
  }

  /**
   * Returns the lists of permitted and excluded names. As in Go, unsupported name types are ignored
   * unless the extension is critical.
   */
  static List<byte[]> subtrees(Extension extension) throws CertificateException {
    List<byte[]> lists = new ArrayList<>();
    for (byte[] list : extension.elements()) {
      List<byte[]> subtrees = new ArrayList<>();
      for (byte[] tree : Der.children(list)) {
        byte[] base = Der.children(tree).getFirst();
        if (KNOWN.contains(Der.tag(base))) {
          for (byte[] name : covered(base, Der.tag(list) == EXCLUDED)) {
            subtrees.add(Der.element(Der.SEQUENCE, name));
          }
        } else if (extension.critical()) {
          throw new CertificateException(
              "its critical name constraints are of an unsupported kind");
        }
      }
      if (!subtrees.isEmpty()) {
        lists.add(Der.element(Der.tag(list), subtrees));
      }
    }
    return lists;
  }

  /**
   * Expands a constraint so that it covers the same names as in Go. In Go, an email or URI
   * constraint also covers subdomains, and excluding a host also excludes the matching wildcard
   * name.
   */
  private static List<byte[]> covered(byte[] base, boolean excluded) {
    int kind = Der.tag(base);
    String name = CertificateNames.text(base);
    int dot = name.indexOf('.');
    if (kind == DNS && excluded && dot >= 0) {
      return List.of(base, CertificateNames.encode(DNS, "*" + name.substring(dot)));
    }
    if ((kind == EMAIL || kind == URI) && dot != 0 && !name.contains("@")) {
      return List.of(base, CertificateNames.encode(kind, "." + name));
    }
    return List.of(base);
  }
}
