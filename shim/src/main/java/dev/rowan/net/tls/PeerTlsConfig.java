package dev.rowan.net.tls;

import java.nio.file.Path;
import java.util.List;

/**
 * TLS between the members of a quorum. Immutable.
 *
 * @param own this member's certificate, and what it requires of members that connect to it.
 *     Authorities, revoked certificates and cipher suites apply to outgoing connections too. With a
 *     self-signed certificate, no member requires one
 * @param callCertFile PEM: the certificate for outgoing connections, then those of its issuers
 * @param callKeyFile PEM: its key
 * @param allowedCommonNames a member's certificate must have one of them; empty for any. Excludes
 *     allowed host names
 * @param callers how a certificate is compared with the address that it comes from
 */
public record PeerTlsConfig(
    TlsConfig own,
    Path callCertFile,
    Path callKeyFile,
    List<String> allowedCommonNames,
    Callers callers) {
  /** The values of --peer-skip-client-san-verification. */
  public enum Callers {
    /** True: the names aren't compared. */
    ANY,
    /**
     * Not set: as {@link #ADDRESS}, but a certificate for a member's host may come from anywhere.
     */
    ADDRESS_OR_MEMBER,
    /** False: the names must fit the address, as in etcd. */
    ADDRESS
  }

  public PeerTlsConfig {
    allowedCommonNames = List.copyOf(allowedCommonNames);
  }
}
