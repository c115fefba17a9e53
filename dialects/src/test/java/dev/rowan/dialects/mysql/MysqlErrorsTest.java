package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.LogException;
import dev.rowan.harness.Suite;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the log concludes from a server's error, or from its silence. */
@Suite.Ci
final class MysqlErrorsTest {
  private static final MysqlErrors ERRORS = new MysqlErrors();

  private static SQLException said(int code) {
    return new SQLException("why", "HY000", code);
  }

  /** Nothing was appended, and an immediate retry may succeed. */
  @ParameterizedTest
  @ValueSource(ints = {1213, 1020, 8002, 9007})
  void whatIsRolledBackForAnothersSakeWasNotAppended(int code) {
    assertThat(ERRORS.isRetryable(said(code))).isTrue();
    assertThat(ERRORS.translateAppend(said(code), "appending"))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("appending");
  }

  /** 1205 is a timeout for a lock, after which an immediate retry makes no sense. */
  @ParameterizedTest
  @ValueSource(ints = {1205, 1040, 1041, 1203, 4151})
  void whatTheServerRejectsWasNotAppended(int code) {
    assertThat(ERRORS.isRetryable(said(code))).isFalse();
    assertThat(ERRORS.isLockedOut(said(code))).isEqualTo(code == 1205);
    assertThat(ERRORS.translateAppend(said(code), "appending"))
        .isInstanceOf(LogException.Unavailable.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1053, 1317, 1927, 4031, 8501})
  void whatWasCutOffMayHaveBeenAppended(int code) {
    assertThat(ERRORS.isRetryable(said(code))).isFalse();
    assertThat(ERRORS.translateAppend(said(code), "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
  }

  @Test
  void connectionThatIsLostTellsNothing() {
    assertThat(ERRORS.translateAppend(new SQLException("lost", "08S01", 2013), "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {1021, 1114})
  void wantOfSpaceIsFull(int code) {
    assertThat(ERRORS.translateAppend(said(code), "appending"))
        .isInstanceOf(LogException.Full.class);
  }

  @Test
  void fileSystemWithoutSpaceIsFull() {
    SQLException e = new SQLException("Got error 28 \"No space left on device\"", "HY000", 1030);

    assertThat(ERRORS.translateAppend(e, "appending")).isInstanceOf(LogException.Full.class);
  }

  @Test
  void limitOfATransactionIsNamed() {
    assertThat(ERRORS.translateAppend(said(3100), "appending"))
        .hasMessageContaining("group_replication_transaction_size_limit");
  }
}
