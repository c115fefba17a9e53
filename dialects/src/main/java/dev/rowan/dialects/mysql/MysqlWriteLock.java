package dev.rowan.dialects.mysql;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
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

  /** Measures the rows that follow a known head. It takes the snapshot, so it locks the tables. */
  private static final String BACKLOG =
      MysqlReads.LOCK_TABLES
          + ";SELECT SUM(bytes) FROM (SELECT LENGTH(`key`) + COALESCE(LENGTH(value), 0) AS bytes"
          + " FROM log WHERE id > ? ORDER BY id LIMIT ?) l";

  /**
   * The maximum size of the changes that are read through the lock's own connection. The server
   * never considers that session idle while it is sending, so a download over a slow link would
   * block the other instances until it has finished.
   */
  private static final long BACKLOG_BYTES_MAX = 256 << 10;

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
   * Acquires the lock. The caller must call {@link #abandon} if this method fails.
   *
   * @param rows the number of rows that the caller is going to read
   * @return the lock's connection, or null if the changes must be read through another one, because
   *     they are large or because Galera can abort a transaction in the middle of a packet
   */
  @Nullable Connection acquire(Head known, int rows) throws SQLException, LogException {
    Connection connection = connections.take("acquiring the write lock in");
    held = connection;
    MysqlDatabase.setIdleTimeout(connection, MysqlAppend.BATCH_IDLE_TIMEOUT);
    // This also tells the pool to restore autocommit mode.
    connection.setAutoCommit(false);
    requestedNanos = System.nanoTime();
    boolean galera = MysqlSettings.isGalera(connection);
    try (PreparedStatement lock =
        connection.prepareStatement(galera ? LOCK : LOCK + ";" + BACKLOG)) {
      lock.setLong(1, known.position());
      lock.setLong(2, MysqlAppend.BATCH_IDLE_TIMEOUT.toSeconds());
      if (galera) {
        lock.execute();
        return null;
      }
      lock.setLong(3, RowId.last(known.revision()));
      lock.setInt(4, rows);
      lock.execute();
      var _ = MysqlChanges.nextCount(lock);
      return MysqlChanges.nextCount(lock) <= BACKLOG_BYTES_MAX ? connection : null;
    }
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
