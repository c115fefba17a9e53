package dev.rowan.dialects.server;

import dev.rowan.dialects.LogException;
import java.sql.SQLException;

/** What a server's error codes mean to the caller of the log. */
public interface ServerErrors {
  /** Translates an error of a call that appends nothing, or that got no connection. */
  LogException translate(SQLException e, String doing);

  /**
   * Translates an error of the statement that commits a batch. Only an error that the server itself
   * answered proves that nothing was appended. After any other error the outcome is unknown.
   */
  LogException translateAppend(SQLException e, String doing);

  /** Whether the server rolled a transaction back because of another one. A retry may succeed. */
  boolean isRetryable(SQLException e);

  /** Whether the server takes no writes. */
  boolean isReadOnly(SQLException e);

  /**
   * Whether a statement waited too long for a lock that other members of a cluster may not have.
   */
  default boolean isLockedOut(SQLException e) {
    return false;
  }

  boolean isTableMissing(SQLException e);

  /** Whether a connection failed because the database doesn't exist. */
  boolean isDatabaseMissing(SQLException e);

  /** Whether the user lacks a right. */
  boolean isNotPermitted(SQLException e);
}
