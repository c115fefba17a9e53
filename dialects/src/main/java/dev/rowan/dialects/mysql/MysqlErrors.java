package dev.rowan.dialects.mysql;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.server.ServerErrors;
import java.sql.SQLException;
import java.util.regex.Pattern;

/** Classifies the error codes of MySQL, MariaDB and TiDB. */
final class MysqlErrors implements ServerErrors {
  private static final int DATABASE_MISSING = 1049;
  static final int DATABASE_EXISTS = 1007;
  static final int DUPLICATE = 1062;
  static final int NULL_REFUSED = 1048;
  private static final int TABLE_MISSING = 1146;
  private static final int PACKET_TOO_LARGE = 1153;
  private static final int BINLOG_CACHE_FULL = 1197;
  private static final int LOCK_WAIT_TIMEOUT = 1205;
  private static final int TRANSACTION_TOO_LARGE = 8004;
  private static final int ENTRY_TOO_LARGE = 8025;

  // Galera reports its limits with general error codes, so only these messages identify them.
  private static final String WRITE_SET_TOO_LARGE = "Maximum writeset size exceeded";
  private static final String WRITE_SET_ROWS_EXCEEDED = "wsrep_max_ws_rows exceeded";

  /**
   * Matches the number of the file system error ENOSPC as a separate word. The words around it
   * depend on the server's lc_messages.
   */
  private static final Pattern NO_SPACE = Pattern.compile("[ :：]28\\b");

  private static final String READ_ONLY =
      "the server does not accept writes; it is a replica, or has read_only set";

  static LogException.Unavailable readOnly() {
    // The cause carries the server's own error code, so that startup recognizes the outage as
    // transient.
    return new LogException.Unavailable(
        READ_ONLY, new SQLException("the server is read-only", "HY000", 1290));
  }

  @Override
  public LogException translate(SQLException e, String doing) {
    String message = message(e, doing);
    return switch (code(e)) {
      case 1021, 1114 -> new LogException.Full(message, e);
      // These are file system errors, whose messages include the operating system's error number.
      case 3, 1026, 1030 ->
          NO_SPACE.matcher(String.valueOf(e.getMessage())).find()
              ? new LogException.Full(message, e)
              : new LogException.Unavailable(message, e);
      case 1290, 1792, 1836 -> new LogException.Unavailable(doing + ": " + READ_ONLY, e);
      // These codes mean that a table or column is missing, a row already exists, or a page or
      // index is damaged.
      case TABLE_MISSING, 1054, DUPLICATE, 1194, 1712, 1877 -> new LogException.Corrupt(message, e);
      default -> new LogException.Unavailable(message, e);
    };
  }

  /**
   * {@inheritDoc}
   *
   * <p>If the server rejected a statement, the transaction never reached its commit. If the server
   * stopped, aborted the commit or didn't respond, the transaction may have committed first.
   */
  @Override
  public LogException translateAppend(SQLException e, String doing) {
    if (exceedsLimit(e)) {
      return new LogException.Rejected(message(e, doing), e);
    }
    return isDefiniteRejection(e)
        ? translate(e, doing)
        : new LogException.UnknownOutcome(message(e, doing), e);
  }

  private static boolean exceedsLimit(SQLException e) {
    return switch (code(e)) {
      case PACKET_TOO_LARGE, BINLOG_CACHE_FULL, TRANSACTION_TOO_LARGE, ENTRY_TOO_LARGE -> true;
      case 1105, 1180 -> says(e, WRITE_SET_TOO_LARGE) || says(e, WRITE_SET_ROWS_EXCEEDED);
      default -> false;
    };
  }

  private static boolean says(SQLException e, String text) {
    return String.valueOf(e.getMessage()).contains(text);
  }

  /**
   * Builds the error message. If the error suggests that a server limit was exceeded, adds the name
   * of that limit, which the server's own message omits.
   */
  private static String message(SQLException e, String doing) {
    String variable =
        switch (code(e)) {
          case 3100 -> "group_replication_transaction_size_limit, or has the primary changed";
          case PACKET_TOO_LARGE -> "max_allowed_packet";
          case TRANSACTION_TOO_LARGE -> "TiDB's txn-total-size-limit";
          case ENTRY_TOO_LARGE -> "TiDB's txn-entry-size-limit";
          default -> says(e, WRITE_SET_TOO_LARGE) ? "wsrep_max_ws_size" : "";
        };
    String hint = variable.isEmpty() ? "" : " (is it larger than " + variable + "?)";
    return doing + ": " + e.getMessage() + hint;
  }

  /**
   * Returns whether the error is known to occur before the commit. Any other error could come from
   * a proxy or a cluster member that stopped waiting for the commit.
   */
  private boolean isDefiniteRejection(SQLException e) {
    return switch (code(e)) {
      // These codes mean a file system error, or a limit on connections or memory.
      case 3, 1026, 1030, 1040, 1041, 1203, 4151 -> true;
      default ->
          isRetryable(e)
              || isReadOnly(e)
              || isLockTimeout(e)
              || isNotPermitted(e)
              // The remaining rejections report a full or damaged table.
              || !(translate(e, "") instanceof LogException.Unavailable);
    };
  }

  /**
   * Returns whether a commit failed with a code that Group Replication uses for conflicts between
   * members. The codes have other causes too, so they don't prove that nothing was committed.
   */
  static boolean suggestsCommitConflict(SQLException e) {
    return code(e) == 1180 || code(e) == 3101;
  }

  @Override
  public boolean isRetryable(SQLException e) {
    // The codes are a deadlock, MariaDB's snapshot conflict, and two kinds of TiDB write conflict.
    return switch (code(e)) {
      case 1213, 1020, 8002, 9007 -> true;
      default -> state(e).equals("40001");
    };
  }

  @Override
  public boolean isReadOnly(SQLException e) {
    return code(e) == 1290 || code(e) == 1792 || code(e) == 1836;
  }

  @Override
  public boolean isLockTimeout(SQLException e) {
    return code(e) == LOCK_WAIT_TIMEOUT;
  }

  @Override
  public boolean isTableMissing(SQLException e) {
    return code(e) == TABLE_MISSING;
  }

  @Override
  public boolean isDatabaseMissing(SQLException e) {
    return code(e) == DATABASE_MISSING;
  }

  @Override
  public boolean isNotPermitted(SQLException e) {
    return switch (code(e)) {
      case 1044, 1142, 1227, 1370 -> true;
      default -> false;
    };
  }

  /**
   * Returns the server's error code from an exception or its causes, or 0 if the server sent none.
   */
  static int code(SQLException e) {
    Throwable cause = e;
    while (cause instanceof SQLException error) {
      if (error.getErrorCode() != 0) {
        return error.getErrorCode();
      }
      cause = error.getCause();
    }
    return 0;
  }

  private static String state(SQLException e) {
    return e.getSQLState() == null ? "" : e.getSQLState();
  }
}
