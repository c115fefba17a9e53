package dev.rowan.dialects.postgres;

import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertStore;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CRL;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;
import org.postgresql.jdbc.SslMode;
import org.postgresql.ssl.NonValidatingFactory.NonValidatingTM;
import org.postgresql.ssl.WrappedFactory;
import org.postgresql.util.PSQLException;

/**
 * A TLS socket factory that supports the libpq settings missing from pgjdbc: client keys in any PEM
 * format, the system's CAs, certificate revocation lists and the choice of TLS versions. The driver
 * loads this class by name, creates an instance for each connection, and verifies the server's host
 * name itself.
 */
public final class PostgresTls extends WrappedFactory {
  /** The value of sslrootcert that selects the CAs that Java trusts. */
  public static final String SYSTEM = "system";

  /** The option that names a file of certificate revocation lists. */
  public static final String CRL = "sslcrl";

  /**
   * The option that names a directory of certificate revocation lists, with the file names that
   * {@code openssl rehash} creates.
   */
  public static final String CRL_DIRECTORY = "sslcrldir";

  /** The option that, when set to 0, omits the server name from the handshake. */
  public static final String SNI = "sslsni";

  /** The option that lists the permitted TLS versions, as in {@code TLSv1.2,TLSv1.3}. */
  public static final String VERSIONS = "sslversions";

  private final Properties info;

  /**
   * An error that occurred in the constructor. It is deferred until a socket is created, because
   * the driver hides exceptions from constructors.
   */
  private final @Nullable IOException failure;

  /**
   * Reads the certificate, key and revocation list files.
   *
   * @param info the driver's properties
   * @throws PSQLException if the sslmode is invalid
   */
  public PostgresTls(Properties info) throws PSQLException {
    this.info = info;
    IOException problem = null;
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      TrustManager[] trusted =
          SslMode.of(info).verifyCertificate()
              ? trusted(info)
              : new TrustManager[] {new NonValidatingTM()};
      context.init(keyManagers(info), trusted, null);
      factory = context.getSocketFactory();
    } catch (GeneralSecurityException | IOException e) {
      problem = new IOException("sslcert, sslkey, sslrootcert or sslcrl: " + e.getMessage(), e);
    }
    failure = problem;
  }

  @Override
  public Socket createSocket(Socket plain, String host, int port, boolean autoClose)
      throws IOException {
    if (failure != null) {
      throw failure;
    }
    SSLSocket socket = (SSLSocket) super.createSocket(plain, host, port, autoClose);
    SSLParameters parameters = socket.getSSLParameters();
    if ("0".equals(info.getProperty(SNI))) {
      parameters.setServerNames(List.of());
    }
    String versions = info.getProperty(VERSIONS);
    if (versions != null) {
      parameters.setProtocols(versions.split(",", -1));
    }
    socket.setSSLParameters(parameters);
    return socket;
  }

  /** Reads the client certificate and key. Returns null unless the properties name both. */
  public static KeyManager @Nullable [] keyManagers(Properties info)
      throws IOException, GeneralSecurityException {
    String certificate = PGProperty.SSL_CERT.getOrDefault(info);
    String key = PGProperty.SSL_KEY.getOrDefault(info);
    return certificate == null || key == null
        ? null
        : EncryptedKey.keyManagers(
            Path.of(certificate), Path.of(key), PGProperty.SSL_PASSWORD.getOrDefault(info));
  }

  private static TrustManager[] trusted(Properties info)
      throws IOException, GeneralSecurityException {
    String root = info.getProperty(PGProperty.SSL_ROOT_CERT.getName(), SYSTEM);
    X509TrustManager issuers = PemFiles.trustManager(root.equals(SYSTEM) ? null : Path.of(root));
    if (info.getProperty(CRL) == null && info.getProperty(CRL_DIRECTORY) == null) {
      return new TrustManager[] {issuers};
    }
    // As in libpq, once revocation checking is enabled, every CA in the chain must have a current
    // revocation list.
    var parameters =
        new PKIXBuilderParameters(
            Stream.of(issuers.getAcceptedIssuers())
                .map(issuer -> new TrustAnchor(issuer, null))
                .collect(Collectors.toSet()),
            null);
    parameters.setRevocationEnabled(true);
    parameters.addCertStore(
        CertStore.getInstance(
            "Collection", new CollectionCertStoreParameters(revocationLists(info))));
    var factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(new CertPathTrustManagerParameters(parameters));
    return factory.getTrustManagers();
  }

  /** Reads the revocation lists named in the properties. */
  public static List<X509CRL> revocationLists(Properties info)
      throws IOException, GeneralSecurityException {
    List<X509CRL> lists = new ArrayList<>();
    String file = info.getProperty(CRL);
    if (file != null) {
      lists.addAll(PemFiles.revocationLists(Path.of(file)));
    }
    String directory = info.getProperty(CRL_DIRECTORY);
    if (directory != null) {
      try (DirectoryStream<Path> files =
          Files.newDirectoryStream(Path.of(directory), "*.r[0-9]*")) {
        for (Path each : files) {
          lists.addAll(PemFiles.revocationLists(each));
        }
      }
      if (lists.isEmpty()) {
        throw new IOException(
            directory + " contains no revocation list; run: openssl rehash " + directory);
      }
    }
    return lists;
  }
}
