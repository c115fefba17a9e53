package dev.rowan.net.tls;

import dev.rowan.net.tls.GoRules.Purpose;
import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the certificate of a client, a server or another member. The chain must be valid ({@link
 * TrustStore}), no certificate in it may be revoked, and the peer's names must be allowed.
 * Immutable.
 */
public final class AllowedCertificates extends X509ExtendedTrustManager {
  private final String peer;
  private final TrustStore authorities;
  private final Set<BigInteger> revoked;
  private final List<String> hostnames;
  private final List<String> commonNames;
  private final PeerCheck hostCheck;

  /** Checks that a certificate matches the host at the other end of a connection. */
  interface PeerCheck {
    /**
     * Checks the names of a certificate that is otherwise valid.
     *
     * @param host the peer's host name or address; null if unknown
     */
    void check(CertificateNames names, Purpose purpose, @Nullable String host)
        throws CertificateException;
  }

  /**
   * Loads the CA certificates and the revocation list.
   *
   * @param peer "client", "server" or "member", for use in messages
   * @param commonNames the allowed common names; empty to allow any
   */
  AllowedCertificates(
      String peer, TlsConfig.Clients allowed, List<String> commonNames, PeerCheck hostCheck)
      throws IOException, GeneralSecurityException {

    this.peer = peer;
    this.authorities = new TrustStore(allowed.trustedCaFile());
    this.revoked = revoked(allowed.crlFile());
    this.hostnames = allowed.allowedHostnames();
    this.commonNames = List.copyOf(commonNames);
    this.hostCheck = hostCheck;
  }

  /**
   * Returns a trust manager that accepts the same server certificates for {@code host} as etcdctl
   * does.
   *
   * @param caFile the CA certificates; null to use Java's trust store
   */
  public static X509ExtendedTrustManager ofServer(@Nullable Path caFile, String host)
      throws IOException, GeneralSecurityException {
    var allowed = new TlsConfig.Clients(true, caFile, null, List.of());
    return new AllowedCertificates(
        "server", allowed, List.of(), (names, _, _) -> names.require(host));
  }

  /** Reads the serial numbers of the revoked certificates. The issuer is ignored, as in etcd. */
  private static Set<BigInteger> revoked(@Nullable Path file)
      throws IOException, GeneralSecurityException {
    Set<BigInteger> serials = new HashSet<>();
    for (X509CRL list : file == null ? List.<X509CRL>of() : PemFiles.revocationLists(file)) {
      Set<? extends X509CRLEntry> entries = list.getRevokedCertificates();
      if (entries != null) {
        entries.forEach(entry -> serials.add(entry.getSerialNumber()));
      }
    }
    return serials;
  }

  private void check(X509Certificate[] chain, Purpose purpose, @Nullable String host)
      throws CertificateException {
    authorities.check(List.of(chain), purpose);
    for (X509Certificate certificate : chain) {
      if (revoked.contains(certificate.getSerialNumber())) {
        throw new CertificateException(
            "the certificate with serial number "
                + certificate.getSerialNumber().toString(16)
                + " is revoked");
      }
    }
    CertificateNames names = CertificateNames.of(chain[0]);
    String commonName = SubjectNames.commonName(chain[0].getSubjectX500Principal());
    if (!(commonNames.isEmpty() || commonNames.contains(commonName))
        || !(hostnames.isEmpty() || hostnames.stream().anyMatch(names::match))) {
      throw new CertificateException(
          "the %s's certificate has none of the allowed names: its common name is \"%s\", its hosts are %s"
              .formatted(peer, commonName, names));
    }
    hostCheck.check(names, purpose, host);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, Purpose.CLIENT, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, Purpose.CLIENT, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, Purpose.CLIENT, engine.getPeerHost());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, Purpose.SERVER, null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, Purpose.SERVER, null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, Purpose.SERVER, engine.getPeerHost());
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.certificates();
  }
}
