package dev.rowan.net.tls;

import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;

/**
 * Maps Go's cipher suite names, as used in etcd's flag, to Java's names. Both languages use the
 * IANA names, and Go also accepts two short forms. Java has dropped some suites that Go still
 * supports: RC4, 3DES, and RSA key exchange.
 */
public final class CipherSuites {
  private static final Set<String> NAMES =
      Set.of(
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
          "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_RSA_WITH_AES_256_CBC_SHA",
          "TLS_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_RSA_WITH_RC4_128_SHA");

  private static final Map<String, String> SHORT =
      Map.of(
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
              "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");

  /** The suites of TLS 1.3. They are always enabled, as in Go. */
  private static final List<String> TLS13_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  private CipherSuites() {}

  /**
   * The result of resolving a list of suite names.
   *
   * @param used the JDK names of the enabled suites, including the TLS 1.3 suites
   * @param notOffered the requested suites that Java doesn't support
   */
  public record Choice(List<String> used, List<String> notOffered) {
    public Choice {
      used = List.copyOf(used);
      notOffered = List.copyOf(notOffered);
    }
  }

  /**
   * Selects cipher suites by name.
   *
   * @throws IllegalArgumentException if a name is unknown to Go; the message is that name
   */
  public static Choice choose(List<String> names) {
    Set<String> offered = offered();
    List<String> used = new ArrayList<>();
    List<String> notOffered = new ArrayList<>();
    for (String name : names) {
      String full = SHORT.getOrDefault(name, name);
      if (!NAMES.contains(full)) {
        throw new IllegalArgumentException(name);
      }
      if (offered.contains(full)) {
        used.add(full);
      } else {
        notOffered.add(name);
      }
    }
    TLS13_SUITES.stream().filter(suite -> !used.contains(suite)).forEach(used::add);
    return new Choice(used, notOffered);
  }

  private static Set<String> offered() {
    try {
      return Set.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime does not support TLS", e);
    }
  }
}
