package dev.rowan.net.tls;

import dev.rowan.net.tls.GoRules.Purpose;
import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The trusted CA certificates. Enumerates the chains from a peer's certificate to a trusted
 * certificate, and checks each chain with Java's PKIX validator. As in Go, one valid chain is
 * enough, and the order of the peer's intermediate certificates doesn't matter. Java's own path
 * builder isn't used because it stops at an expired trusted certificate and doesn't report why it
 * failed. Immutable.
 */
final class TrustStore {
  /** The maximum number of candidate issuers to try for one peer. Go has the same limit. */
  private static final int ISSUERS_MAX = 100;

  private final Set<X509Certificate> trusted;

  /** Describes where the certificates were loaded from, for use in messages. */
  private final String source;

  /**
   * Loads the trusted certificates.
   *
   * @param file the CA certificates; null to use Java's trust store
   */
  TrustStore(@Nullable Path file) throws IOException, GeneralSecurityException {
    trusted =
        new LinkedHashSet<>(
            file == null
                ? List.of(PemFiles.trustManager(null).getAcceptedIssuers())
                : PemFiles.certificates(file));
    source = file == null ? "Java's trust store" : file.toString();
  }

  X509Certificate[] certificates() {
    return trusted.toArray(X509Certificate[]::new);
  }

  /**
   * Verifies the certificates that a peer presented. The first must be the peer's own.
   *
   * @throws CertificateException if there is no valid chain; the message names the offending
   *     certificate and the reason
   */
  void check(List<X509Certificate> presented, Purpose purpose) throws CertificateException {
    X509Certificate own = presented.getFirst();
    var search = new Search(presented, purpose);
    if (!search.extendsToValidChain(List.of(own))) {
      throw search.failure != null
          ? search.failure
          : rejection(
              own,
              "no chain leads from its issuer \"%s\" to a certificate of %s"
                  .formatted(own.getIssuerX500Principal(), source),
              null);
    }
  }

  /** A depth-first search for a valid chain for one peer. */
  private final class Search {
    private final List<X509Certificate> issuers;
    private final Purpose purpose;
    private int issuersTried;

    /** The reason why the first chain was rejected. */
    private @Nullable CertificateException failure;

    Search(List<X509Certificate> presented, Purpose purpose) {
      issuers = Stream.concat(trusted.stream(), presented.stream()).distinct().toList();
      this.purpose = purpose;
    }

    /** Returns whether these certificates form a valid chain or can be extended to one. */
    boolean extendsToValidChain(List<X509Certificate> chain) {
      X509Certificate last = chain.getLast();
      if (trusted.contains(last) && isValid(chain)) {
        return true;
      }
      for (X509Certificate issuer : issuers) {
        if (same(last.getIssuerX500Principal(), issuer.getSubjectX500Principal())
            && chain.stream().noneMatch(link -> hasSameNamesAndKey(link, issuer))
            && issuersTried++ < ISSUERS_MAX
            && signed(issuer, last)
            && extendsToValidChain(Stream.concat(chain.stream(), Stream.of(issuer)).toList())) {
          return true;
        }
      }
      return false;
    }

    private boolean isValid(List<X509Certificate> chain) {
      try {
        validate(chain, purpose);
        return true;
      } catch (CertificateException e) {
        failure = failure == null ? e : failure;
        return false;
      }
    }

    private boolean signed(X509Certificate issuer, X509Certificate certificate) {
      try {
        certificate.verify(issuer.getPublicKey());
        return true;
      } catch (GeneralSecurityException e) {
        // Java reports an unsupported curve only in the exception's message.
        boolean unsupported =
            e instanceof NoSuchAlgorithmException
                || String.valueOf(e.getMessage()).contains("not supported");
        if (unsupported && failure == null) {
          failure = rejection(issuer, "Java cannot verify its signatures: " + e.getMessage(), e);
        }
        return false;
      }
    }
  }

  /**
   * Returns whether two certificates have the same names and key. Go doesn't allow two such
   * certificates in one chain.
   */
  private static boolean hasSameNamesAndKey(X509Certificate one, X509Certificate other) {
    return same(one.getSubjectX500Principal(), other.getSubjectX500Principal())
        && one.getPublicKey().equals(other.getPublicKey())
        && Arrays.equals(
            one.getExtensionValue(CertificateNames.EXTENSION),
            other.getExtensionValue(CertificateNames.EXTENSION));
  }

  /** Compares two names by their encoded bytes, as Go does. */
  private static boolean same(X500Principal one, X500Principal other) {
    return Arrays.equals(one.getEncoded(), other.getEncoded());
  }

  private void validate(List<X509Certificate> chain, Purpose purpose) throws CertificateException {
    List<X509Certificate> path = new ArrayList<>();
    for (X509Certificate certificate : chain) {
      try {
        GoRules.check(certificate, purpose, path.size() == chain.size() - 1);
        path.add(PathCertificate.of(chain, path.size()));
      } catch (GeneralSecurityException | RuntimeException e) {
        throw rejection(certificate, String.valueOf(e.getMessage()), e);
      }
    }
    X509Certificate root = path.getLast();
    try {
      var anchor = new TrustAnchor(root.getIssuerX500Principal(), root.getPublicKey(), null);
      var parameters = new PKIXParameters(Set.of(anchor));
      parameters.setRevocationEnabled(false);
      parameters.setPolicyQualifiersRejected(false);
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
    } catch (CertPathValidatorException e) {
      X509Certificate faulty = chain.get(Math.max(0, e.getIndex()));
      throw rejection(faulty, reason(e, faulty), e);
    } catch (GeneralSecurityException | RuntimeException e) {
      // Java's name constraint check throws unchecked exceptions for names that it cannot compare.
      throw rejection(
          chain.getFirst(), "Java cannot validate its chain to " + source + ": " + e, e);
    }
  }

  private static String reason(CertPathValidatorException e, X509Certificate certificate) {
    if (e.getReason() == CertPathValidatorException.BasicReason.EXPIRED) {
      return "it expired at " + certificate.getNotAfter().toInstant();
    }
    return e.getReason() == CertPathValidatorException.BasicReason.NOT_YET_VALID
        ? "it is not valid before " + certificate.getNotBefore().toInstant()
        : String.valueOf(e.getMessage());
  }

  private CertificateException rejection(
      X509Certificate certificate, String reason, @Nullable Exception cause) {
    return new CertificateException(
        "certificate \"%s\" (serial %s%s): %s"
            .formatted(
                certificate.getSubjectX500Principal(),
                certificate.getSerialNumber().toString(16),
                trusted.contains(certificate) ? ", in " + source : "",
                reason),
        cause);
  }
}
