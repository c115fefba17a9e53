package dev.rowan.dialects.mysql;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transaction that locks the end of the head table, so that other instances' appends wait until
 * this instance has appended in the same transaction. The server terminates the session if the
 * instance stalls. Used by a single thread.
 */
final class MysqlWriteLock {
  private static final Logger LOG = LoggerFactory.getLogger(MysqlWriteLock.class);

  /**
   * At REPEATABLE READ, the query also locks the gap after the last row. MariaDB's snapshot
   * isolation would make it fail whenever it has to wait for an append. It locks nothing if a proxy
   * has discarded the idle timeout.
   */
  private static final String LOCK =
      "SET SESSION autocommit = 0 /*M!110402 , SESSION innodb_snapshot_isolation = OFF */;"
          + "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;START TRANSACTION;"
          + "SELECT COUNT(*) FROM head WHERE position >= ? AND @@wait_timeout <= ? FOR UPDATE";

  /**
   * How long the lock remains usable. If the server terminated the session just before an append,
   * the append's outcome would be unknown.
   */
  private static final Duration USABLE = MysqlAppend.BATCH_IDLE_TIMEOUT.minusMillis(500);

  private final MysqlConnections connections;
  private @Nullable Connection held;
  private long requestedNanos;

  MysqlWriteLock(MysqlConnections connections) {
    this.connections = connections;
  }

  /**
   * Acquires the lock, and returns its connection. The caller must call {@link #abandon} if this
   * method fails.
   */
  Connection acquire(Head known) throws SQLException, LogException {
    Connection connection = connections.take("acquiring the write lock in");
    held = connection;
    MysqlDatabase.setIdleTimeout(connection, MysqlAppend.BATCH_IDLE_TIMEOUT);
    // This also tells the pool to restore autocommit mode.
    connection.setAutoCommit(false);
    requestedNanos = System.nanoTime();
    try (PreparedStatement lock = connection.prepareStatement(LOCK)) {
      lock.setLong(1, known.position());
      lock.setLong(2, MysqlAppend.BATCH_IDLE_TIMEOUT.toSeconds());
      lock.execute();
    }
    return connection;
  }

  /**
   * Hands over the connection that holds the lock, if there is one. It is not in autocommit mode.
   * The caller must reset and close it.
   */
  @Nullable Connection claim() {
    if (held != null && System.nanoTime() - requestedNanos > USABLE.toNanos()) {
      release();
    }
    Connection connection = held;
    held = null;
    return connection;
  }

  /** Releases the lock by closing its connection, which may have unread results after a failure. */
  void abandon() {
    if (held != null) {
      connections.evict(held);
      held = null;
    }
  }

  void release() {
    Connection claimed = held;
    held = null;
    if (claimed == null) {
      return;
    }
    try {
      connections.call(
          claimed,
          "releasing the write lock in",
          connection -> {
            MysqlAppend.reset(connection);
            return connection;
          });
    } catch (LogException e) {
      // The connection has been closed, which also releases the lock.
      LOG.atDebug()
          .addKeyValue("error", e.getMessage())
          .log("lost the session with the write lock");
    }
  }
}
