package dev.rowan.dialects.mysql;

import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.sql.SQLException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.HostAddress;
import org.mariadb.jdbc.export.ExceptionFactory;
import org.mariadb.jdbc.export.SslMode;
import org.mariadb.jdbc.plugin.TlsSocketPlugin;
import org.mariadb.jdbc.plugin.tls.main.DefaultTlsSocketPlugin;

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

  @Override
  public String type() {
    return TYPE;
  }

  @Override
  public TrustManager[] getTrustManager(
      Configuration config, ExceptionFactory exceptions, @Nullable HostAddress host)
      throws SQLException {
    SslMode mode = config.sslMode();
    String root = config.nonMappedOptions().getProperty(ROOT);
    if (mode == SslMode.TRUST
        || (mode == SslMode.ALLOW && !config.nonMappedOptions().containsKey(VERIFY))) {
      return new TrustManager[] {new TrustAll()};
    }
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
   * Accepts any certificate. Used for the prefer and require modes, which only encrypt the
   * connection.
   */
  private static final class TrustAll extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
