package dev.rowan.net.tls;

import dev.rowan.pem.Der;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The subject alternative names of a certificate, that is, the host names and addresses that it is
 * valid for. The common name is ignored, as in Go.
 *
 * @param dns the host names, which may start with {@code *.}
 */
record CertificateNames(List<String> dns, List<InetAddress> addresses) {
  /** The OID of the subject alternative name extension. */
  static final String EXTENSION = "2.5.29.17";

  /** The DER tags of the name types that Go supports. */
  static final int EMAIL = 0x81;

  static final int DNS = 0x82;
  static final int URI = 0x86;
  static final int IP = 0x87;

  private static final Pattern LABEL = Pattern.compile("[a-z0-9_][a-z0-9_-]*");

  CertificateNames {
    dns = List.copyOf(dns);
    addresses = List.copyOf(addresses);
  }

  /**
   * Parses the names from the certificate's DER encoding, because Java's own parser drops all names
   * if it considers one of them invalid.
   */
  static CertificateNames of(X509Certificate certificate) throws CertificateException {
    List<String> dns = new ArrayList<>();
    List<InetAddress> addresses = new ArrayList<>();
    try {
      byte[] extension = certificate.getExtensionValue(EXTENSION);
      for (byte[] name :
          extension == null ? List.<byte[]>of() : Der.children(Der.value(extension))) {
        switch (Der.tag(name)) {
          case DNS -> dns.add(text(name));
          case IP -> addresses.add(InetAddress.getByAddress(Der.value(name)));
          default -> {}
        }
      }
    } catch (IllegalArgumentException | UnknownHostException e) {
      throw new CertificateException("the certificate's alternative names are malformed", e);
    }
    return new CertificateNames(dns, addresses);
  }

  /** Encodes a host as an alternative name. */
  static byte[] encode(String host) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    return address == null ? encode(DNS, host) : Der.element(IP, address);
  }

  static byte[] encode(int tag, String name) {
    return Der.element(tag, name.getBytes(StandardCharsets.ISO_8859_1));
  }

  static String text(byte[] name) {
    return new String(Der.value(name), StandardCharsets.ISO_8859_1);
  }

  /** Returns whether the certificate is valid for a host, given as an IP address or a name. */
  boolean match(String host) {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    if (address != null) {
      return addresses.contains(address);
    }
    String name = host.toLowerCase(Locale.ROOT);
    return dns.stream().anyMatch(each -> matches(each.toLowerCase(Locale.ROOT), name));
  }

  /** Throws unless the certificate is valid for the host that was dialled. */
  void require(String host) throws CertificateException {
    if (!match(host)) {
      throw new CertificateException(
          "the certificate is not valid for " + host + ": its alternative names are " + this);
    }
  }

  /**
   * Matches a host name against a pattern. A wildcard is allowed only as the first label, and
   * matches exactly one label. A trailing dot is ignored in the host but not in the pattern.
   */
  private static boolean matches(String pattern, String host) {
    String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    if (!Stream.of(name.split("\\.", -1)).allMatch(LABEL.asMatchPredicate())) {
      return !name.isEmpty() && pattern.equals(host);
    }
    int dot = name.indexOf('.');
    return pattern.equals(name)
        || pattern.equals(host)
        || (dot > 0 && pattern.equals("*" + name.substring(dot)));
  }

  /**
   * Returns whether a connection's source address matches the certificate, using etcd's rule for
   * peers: the address is listed, a listed name resolves to the address, or the address resolves to
   * a listed name. A certificate without names matches every address. May block on DNS lookups.
   */
  boolean matchSourceAddress(InetAddress from) {
    if (addresses.contains(from) || dns.isEmpty()) {
      return addresses.contains(from) || addresses.isEmpty();
    }
    if (dns.stream().anyMatch(name -> !name.startsWith("*.") && resolves(name, from))) {
      return true;
    }
    String reverse = from.getCanonicalHostName();
    return !reverse.equals(from.getHostAddress())
        && dns.stream()
            .anyMatch(name ->
                name.startsWith("*.") ? reverse.endsWith(name.substring(1)) : reverse.equals(name));
  }

  private static boolean resolves(String name, InetAddress address) {
    try {
      // Java would resolve an empty name to localhost.
      return !name.isEmpty() && List.of(InetAddress.getAllByName(name)).contains(address);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  @Override
  public String toString() {
    return Stream.concat(dns.stream(), addresses.stream().map(NetUtil::toAddressString))
        .toList()
        .toString();
  }
}
