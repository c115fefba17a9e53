package dev.rowan.dialects.server;

import dev.rowan.dialects.LogException;
import java.sql.SQLException;

/** Interprets a database server's error codes for the callers of the log. */
public interface ServerErrors {
  /**
   * Translates an error from a call that doesn't append anything, or that couldn't get a
   * connection.
   */
  LogException translate(SQLException e, String doing);

  /**
   * Translates an error from the statement that commits a batch. Only an error that the server
   * itself returned proves that nothing was appended. After any other error the outcome is unknown.
   */
  LogException translateAppend(SQLException e, String doing);

  /**
   * Returns whether the server rolled the transaction back because of a conflict with another one,
   * so that a retry may succeed.
   */
  boolean isRetryable(SQLException e);

  /** Returns whether the error means that the server doesn't accept writes. */
  boolean isReadOnly(SQLException e);

  /**
   * Returns whether a statement timed out waiting for a lock that may be local to this cluster
   * member.
   */
  default boolean isLockTimeout(SQLException e) {
    return false;
  }

  boolean isTableMissing(SQLException e);

  /** Returns whether a connection failed because the database doesn't exist. */
  boolean isDatabaseMissing(SQLException e);

  /** Returns whether the error means that the user is missing a privilege. */
  boolean isNotPermitted(SQLException e);
}
