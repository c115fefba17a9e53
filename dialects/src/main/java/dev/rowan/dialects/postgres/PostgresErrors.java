package dev.rowan.dialects.postgres;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.server.ServerErrors;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/** Interprets PostgreSQL's error codes. */
final class PostgresErrors implements ServerErrors {
  private static final String DATABASE_MISSING = "3D000";
  static final String DATABASE_EXISTS = "42P04";
  static final String ROW_EXISTS = "23505";
  static final String READ_ONLY = "25006";
  private static final String TABLE_MISSING = "42P01";
  static final String NOT_PERMITTED = "42501";

  /** The server's pg_hba.conf rejects this user, at least for this database. */
  private static final String NOT_ADMITTED = "28000";

  private static final String CONNECTION_FAILURE = "08006";
  private static final String DISK_FULL = "53100";
  private static final String SERIALIZATION_FAILURE = "40001";
  private static final String DEADLOCK = "40P01";
  private static final String COMPLETION_UNKNOWN = "40003";
  private static final String IDLE_IN_TRANSACTION = "25P03";

  /**
   * The severities that terminate a session. A pooler reports FATAL, with its own error code, when
   * it loses its server connection or times out waiting for the server. PostgreSQL reports PANIC
   * when it can't flush a commit.
   */
  private static final Set<String> FATAL_SEVERITIES = Set.of("FATAL", "PANIC");

  /** The tables that are written with ON CONFLICT. */
  private static final Set<String> UPSERTED = Set.of("head", "meta");

  @Override
  public LogException translate(SQLException e, String doing) {
    String message = describe(e, doing);
    return switch (state(e)) {
      case DISK_FULL -> new LogException.Full(message, e);
      case READ_ONLY ->
          new LogException.Unavailable(
              doing
                  + ": the server does not accept writes; it is a standby, or a logical subscriber"
                  + " whose subscription hasn't been dropped, or "
                  + "default_transaction_read_only is set for the database or the user",
              e);
      // These codes mean that a table or column is missing, a row already exists, or a page or
      // index is corrupt.
      case TABLE_MISSING, "42703", ROW_EXISTS, "XX001", "XX002" ->
          isUpsertCollision(e)
              ? new LogException.Unavailable(message, e)
              : new LogException.Corrupt(message, e);
      default -> new LogException.Unavailable(message, e);
    };
  }

  /**
   * {@inheritDoc}
   *
   * <p>An ERROR from the server itself means that the statement was rolled back. In all other cases
   * the commit may have succeeded: the connection was lost, the server is shutting down, or a proxy
   * responded on behalf of a server that it can't reach any more.
   */
  @Override
  public LogException translateAppend(SQLException e, String doing) {
    if (isDefiniteFailure(e)) {
      return rejectsContent(e)
          ? new LogException.Rejected(doing + ": " + e.getMessage(), e)
          : translate(e, doing);
    }
    return new LogException.UnknownOutcome(describe(e, doing), e);
  }

  /** Names a response timeout explicitly, because the driver reports it as a failure to send. */
  private static String describe(SQLException e, String doing) {
    return e.getCause() instanceof SocketTimeoutException && state(e).equals(CONNECTION_FAILURE)
        ? doing
            + ": the server did not respond in time; it may be unreachable, or waiting for a lock, its disk or a synchronous standby"
        : doing + ": " + e.getMessage();
  }

  /**
   * Returns whether the error means that the server can't store a value. That is true for SQLSTATE
   * class 22, and for class 54 errors that name a table. Other class 54 errors indicate a
   * server-wide problem, such as an overdue vacuum.
   */
  private static boolean rejectsContent(SQLException e) {
    return state(e).startsWith("22") || (state(e).startsWith("54") && !table(e).isEmpty());
  }

  /** Returns the table named in the server's error, or an empty string if there is none. */
  private static String table(SQLException e) {
    ServerErrorMessage answer =
        e instanceof PSQLException error ? error.getServerErrorMessage() : null;
    String table = answer == null ? null : answer.getTable();
    return table == null ? "" : table;
  }

  private static boolean isDefiniteFailure(SQLException e) {
    String state = state(e);
    if (state.equals(IDLE_IN_TRANSACTION)) {
      // The server terminated the session before the statement reached it.
      return true;
    }
    return e instanceof PSQLException error
        && error.getServerErrorMessage() != null
        && !FATAL_SEVERITIES.contains(String.valueOf(error.getServerErrorMessage().getSeverity()))
        && !connectionLost(e)
        && !state.startsWith("57P")
        && !state.equals(COMPLETION_UNKNOWN);
  }

  /**
   * Returns whether the error, or any error that the driver chained to it, reports a lost
   * connection.
   */
  private static boolean connectionLost(SQLException e) {
    for (SQLException each = e; each != null; each = each.getNextException()) {
      if (String.valueOf(each.getSQLState()).startsWith("08")) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean isRetryable(SQLException e) {
    return switch (state(e)) {
      case SERIALIZATION_FAILURE, DEADLOCK -> true;
      default -> isUpsertCollision(e);
    };
  }

  /**
   * Returns whether two appends collided in INSERT ... ON CONFLICT while the operator was
   * rebuilding an index with REINDEX CONCURRENTLY. Up to PostgreSQL 18, one of the appends may then
   * fail with a duplicate key error.
   */
  private static boolean isUpsertCollision(SQLException e) {
    return state(e).equals(ROW_EXISTS) && UPSERTED.contains(table(e));
  }

  @Override
  public boolean isTableMissing(SQLException e) {
    return state(e).equals(TABLE_MISSING);
  }

  @Override
  public boolean isDatabaseMissing(SQLException e) {
    return state(e).equals(DATABASE_MISSING);
  }

  @Override
  public boolean isNotPermitted(SQLException e) {
    return state(e).equals(NOT_PERMITTED) || state(e).equals(NOT_ADMITTED);
  }

  @Override
  public boolean isReadOnly(SQLException e) {
    return state(e).equals(READ_ONLY);
  }

  /**
   * Throws if a commit's wait for the synchronous standbys was cancelled. The server commits
   * anyway, and reports only a warning.
   */
  static void checkReplicated(Statement statement) throws SQLException {
    for (SQLWarning each = statement.getWarnings(); each != null; each = each.getNextWarning()) {
      ServerErrorMessage message =
          each instanceof PSQLWarning warning ? warning.getServerErrorMessage() : null;
      if (message != null && "SyncRepWaitForLSN".equals(message.getRoutine())) {
        throw new SQLTransientException(
            "the wait for a synchronous standby was cancelled", COMPLETION_UNKNOWN);
      }
    }
  }

  /** Returns the SQLSTATE of the error or of its cause, or an empty string if there is none. */
  static String state(SQLException e) {
    @Nullable Throwable cause = e;
    while (cause instanceof SQLException error) {
      if (error.getSQLState() != null) {
        return error.getSQLState();
      }
      cause = error.getCause();
    }
    return "";
  }
}
