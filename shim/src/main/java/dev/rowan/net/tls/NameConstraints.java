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

/** Translates names and name constraints so that they mean to PKIX what they mean to Go. */
final class NameConstraints {
  private static final Set<Integer> KNOWN = Set.of(EMAIL, DNS, URI, IP);

  /** Tag of the excluded names. The permitted ones come before. */
  private static final int EXCLUDED = 0xa1;

  /** The start of a URI whose host is a name, not an address. */
  private static final Pattern NAMED_URI = Pattern.compile("[^:/]+://[^/?#\\[]*[A-Za-z]");

  private NameConstraints() {}

  /**
   * The alternative names that PKIX must compare with constraints.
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

  /** The permitted and the excluded names. Go ignores other kinds, unless they are critical. */
  static List<byte[]> trees(Extension extension) throws CertificateException {
    List<byte[]> lists = new ArrayList<>();
    for (byte[] list : extension.elements()) {
      List<byte[]> trees = new ArrayList<>();
      for (byte[] tree : Der.children(list)) {
        byte[] base = Der.children(tree).getFirst();
        if (KNOWN.contains(Der.tag(base))) {
          for (byte[] name : covered(base, Der.tag(list) == EXCLUDED)) {
            trees.add(Der.element(Der.SEQUENCE, name));
          }
        } else if (extension.critical()) {
          throw new CertificateException(
              "its critical name constraints are of an unsupported kind");
        }
      }
      if (!trees.isEmpty()) {
        lists.add(Der.element(Der.tag(list), trees));
      }
    }
    return lists;
  }

  /**
   * In Go, the domain of an email address or a URI includes its subdomains, and an excluded host
   * excludes the wildcard that matches it.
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
