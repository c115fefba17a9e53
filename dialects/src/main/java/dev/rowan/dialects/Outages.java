package dev.rowan.dialects;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes an outage that ends by itself, such as a failover, from a rejection that lasts
 * until somebody changes something.
 */
public final class Outages {
  /**
   * SQLSTATEs of PostgreSQL: no connection; a pooler without its server; too many connections;
   * shutdown, crash, start; a standby, until it is promoted.
   */
  private static final Set<String> STATES =
      Set.of("08001", "08P01", "53300", "57P01", "57P02", "57P03", "25006");

  /**
   * Error codes of MySQL and MariaDB: too many connections in total or for this user; shutdown; a
   * Galera node that isn't ready; a lock, such as a backup's; a replica, until it is promoted.
   */
  private static final Set<Integer> CODES =
      Set.of(1040, 1047, 1053, 1203, 1205, 1226, 1290, 1792, 1836);

  /**
   * PgBouncer's message about an option of the endpoint. It has the same SQLSTATE as a server that
   * is unavailable.
   */
  private static final String PARAMETER_REFUSED = "unsupported startup parameter";

  /** The message of MariaDB's driver about a login that took too long. It has no code. */
  private static final String SLOW_LOGIN = "reached during authentication phase";

  /** PostgreSQL's SQLSTATEs for a missing database, schema and table. */
  private static final Set<String> MISSING_STATES = Set.of("3D000", "3F000", "42P01");

  /** MySQL's codes for a missing database and table. */
  private static final Set<Integer> MISSING_CODES = Set.of(1049, 1146);

  private Outages() {}

  /** Whether the same call may succeed later, without a change by anybody. */
  public static boolean mayPass(LogException failure) {
    if (!(failure instanceof LogException.Unavailable)) {
      return false;
    }
    boolean passing = false;
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof SSLException) {
        // A rejected certificate stays rejected. A connection that broke during the handshake may
        // work again.
        return brokeOff(cause.getCause());
      }
      if (cause instanceof IOException) {
        return true;
      }
      if (cause instanceof SQLException error) {
        // The innermost error says the most: the pool and Flyway wrap it.
        passing = mayPass(error);
      }
    }
    return passing;
  }

  /** Whether a failure shows that a store's file, database or tables are missing. */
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

  private static boolean brokeOff(@Nullable Throwable cause) {
    return cause instanceof IOException && !(cause instanceof SSLException);
  }

  private static boolean mayPass(SQLException error) {
    if (String.valueOf(error.getMessage()).contains(PARAMETER_REFUSED)) {
      return false;
    }
    return error instanceof SQLTransientException
        || String.valueOf(error.getMessage()).contains(SLOW_LOGIN)
        || CODES.contains(error.getErrorCode())
        || (error.getSQLState() != null && STATES.contains(error.getSQLState()));
  }
}
