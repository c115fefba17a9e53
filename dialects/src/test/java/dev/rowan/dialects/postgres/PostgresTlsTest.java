package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.harness.PostgresServer;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.RevocationServer;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.AlgorithmParameters;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests libpq's environment variables against a TLS server whose certificate is issued for
 * localhost.
 */
final class PostgresTlsTest {
  @TempDir static Path files;
  private static PostgresServer server;

  @BeforeAll
  static void start() throws Exception {
    CertificateBuilder builder = new CertificateBuilder().ecp256();
    CertificateBuilder authorities = builder.copy().setIsCertificateAuthority(true);
    X509Bundle root = authorities.copy().subject("CN=root").buildSelfSigned();
    X509Bundle own = builder.copy().subject("CN=db").addSanDnsName("localhost").buildIssuedBy(root);
    X509Bundle client = builder.copy().subject("CN=client").buildIssuedBy(root);
    write("other.crt", authorities.subject("CN=other").buildSelfSigned().getCertificatePEM());
    write("client.crt", client.getCertificatePEM());
    write("client.key", encrypted(client, "s3cret"));
    write("home/.postgresql/postgresql.crt", client.getCertificatePEM());
    write("home/.postgresql/postgresql.key", client.getPrivateKeyPEM());
    RevocationServer lists = RevocationServer.getInstance();
    lists.register(root);
    try (InputStream list = lists.getCrlUri(root).toURL().openStream()) {
      Files.copy(list, files.resolve("empty.crl"));
    }
    lists.revoke(own, Instant.now().minusSeconds(60));
    try (InputStream list = lists.getCrlUri(root).toURL().openStream()) {
      Files.copy(list, files.resolve("0123abcd.r0"));
    }
    server =
        PostgresServer.startWithTls(
            write("root.crt", root.getCertificatePEM()),
            write("db.crt", own.getCertificatePEM()),
            write("db.key", own.getPrivateKeyPEM()),
            "127.0.0.1");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static Path write(String name, String text) throws IOException {
    Path file = files.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
  }

  private static String encrypted(X509Bundle pair, String password) throws Exception {
    String algorithm = "PBEWithHmacSHA256AndAES_256";
    Cipher cipher = Cipher.getInstance(algorithm);
    cipher.init(
        Cipher.ENCRYPT_MODE,
        SecretKeyFactory.getInstance(algorithm)
            .generateSecret(new PBEKeySpec(password.toCharArray())));
    byte[] secret = cipher.doFinal(pair.getKeyPair().getPrivate().getEncoded());
    AlgorithmParameters parameters = AlgorithmParameters.getInstance("PBES2");
    parameters.init(cipher.getParameters().getEncoded());
    byte[] der = new EncryptedPrivateKeyInfo(parameters, secret).getEncoded();
    return "-----BEGIN ENCRYPTED PRIVATE KEY-----\n%s\n-----END ENCRYPTED PRIVATE KEY-----\n"
        .formatted(Base64.getMimeEncoder().encodeToString(der));
  }

  /** Returns the TLS version and the name in the client certificate, as the server sees them. */
  private static String session(String host, String variables) throws SQLException {
    Map<String, String> env = new HashMap<>();
    env.put("PGSSLMODE", "verify-full");
    env.put("PGSSLROOTCERT", files + "/root.crt");
    env.put("PGHOSTADDR", "127.0.0.1");
    for (String variable : variables.split(" ", -1)) {
      String[] parts = variable.replace("@", files + "/").split("=", 2);
      env.put(parts[0], parts[1]);
    }
    String url = "postgres://postgres@" + host + ":" + server.port() + "/postgres";
    return PostgresEndpointTest.queryString(
        (Endpoint.Postgres) Endpoint.parse(url, files, Map.of(), env),
        "SELECT concat(version, client_dn) FROM pg_stat_ssl WHERE pid = pg_backend_pid()");
  }

  @ParameterizedTest
  @CsvSource({
    "PGSSLSNI=0, TLSv1.3",
    "PGSSLCRL=@empty.crl, TLSv1.3",
    "PGSSLMAXPROTOCOLVERSION=TLSv1.2, TLSv1.2",
    "PGSSLCERT=@client.crt PGSSLKEY=@client.key PGSSLPASSWORD=s3cret, TLSv1.3/CN=client",
    "HOME=@home, TLSv1.3/CN=client",
    "HOME=@home PGSSLCERTMODE=disable, TLSv1.3",
  })
  void environmentVariablesConfigureTlsSession(String variables, String session)
      throws SQLException {
    assertThat(session("localhost", variables)).isEqualTo(session);
  }

  @ParameterizedTest
  @CsvSource({
    "PGSSLROOTCERT=@other.crt, SSL error",
    "PGSSLROOTCERT=@other.crt PGSSLMODE=require, SSL error",
    "PGSSLROOTCERT=, SSL error",
    "PGSSLCRL=@0123abcd.r0, revoked",
    "PGSSLCRLDIR=@, revoked",
    "PGSSLCERT=@client.crt PGSSLKEY=@client.key PGSSLPASSWORD=wr0ng, PGSSLPASSWORD does not",
    "PGSSLCERT=@client.crt PGSSLKEY=@client.key, set sslpassword",
  })
  void untrustedServerOrUndecryptableKeyIsRejected(String variables, String reason) {
    assertThatThrownBy(() -> session("localhost", variables))
        .hasMessageContaining(reason)
        .hasMessageNotContaining("wr0ng");
  }

  @Test
  void onlyVerifyFullChecksTheHostName() throws SQLException {
    assertThat(session("127.0.0.1", "PGSSLMODE=verify-ca")).isEqualTo("TLSv1.3");
    assertThatThrownBy(() -> session("127.0.0.1", "PGSSLMODE=verify-full"))
        .hasMessageContaining("could not be verified");
  }
}
