package dev.rowan.dialects.mysql;

import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.HostAddress;
import org.mariadb.jdbc.export.ExceptionFactory;
import org.mariadb.jdbc.export.SslMode;
import org.mariadb.jdbc.plugin.TlsSocketPlugin;
import org.mariadb.jdbc.plugin.tls.main.DefaultTlsSocketPlugin;
import org.postgresql.ssl.PGjdbcHostnameVerifier;

/**
 * A driver plugin that sets up TLS from PEM files, as PostgreSQL's and MySQL's own clients do.
 * Without it, the driver requires a Java key store for a client certificate. The driver finds this
 * class by its plugin type and creates an instance for each connection.
 */
public final class MysqlTls implements TlsSocketPlugin {
  /** The driver option that selects the TLS plugin. */
  public static final String OPTION = "tlsSocketType";

  public static final String TYPE = "rowan-pem";

  /** This plugin's option for the file of trusted CA certificates. */
  public static final String ROOT = "rowanRootCertificate";

  /** The option for the file that contains the client's certificate chain. */
  public static final String CERTIFICATE = "rowanCertificate";

  /** The option for the file that contains the client's private key. */
  public static final String KEY = "rowanKey";

  /** The option that makes the {@code allow} mode verify a server that offers TLS. */
  public static final String VERIFY = "rowanVerify";

  /** The option for a host name that the driver doesn't know, to be verified by this plugin. */
  private static final String NAME = "rowanServerName";

  /**
   * Returns the host and port to give to the driver. Java's TLS refuses some names that resolve,
   * such as those with an underscore. The driver gets the address of such a host instead, and the
   * name is added to the options.
   */
  static String hostForDriver(String host, @Nullable InetAddress address, Properties options) {
    String port = host.replaceFirst(".*?(:[0-9]+)?$", "$1");
    String name = host.substring(0, host.length() - port.length()).replaceFirst("\\.$", "");
    if (address == null || isValidServerName(name)) {
      return host;
    }
    if (!name.startsWith("[")) {
      options.put(NAME, name);
    }
    String literal = address.getHostAddress().replaceFirst("%.*", "");
    return (address instanceof Inet6Address ? "[" + literal + "]" : literal) + port;
  }

  private static boolean isValidServerName(String name) {
    try {
      var _ = new SNIHostName(name);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  @Override
  public String type() {
    return TYPE;
  }

  @Override
  public TrustManager[] getTrustManager(
      Configuration config, ExceptionFactory exceptions, @Nullable HostAddress host)
      throws SQLException {
    SslMode mode = config.sslMode();
    if (mode == SslMode.TRUST
        || (mode == SslMode.ALLOW && !config.nonMappedOptions().containsKey(VERIFY))) {
      return new TrustManager[] {new ServerCheck(null, null)};
    }
    TrustManager[] issuers = issuers(config, exceptions, host);
    String name = config.nonMappedOptions().getProperty(NAME);
    return name == null || mode == SslMode.VERIFY_CA
        ? issuers
        : new TrustManager[] {new ServerCheck((X509TrustManager) issuers[0], name)};
  }

  private static TrustManager[] issuers(
      Configuration config, ExceptionFactory exceptions, @Nullable HostAddress host)
      throws SQLException {
    String root = config.nonMappedOptions().getProperty(ROOT);
    if (root == null
        && (config.serverSslCert() != null
            || config.trustStore() != null
            || !config.fallbackToSystemTrustStore())) {
      return new DefaultTlsSocketPlugin().getTrustManager(config, exceptions, host);
    }
    try {
      return new TrustManager[] {PemFiles.trustManager(root == null ? null : Path.of(root))};
    } catch (GeneralSecurityException | IOException e) {
      throw new SQLException("the endpoint's sslrootcert: " + e.getMessage(), e);
    }
  }

  @Override
  public KeyManager @Nullable [] getKeyManager(Configuration config, ExceptionFactory exceptions)
      throws SQLException {
    String certificate = config.nonMappedOptions().getProperty(CERTIFICATE);
    String key = config.nonMappedOptions().getProperty(KEY);
    if (certificate == null || key == null) {
      return config.keyStore() == null
          ? null
          : new DefaultTlsSocketPlugin().getKeyManager(config, exceptions);
    }
    try {
      return PemFiles.keyManagers(Path.of(certificate), Path.of(key));
    } catch (GeneralSecurityException | IOException e) {
      throw new SQLException("the endpoint's sslcert and sslkey: " + e.getMessage(), e);
    }
  }

  /**
   * Checks the server's certificate instead of Java's TLS. Without issuers and a name it accepts
   * any certificate, for the prefer and require modes, which only encrypt the connection.
   */
  private static final class ServerCheck extends X509ExtendedTrustManager {
    private static final Integer DNS_NAME = 2;

    private final @Nullable X509TrustManager issuers;
    private final @Nullable String name;

    ServerCheck(@Nullable X509TrustManager issuers, @Nullable String name) {
      this.issuers = issuers;
      this.name = name;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      if (issuers == null || name == null) {
        return;
      }
      issuers.checkServerTrusted(chain, type);
      Collection<List<?>> names = chain[0].getSubjectAlternativeNames();
      if (names == null || names.stream().noneMatch(each -> matches(name, each))) {
        throw new CertificateException(
            "No subject alternative DNS name matching " + name + " found.");
      }
    }

    private static boolean matches(String host, List<?> alternative) {
      return alternative.getFirst().equals(DNS_NAME)
          && PGjdbcHostnameVerifier.INSTANCE.verifyHostName(host, (String) alternative.get(1));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
