package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LogException;
import dev.rowan.harness.Suite;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Suite.Databases
final class MysqlServerTest {
  private static final MysqlErrors ERRORS = new MysqlErrors();

  private static final Map<String, String> VARIABLES = Map.of("max_allowed_packet", "67108864");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "8.0.43",
        "8.4.6-0ubuntu1",
        "9.5.0",
        "11.4.5-MariaDB",
        "10.6.21-MariaDB-log",
        "8.0.11-TiDB-v8.5.1",
        "5.7.25-TiDB-v6.5.0"
      })
  void supportedVersionsAreAccepted(String version) {
    assertThatCode(() -> new MysqlServer(version, VARIABLES).check("mysql://h/db"))
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(strings = {"5.7.44", "10.5.28-MariaDB"})
  void unsupportedVersionsAreRejected(String version) {
    assertThatThrownBy(() -> new MysqlServer(version, VARIABLES).check("mysql://h/db"))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining(version);
  }

  /**
   * The cases are a replica, a server on a read-only disk, and a Galera node that is disconnected
   * from its cluster.
   */
  @ParameterizedTest
  @CsvSource({"read_only, ON", "innodb_read_only, ON", "wsrep_ready, OFF"})
  void readOnlyServerIsDetectedFromItsVariables(String variable, String value) {
    String other = value.equals("ON") ? "OFF" : "ON";

    assertThat(new MysqlSettings(Map.of(variable, value)).acceptsWrites()).isFalse();
    assertThat(new MysqlSettings(Map.of(variable, other)).acceptsWrites()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "EVENTUAL, BEFORE",
    "BEFORE_ON_PRIMARY_FAILOVER, BEFORE",
    "AFTER, BEFORE_AND_AFTER",
    "BEFORE,",
    "BEFORE_AND_AFTER,"
  })
  void weakGroupReplicationConsistencyLevelIsRaised(String level, String wanted) {
    var settings = new MysqlSettings(Map.of("group_replication_consistency", level));

    assertThat(settings.groupConsistency()).isEqualTo(wanted);
  }

  @Test
  void outcomeIsUnknownUnlessServerRejectedTheAppend() {
    SQLException killed = new SQLException("killed", "70100", 1927);
    SQLException gone = new SQLException("gone", "08000", 0);
    SQLException deadlock = new SQLException("deadlock", "40001", 1213);
    SQLException full = new SQLException("The table 'log' is full", "HY000", 1114);

    assertThat(ERRORS.translateAppend(killed, "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
    assertThat(ERRORS.translateAppend(gone, "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
    assertThat(ERRORS.translateAppend(deadlock, "appending"))
        .isInstanceOf(LogException.Unavailable.class);
    assertThat(ERRORS.translateAppend(full, "appending")).isInstanceOf(LogException.Full.class);
    assertThat(ERRORS.isRetryable(deadlock)).isTrue();
    assertThat(ERRORS.isRetryable(new SQLException("conflict", "HY000", 9007))).isTrue();
  }
}
