package dev.rowan.dialects.postgres;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write lock: an advisory lock held by the appending transaction. The server grants it in
 * request order, and revokes it from an instance that stalls. The query that acquires the lock also
 * returns the other instances' changes, and the commit releases the lock, so an append under the
 * lock takes two round trips. Used by a single thread.
 */
final class PostgresWriteLock {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresWriteLock.class);

  /**
   * The time after which the server terminates the session that holds the lock, if the session is
   * idle or its client accepts no data.
   */
  private static final Duration HELD_MAX = Duration.ofSeconds(2);

  /**
   * The number of consecutive appends that may bypass the lock after waiting for it. Beyond that,
   * its holder has outlasted {@link #HELD_MAX}, so waiting would only delay every further append.
   */
  private static final long FUTILE_WAITS_MAX =
      HELD_MAX.dividedBy(SharedLog.WRITE_LOCK_WAIT_MAX) + 1;

  private static final String TRY_LOCK = "pg_try_advisory_xact_lock_shared";

  private final PostgresConnections connections;
  private final PostgresSchema schema;
  private final String lockQuery;
  private @Nullable Connection held;
  private boolean waited;
  private boolean bypassed;
  private boolean checkDenied;
  private boolean waitFailed;
  private int futileWaits;

  PostgresWriteLock(PostgresConnections connections, PostgresSchema schema) {
    this.connections = connections;
    this.schema = schema;
    // At READ COMMITTED, the query sees everything that was committed before the lock was granted.
    this.lockQuery =
        String.join(
            "; ",
            "SET TRANSACTION ISOLATION LEVEL READ COMMITTED",
            "SET LOCAL lock_timeout = " + SharedLog.WRITE_LOCK_WAIT_MAX.toMillis(),
            "SET LOCAL idle_in_transaction_session_timeout = " + HELD_MAX.toMillis(),
            "SET LOCAL tcp_user_timeout = " + HELD_MAX.toMillis(),
            // Planning takes longer than the query, so reuse one plan. It may have been made for
            // tiny tables, so it must use the indexes. The scan of the one-row store table then
            // has a penalty in its cost, which would trigger JIT compilation.
            "SET LOCAL plan_cache_mode = force_generic_plan",
            "SET LOCAL enable_seqscan = off",
            "SET LOCAL jit = off",
            "SELECT NOT pg_try_advisory_xact_lock(%1$s), pg_advisory_xact_lock(%1$s)"
                .formatted(schema.writeLock()),
            // Reset the lock timeout, so that the append itself runs with the usual one.
            "SET LOCAL lock_timeout TO DEFAULT",
            PostgresChanges.CHANGES_SINCE);
  }

  /**
   * Acquires the lock and returns the changes made since the caller's last known head. Returns null
   * if the lock could not be acquired.
   */
  PostgresChanges.@Nullable Found acquire(Head known, int rowsMax) {
    try {
      Connection connection = connections.take("acquiring the write lock in");
      held = connection;
      connection.setAutoCommit(false);
      PostgresChanges.Found found = lockAndRead(connection, known, rowsMax);
      waitFailed = false;
      futileWaits = 0;
      return found;
    } catch (SQLException e) {
      return proceedWithoutLock(
          new LogException.Unavailable("acquiring the write lock: " + e.getMessage(), e));
    } catch (LogException e) {
      return proceedWithoutLock(e);
    }
  }

  private PostgresChanges.Found lockAndRead(Connection connection, Head known, int rowsMax)
      throws SQLException, LogException {
    try (PreparedStatement select = connection.prepareStatement(schema.qualify(lockQuery))) {
      PostgresChanges.bind(select, known, rowsMax);
      select.execute();
      try (ResultSet lock = nextQueryResult(select)) {
        waited = lock.next() && lock.getBoolean(1);
      }
      try (ResultSet changes = nextQueryResult(select)) {
        return PostgresChanges.read(changes, known.clusterId());
      }
    }
  }

  /** Advances to the next result that has rows, skipping the results of SET statements. */
  private static ResultSet nextQueryResult(PreparedStatement select) throws SQLException {
    while (!select.getMoreResults()) {
      if (select.getUpdateCount() == -1) {
        throw new SQLException("the server returned too few results");
      }
    }
    return select.getResultSet();
  }

  private PostgresChanges.@Nullable Found proceedWithoutLock(LogException e) {
    LOG.atDebug().addKeyValue("error", e.getMessage()).log("appending without the write lock");
    waitFailed = true;
    release();
    connections.failed(e);
    return null;
  }

  /**
   * Returns an SQL expression that is false if another session holds or awaits the lock. It never
   * waits, so that a suspended lock holder can't block the append that evaluates it.
   */
  String isFreeSql() {
    return checkDenied ? "true" : TRY_LOCK + "(" + schema.writeLock() + ")";
  }

  /**
   * Disables {@link #isFreeSql} if the error shows that the role may not use advisory locks, and
   * returns whether it did so.
   */
  boolean disableCheckIfDenied(SQLException e) {
    if (checkDenied
        || !PostgresErrors.state(e).equals(PostgresErrors.NOT_PERMITTED)
        || !String.valueOf(e.getMessage()).contains(TRY_LOCK)) {
      return false;
    }
    checkDenied = true;
    LOG.atWarn()
        .addKeyValue("error", e.getMessage())
        .log("cannot use advisory locks, so this instance may delay the writes of other instances");
    return true;
  }

  /** Records the result of {@link #isFreeSql} in an append. */
  void noteAppend(boolean wasFree) {
    bypassed |= !wasFree;
    if (wasFree) {
      futileWaits = 0;
    } else if (waitFailed) {
      futileWaits++;
    }
    waitFailed = false;
  }

  /**
   * Returns whether the lock's holder is stalled in a way that the server doesn't detect, such as
   * in the middle of sending a statement. That lasts until an append finds the lock free.
   */
  boolean isStuck() {
    return futileWaits >= FUTILE_WAITS_MAX;
  }

  /** Returns whether an append has bypassed the lock since the last call. */
  boolean wasBypassed() {
    boolean was = bypassed;
    bypassed = false;
    return was;
  }

  /** Returns whether the last successful {@link #acquire} found the lock in use. */
  boolean waited() {
    return waited;
  }

  /** Hands over the connection that holds the lock, if there is one. The caller must close it. */
  @Nullable Connection claim() {
    Connection connection = held;
    held = null;
    return connection;
  }

  void release() {
    Connection connection = claim();
    if (connection != null) {
      try (connection) {
        connection.rollback();
        connection.setAutoCommit(true);
      } catch (SQLException e) {
        // The server has already terminated the session or soon will, which releases the lock.
        LOG.atDebug()
            .addKeyValue("error", e.getMessage())
            .log("the session that held the write lock was already closed");
      }
    }
  }
}
