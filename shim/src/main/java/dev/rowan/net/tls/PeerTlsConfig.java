package dev.rowan.net.tls;

import java.nio.file.Path;
import java.util.List;

/**
 * The TLS configuration for connections between the members of a quorum. Immutable.
 *
 * @param own this member's certificate and its requirements for members that connect to it. The
 *     CAs, revocation list and cipher suites also apply to outgoing connections. With self-signed
 *     certificates, no member requires a client certificate
 * @param callCertFile the PEM file with the certificate for outgoing connections, followed by its
 *     issuers' certificates
 * @param callKeyFile the PEM file with the key of that certificate
 * @param allowedCommonNames the common names allowed in a member's certificate; empty to allow any.
 *     Can't be combined with allowed host names
 * @param callers how a connecting member's certificate is checked against its source address
 */
public record PeerTlsConfig(
    TlsConfig own,
    Path callCertFile,
    Path callKeyFile,
    List<String> allowedCommonNames,
    Callers callers) {
  /** The values of --peer-skip-client-san-verification. */
  public enum Callers {
    /**
     * The names in a connecting member's certificate aren't checked. Applies if the flag is true.
     */
    ANY,
    /**
     * Like {@link #ADDRESS}, except that a certificate for a member's host is accepted from any
     * address. Applies if the flag is unset.
     */
    ADDRESS_OR_MEMBER,
    /**
     * A connecting member's certificate must match its source address, as in etcd. Applies if the
     * flag is false.
     */
    ADDRESS
  }

  public PeerTlsConfig {
    allowedCommonNames = List.copyOf(allowedCommonNames);
  }
}
