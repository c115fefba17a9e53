package dev.rowan.net.tls;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of TLS connections: the flags, typed and free of contradictions.
 *
 * @param certFile PEM: the server's certificate, then the intermediate ones
 * @param keyFile PEM: the certificate's key
 * @param selfSigned how to create both files if they are missing; null if they must exist
 * @param clients the certificates that clients must present
 * @param protocols in the JDK's names, at least one
 * @param cipherSuites in the JDK's names; empty for all that HTTP/2 allows
 */
public record TlsConfig(
    Path certFile,
    Path keyFile,
    @Nullable SelfSigned selfSigned,
    Clients clients,
    List<String> protocols,
    List<String> cipherSuites) {
  public TlsConfig {
    protocols = List.copyOf(protocols);
    cipherSuites = List.copyOf(cipherSuites);
  }

  /**
   * A certificate that the first start creates and later ones use again.
   *
   * @param years of validity, of 365 days each
   * @param hosts names and addresses that it is for, at least one
   */
  public record SelfSigned(int years, List<String> hosts) {
    public SelfSigned {
      hosts = List.copyOf(hosts);
    }
  }

  /**
   * The certificates that clients must present.
   *
   * @param required whether a client needs a certificate
   * @param trustedCaFile PEM: the CA certificates; null for the roots that Java trusts
   * @param crlFile PEM or DER: the revoked certificates; null for none
   * @param allowedHostnames names or addresses; the certificate must have one of them; empty for
   *     any
   */
  public record Clients(
      boolean required,
      @Nullable Path trustedCaFile,
      @Nullable Path crlFile,
      List<String> allowedHostnames) {
    public Clients {
      allowedHostnames = List.copyOf(allowedHostnames);
    }
  }
}
