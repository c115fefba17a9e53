package dev.rowan.dialects;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a transient outage, such as a failover, from a failure that persists until an
 * operator intervenes.
 */
public final class Outages {
  /**
   * PostgreSQL's SQLSTATEs for transient failures: the connection failed; a pooler can't reach its
   * server; there are too many connections; the server is shutting down, has crashed or is
   * starting; the server is a standby that hasn't been promoted yet.
   */
  private static final Set<String> TRANSIENT_STATES =
      Set.of("08001", "08P01", "53300", "57P01", "57P02", "57P03", "25006");

  /**
   * The MySQL and MariaDB error codes for transient failures: there are too many connections in
   * total or for this user; the server is shutting down; a Galera node isn't ready; a lock is held,
   * for example by a backup; the server is a replica that hasn't been promoted yet; a Group
   * Replication member isn't online, or can't reach its group.
   */
  private static final Set<Integer> TRANSIENT_CODES =
      Set.of(1040, 1047, 1053, 1203, 1205, 1226, 1290, 1792, 1836, 3796, 3797);

  /**
   * PgBouncer's message when it rejects a connection parameter. The SQLSTATE is the same as for an
   * unavailable server.
   */
  private static final String PARAMETER_REFUSED = "unsupported startup parameter";

  /** The MariaDB driver's message for a login timeout, which has no error code. */
  private static final String SLOW_LOGIN = "reached during authentication phase";

  /** PostgreSQL's SQLSTATEs for a missing database, schema and table. */
  private static final Set<String> MISSING_STATES = Set.of("3D000", "3F000", "42P01");

  /** MySQL's codes for a missing database and table. */
  private static final Set<Integer> MISSING_CODES = Set.of(1049, 1146);

  private Outages() {}

  /**
   * Returns whether the failure is transient, so that the same call may succeed later without
   * operator action.
   */
  public static boolean isTransient(LogException failure) {
    if (!(failure instanceof LogException.Unavailable)) {
      return false;
    }
    boolean transientFailure = false;
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof SSLException) {
        // A rejected certificate will be rejected again, but a connection that broke during the
        // handshake may succeed on a retry.
        return isBrokenConnection(cause.getCause());
      }
      if (cause instanceof IOException) {
        return true;
      }
      if (cause instanceof SQLException error) {
        // The innermost error is the most specific, because the pool and Flyway only wrap it.
        transientFailure = isTransient(error);
      }
    }
    return transientFailure;
  }

  /** Returns whether a failure indicates that the store's file, database or tables are missing. */
  public static boolean isStoreMissing(LogException failure) {
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof NoSuchFileException) {
        return true;
      }
      if (cause instanceof SQLException error
          && (MISSING_CODES.contains(error.getErrorCode())
              || MISSING_STATES.contains(String.valueOf(error.getSQLState())))) {
        return true;
      }
    }
    return failure instanceof LogException.Vanished;
  }

  private static boolean isBrokenConnection(@Nullable Throwable cause) {
    return cause instanceof IOException && !(cause instanceof SSLException);
  }

  private static boolean isTransient(SQLException error) {
    if (String.valueOf(error.getMessage()).contains(PARAMETER_REFUSED)) {
      return false;
    }
    return error instanceof SQLTransientException
        || String.valueOf(error.getMessage()).contains(SLOW_LOGIN)
        || TRANSIENT_CODES.contains(error.getErrorCode())
        || (error.getSQLState() != null && TRANSIENT_STATES.contains(error.getSQLState()));
  }
}
