package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.harness.Suite;
import io.netty.pkitesting.CertificateBuilder;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests endpoints written in the Go driver's format. The server has a self-signed certificate. */
@Suite.Ci
final class MysqlEndpointTest {
  @BeforeAll
  static void create() throws SQLException {
    assumeTrue(Server.isOwn(), "the given server may lack TLS or a local socket");
    Server.execute("", "CREATE USER dsn@localhost IDENTIFIED BY 's3cret'");
    Server.execute("", "GRANT ALL ON *.* TO dsn@localhost");
  }

  private static Endpoint.Mysql parse(String address, String query) {
    return (Endpoint.Mysql)
        Endpoint.parse("mysql://dsn:s3cret@" + address + "/mysql?" + query, Path.of("."));
  }

  private static Endpoint.Mysql overTcp(String query) {
    return parse("tcp(" + Server.host() + ")", query);
  }

  private static Endpoint.Mysql overSocket(String query) throws SQLException {
    return parse("unix(" + queryString(overTcp(""), "SELECT @@socket") + ")", query);
  }

  private static String queryString(Endpoint.Mysql endpoint, String sql) throws SQLException {
    try (Connection connection = endpoint.server().source().getConnection();
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      result.next();
      return result.getString(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"tls=false", "tls=skip-verify", "compress=true&maxAllowedPacket=0"})
  void largeValuesCanBeSentOverUnixSocket(String query) throws SQLException {
    String large = "x".repeat(1 << 20);
    String local = "FROM information_schema.processlist WHERE id = connection_id()";

    assertThat(queryString(overSocket(query), "SELECT concat(host, '" + large + "') " + local))
        .isEqualTo("localhost" + large);
  }

  @Test
  void slowQueryOverUnixSocketTimesOut() throws SQLException {
    try (Connection connection = overSocket("tls=false").server().source().getConnection();
        Statement statement = connection.createStatement()) {
      connection.setNetworkTimeout(Runnable::run, 50);

      assertThatThrownBy(() -> statement.execute("SELECT sleep(20)"))
          .hasRootCauseInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void sessionVariablesAreAppliedExceptReservedOnes() throws SQLException {
    Endpoint.Mysql endpoint =
        overTcp(
            "time_zone=%27%2B09:00%27&sql_mode=ANSI,ALLOW_INVALID_DATES&autocommit=0"
                + "&sessionVariables=sql_select_limit=0,div_precision_increment=7;@@SQL_LOG_BIN=0");

    String variables =
        queryString(
            endpoint,
            "SELECT concat_ws('|', @@time_zone, @@div_precision_increment, @@autocommit + 0,"
                + " @@sql_log_bin + 0, @@sql_mode)");

    assertThat(variables).isEqualTo("+09:00|7|1|1|STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION");
    assertThat(endpoint.warnings()).hasSize(4);
  }

  @Test
  void idleTransactionTimeoutIsIgnoredWithWarning() {
    assertThat(overTcp("idle_transaction_timeout=600").warnings())
        .singleElement()
        .asString()
        .contains("idle_transaction_timeout has no effect");
  }

  @ParameterizedTest
  @CsvSource({
    "time_zoon=1, time_zoon",
    "time_zone=nowhere, rejects a session variable",
    "allowNativePasswords=false, allowNativePasswords",
    "tls=true, certif",
    "tls=true&allowFallbackToPlaintext=true, certif",
    "ssl-ca=CA, certif",
    "serverSslCert=CA, certif",
    "sslMode=REQUIRED&ssl-ca=CA, certif",
    "tls=skip-verify&serverSslCert=CA, certif"
  })
  void optionThatServerCannotSatisfyFailsPermanently(String query, String reason) throws Exception {
    String other =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=other")
            .setIsCertificateAuthority(true)
            .buildSelfSigned()
            .toTempCertChainPem()
            .toString();

    assertThatThrownBy(() -> overTcp(query.replace("=CA", "=" + other)).openExisting())
        .isInstanceOfSatisfying(
            LogException.class, e -> assertThat(Outages.isTransient(e)).isFalse())
        .hasMessageContaining(reason)
        .hasMessageNotContaining("s3cret");
  }
}
