package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.LogException;
import dev.rowan.harness.Suite;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how server errors and lost connections are classified. */
@Suite.Ci
final class MysqlErrorsTest {
  private static final MysqlErrors ERRORS = new MysqlErrors();

  private static SQLException serverError(int code) {
    return new SQLException("why", "HY000", code);
  }

  /** After these errors, nothing has been appended, and an immediate retry may succeed. */
  @ParameterizedTest
  @ValueSource(ints = {1213, 1020, 8002, 9007})
  void deadlockOrWriteConflictIsRetryable(int code) {
    assertThat(ERRORS.isRetryable(serverError(code))).isTrue();
    assertThat(ERRORS.translateAppend(serverError(code), "appending"))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("appending");
  }

  /** Error 1205 is a lock wait timeout, after which an immediate retry is pointless. */
  @ParameterizedTest
  @ValueSource(ints = {1205, 1040, 1041, 1203, 4151})
  void rejectedAppendIsReportedAsUnavailableAndNotRetryable(int code) {
    assertThat(ERRORS.isRetryable(serverError(code))).isFalse();
    assertThat(ERRORS.isLockTimeout(serverError(code))).isEqualTo(code == 1205);
    assertThat(ERRORS.translateAppend(serverError(code), "appending"))
        .isInstanceOf(LogException.Unavailable.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1053, 1105, 1180, 1317, 1927, 2013, 3100, 3101, 4031, 8501, 9001})
  void interruptedAppendHasUnknownOutcome(int code) {
    assertThat(ERRORS.isRetryable(serverError(code))).isFalse();
    assertThat(ERRORS.translateAppend(serverError(code), "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
  }

  @Test
  void lostConnectionIsReportedAsUnknownOutcome() {
    assertThat(ERRORS.translateAppend(new SQLException("lost", "08S01", 2013), "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {1021, 1114})
  void diskOrTableFullErrorIsReportedAsFull(int code) {
    assertThat(ERRORS.translateAppend(serverError(code), "appending"))
        .isInstanceOf(LogException.Full.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Got error 28 \"No space left on device\"",
        "Error writing file './binlog.000001' (errno: 28 - No space left on device)",
        "Fehler 28 - 'No space left on device' (Speicher-Engine)",
        "28 - 'No space left on device' hibajelzes a tablakezelotol",
        "ストレージエンジンがエラー 28 - 'No space left on device' を返しました。"
      })
  void fileSystemOutOfSpaceErrorIsReportedAsFullInAnyLanguage(String message) {
    SQLException e = new SQLException("(conn=7) " + message, "HY000", 1030);

    assertThat(ERRORS.translateAppend(e, "appending")).isInstanceOf(LogException.Full.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(conn=28) Got error 5 - 'Input/output error' from storage engine",
        "Got error 128 - 'Key has been revoked' from storage engine",
        "Error writing file '/data/28/binlog.28' (errno: 5 - Input/output error)",
        "Error writing file '/tmp/MLfd=28' (errno: 5 - Input/output error)"
      })
  void otherFileSystemErrorIsReportedAsUnavailable(String message) {
    assertThat(ERRORS.translateAppend(new SQLException(message, "HY000", 1030), "appending"))
        .isInstanceOf(LogException.Unavailable.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {1153, 1197, 8004, 8025})
  void appendAboveSizeLimitIsReportedAsRejected(int code) {
    assertThat(ERRORS.translateAppend(serverError(code), "appending"))
        .isInstanceOf(LogException.Rejected.class);
  }

  @Test
  void errorMessageMentionsTransactionSizeLimit() {
    assertThat(ERRORS.translateAppend(serverError(3100), "appending"))
        .hasMessageContaining("group_replication_transaction_size_limit");
  }
}
