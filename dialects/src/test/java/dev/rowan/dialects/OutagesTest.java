package dev.rowan.dialects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.rowan.dialects.endpoint.Endpoint;
import java.io.EOFException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class OutagesTest {
  @ParameterizedTest
  @ValueSource(strings = {"postgres", "mysql"})
  void refusedConnectionIsTransient(String scheme) throws Exception {
    int port;
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    Endpoint endpoint = Endpoint.parse(scheme + "://a:b@127.0.0.1:" + port + "/c", Path.of("."));

    LogException rejected =
        catchThrowableOfType(LogException.class, () -> endpoint.open(false).close());

    assertThat(Outages.isTransient(rejected)).as("%s", rejected).isTrue();
  }

  @Test
  void loginTimeoutIsTransient() {
    var slow = new SQLException("connectTimeout (5000ms) reached during authentication phase");
    assertThat(Outages.isTransient(new LogException.Unavailable("connecting", slow))).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "08001, 0, true", // PostgreSQL: no primary among the hosts
    "08P01, 0, true", // PgBouncer: server unreachable
    "53300, 0, true", // PostgreSQL: too many connections
    "57P03, 0, true", // PostgreSQL: starting up
    "08004, 1040, true", // MySQL: too many connections
    "08S01, 1053, true", // MySQL: shutting down
    "HY000, 1205, true", // MySQL: a backup holds a lock
    "HY000, 3796, true", // Group Replication: the member is not online
    "HY000, 3797, true", // Group Replication: the group did not respond
    "28P01, 0, false", // PostgreSQL: wrong password
    "28000, 1045, false", // MySQL: wrong password
    "42501, 0, false", // PostgreSQL: permission denied
    "42000, 1044, false", // MySQL: permission denied
    "08006, 0, false", // the certificate is for a different host
    ", 0, false"
  })
  void serverErrorCodeDeterminesWhetherFailureIsTransient(
      String state, int code, boolean isTransient) {
    assertThat(isTransient(new SQLException("", state, code))).isEqualTo(isTransient);
    assertThat(
            isTransient(new SQLTransientConnectionException("", new SQLException("", state, code))))
        .isEqualTo(isTransient);
  }

  @Test
  void rejectedCertificateIsPermanentButBrokenHandshakeIsTransient() {
    var rejected = new SSLHandshakeException("", new CertificateException());
    var broken = new SSLHandshakeException("", new EOFException());

    assertThat(isTransient(new SQLException("", "08006", rejected))).isFalse();
    assertThat(isTransient(new SQLException("", "08006", broken))).isTrue();
  }

  /** PgBouncer uses the same SQLSTATE for all its errors. */
  @Test
  void optionRejectedByPoolerIsPermanentFailure() {
    String message = "FATAL: unsupported startup parameter: options";

    assertThat(isTransient(new SQLException(message, "08P01"))).isFalse();
  }

  @Test
  void corruptionIsNotTransient() {
    assertThat(Outages.isTransient(new LogException.Corrupt("", new SQLException("", "08001"))))
        .isFalse();
  }

  private static boolean isTransient(SQLException error) {
    return Outages.isTransient(new LogException.Unavailable("", error));
  }
}
