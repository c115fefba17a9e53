package dev.rowan.net.tls;

import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;

/**
 * Cipher suites by Go's names, as etcd's flag takes them: the registered names, and two short
 * forms. Java uses the registered names too. Java has dropped some suites that Go still knows: RC4,
 * 3DES, and RSA key exchange.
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
  private static final List<String> ALWAYS =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  private CipherSuites() {}

  /**
   * The outcome for a list of suites.
   *
   * @param used the enabled suites in the JDK's names, those of TLS 1.3 included
   * @param notOffered requested suites that Java lacks
   */
  public record Choice(List<String> used, List<String> notOffered) {
    public Choice {
      used = List.copyOf(used);
      notOffered = List.copyOf(notOffered);
    }
  }

  /**
   * Chooses suites by name.
   *
   * @throws IllegalArgumentException if Go doesn't know a name; the message is that name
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
    ALWAYS.stream().filter(suite -> !used.contains(suite)).forEach(used::add);
    return new Choice(used, notOffered);
  }

  private static Set<String> offered() {
    try {
      return Set.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java has no TLS", e);
    }
  }
}
