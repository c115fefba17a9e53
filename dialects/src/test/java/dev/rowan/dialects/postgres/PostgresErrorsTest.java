package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LogException;
import java.io.IOException;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLState;
import org.postgresql.util.ServerErrorMessage;

/** Tests how the log classifies server errors and missing responses. */
final class PostgresErrorsTest {
  private static final PostgresErrors ERRORS = new PostgresErrors();

  private static SQLException serverError(String state) {
    return serverError("ERROR", state);
  }

  private static SQLException serverError(String severity, String state) {
    return new PSQLException(new ServerErrorMessage("S" + severity + "\0C" + state + "\0Mwhy\0"));
  }

  /** After these errors, nothing has been appended, and an immediate retry may succeed. */
  @ParameterizedTest
  @ValueSource(strings = {"40001", "40P01"})
  void serializationFailureAndDeadlockAreRetryable(String state) {
    assertThat(ERRORS.isRetryable(serverError(state))).isTrue();
    assertThat(ERRORS.translateAppend(serverError(state), "appending"))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("appending");
  }

  @ParameterizedTest
  @ValueSource(strings = {"53300", "57014", "55P03", "55000", "25P02"})
  void ordinaryServerErrorIsReportedAsUnavailable(String state) {
    assertThat(ERRORS.isRetryable(serverError(state))).isFalse();
    assertThat(ERRORS.translateAppend(serverError(state), "appending"))
        .isInstanceOf(LogException.Unavailable.class);
  }

  /**
   * These errors mean that the server is shutting down, that a proxy lost its connection, or that
   * the server itself doesn't know the outcome.
   */
  @ParameterizedTest
  @ValueSource(strings = {"57P01", "57P02", "08006", "08P01", "40003"})
  void shutdownOrLostConnectionMeansUnknownOutcome(String state) {
    assertThat(ERRORS.isRetryable(serverError(state))).isFalse();
    assertThat(ERRORS.translateAppend(serverError(state), "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
  }

  /**
   * Poolers report FATAL when they lose their server connection. PostgreSQL reports PANIC when it
   * can't flush a commit.
   */
  @ParameterizedTest
  @CsvSource({"FATAL, 58000", "FATAL, XX000", "FATAL, 53300", "PANIC, 58030", "PANIC, 53100"})
  void fatalOrPanicErrorMeansUnknownOutcome(String severity, String state) {
    assertThat(ERRORS.translateAppend(serverError(severity, state), "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
  }

  /**
   * The driver chains the connection failure to the earlier error. Rowan can't rely on the error's
   * severity alone, because the severity may be localized.
   */
  @Test
  void errorFollowedByLostConnectionMeansUnknownOutcome() {
    SQLException error = serverError("58000");
    error.setNextException(new PSQLException("lost", PSQLState.CONNECTION_FAILURE));

    assertThat(ERRORS.translateAppend(error, "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
  }

  /** The server terminates the session of an instance that stalls while holding the write lock. */
  @Test
  void idleInTransactionTimeoutIsReportedAsUnavailable() {
    assertThat(ERRORS.translateAppend(serverError("FATAL", "25P03"), "appending"))
        .isInstanceOf(LogException.Unavailable.class);
  }

  @Test
  void connectionResetMeansUnknownOutcome() {
    SQLException lost =
        new PSQLException("lost", PSQLState.CONNECTION_FAILURE, new IOException("reset"));

    assertThat(ERRORS.translateAppend(lost, "appending"))
        .isInstanceOf(LogException.UnknownOutcome.class);
  }

  @Test
  void serversOlderThanVersion13AreRejected() {
    assertThatCode(() -> PostgresDatabase.checkVersion(13, "postgres://h/db"))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> PostgresDatabase.checkVersion(12, "postgres://h/db"))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("is PostgreSQL 12; 13 or newer is required");
  }

  @Test
  void diskFullErrorIsReportedAsFull() {
    assertThat(ERRORS.translateAppend(serverError("53100"), "appending"))
        .isInstanceOf(LogException.Full.class);
  }

  /**
   * Concurrent appends can fail with a duplicate key error while an operator runs REINDEX
   * CONCURRENTLY.
   */
  @ParameterizedTest
  @ValueSource(strings = {"head", "meta"})
  void duplicateKeyInUpsertIsRetryable(String table) {
    SQLException met = serverError("ERROR\0t" + table, "23505");

    assertThat(ERRORS.isRetryable(met)).isTrue();
    assertThat(ERRORS.translateAppend(met, "appending"))
        .isInstanceOf(LogException.Unavailable.class);
    assertThat(ERRORS.isRetryable(serverError("ERROR\0tlog", "23505"))).isFalse();
    assertThat(ERRORS.translateAppend(serverError("ERROR\0tlog", "23505"), "appending"))
        .isInstanceOf(LogException.Corrupt.class);
  }

  @Test
  void valuesThatTheServerCannotStoreAreRejected() {
    assertThat(ERRORS.translateAppend(serverError("22021"), "appending"))
        .isInstanceOf(LogException.Rejected.class);
    assertThat(ERRORS.translateAppend(serverError("ERROR\0tmeta", "54000"), "appending"))
        .isInstanceOf(LogException.Rejected.class);
    assertThat(ERRORS.translateAppend(serverError("54000"), "appending"))
        .as("the server takes no more transactions before it is vacuumed")
        .isInstanceOf(LogException.Unavailable.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"42P01", "23505", "XX001"})
  void damagedSchemaOrDataIsReportedAsCorrupt(String state) {
    assertThat(ERRORS.translateAppend(serverError(state), "appending"))
        .isInstanceOf(LogException.Corrupt.class);
  }
}
