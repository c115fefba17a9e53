package dev.rowan.net.tls;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The TLS configuration, parsed from the flags and checked for consistency.
 *
 * @param certFile the PEM file with the server's certificate, followed by any intermediate
 *     certificates
 * @param keyFile the PEM file with the certificate's key
 * @param selfSigned how to generate both files if they are missing; null if they must exist
 * @param clients the requirements for client certificates
 * @param protocols the JDK names of the enabled TLS versions; at least one
 * @param cipherSuites the JDK names of the enabled cipher suites; empty for all suites that HTTP/2
 *     allows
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
   * The settings for a certificate that is generated at the first startup and reused afterwards.
   *
   * @param years the validity period, in years of 365 days
   * @param hosts the names and addresses that the certificate is valid for; at least one
   */
  public record SelfSigned(int years, List<String> hosts) {
    public SelfSigned {
      hosts = List.copyOf(hosts);
    }
  }

  /**
   * The requirements for client certificates.
   *
   * @param required whether a client must present a certificate
   * @param trustedCaFile the PEM file with the CA certificates; null to use Java's trust store
   * @param crlFile the revocation list, in PEM or DER; null for none
   * @param allowedHostnames the allowed names and addresses; empty to allow any. A certificate must
   *     match at least one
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
