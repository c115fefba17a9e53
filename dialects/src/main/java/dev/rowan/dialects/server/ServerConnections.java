package dev.rowan.dialects.server;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.LogException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections of one instance: a small pool. A long call takes one of its connections for good,
 * and the pool grows by one meanwhile. So a long call gets an idle connection if the server allows
 * no more. Any thread.
 */
public abstract class ServerConnections implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ServerConnections.class);

  private final ServerDatabase database;
  private final HikariDataSource pool;

  /** The connections of running long calls. */
  private final Set<Connection> longCalls = ConcurrentHashMap.newKeySet();

  private volatile boolean interrupted;

  /** Long calls leave one connection to requests. */
  private final Semaphore longCallsLeft;

  /** The pool's size without a limit. Guarded by this object. */
  private int wanted = Pool.CONNECTIONS;

  protected ServerConnections(ServerDatabase database, HikariDataSource pool) {
    this.database = database;
    this.pool = pool;
    longCallsLeft = new Semaphore(database.poolMax() - 1, true);
  }

  /** What is done with a connection. */
  public interface Call<T> {
    T with(Connection connection) throws SQLException, LogException;
  }

  /** Takes note that a call failed, or that the pool had no connection for it. */
  protected void failed(LogException failure) {}

  /**
   * Whether a connection may go back to the pool after a call failed on it. Otherwise it is closed.
   * The pool rolls back the transactions that the driver knows of.
   */
  protected boolean isUsableAfter(LogException failure, Connection connection) {
    return true;
  }

  /** Ends long calls, for the server too. */
  protected abstract void abort(Set<Connection> calls);

  /**
   * Makes a call on a connection of the pool.
   *
   * @param doing what fails if the call does, as in "reading"
   */
  public final <T> T call(String doing, Call<T> call) throws LogException {
    return call(take(doing), doing, call);
  }

  /** Makes a call on a connection that was taken from the pool, and gives the connection back. */
  public final <T> T call(Connection taken, String doing, Call<T> call) throws LogException {
    boolean usable = false;
    try {
      T result = translated(taken, doing, call);
      usable = true;
      return result;
    } catch (LogException e) {
      failed(e);
      usable = isUsableAfter(e, taken);
      throw e;
    } finally {
      if (usable) {
        close(taken);
      } else {
        pool.evictConnection(taken);
      }
    }
  }

  private <T> T translated(Connection connection, String doing, Call<T> call) throws LogException {
    try {
      return call.with(connection);
    } catch (SQLException e) {
      throw translate(e, doing);
    }
  }

  private LogException translate(SQLException e, String doing) {
    return database.errors().translate(e, doing + " " + database.name());
  }

  /** Makes a call that may keep the server busy for longer than a client waits. */
  public final <T> T slowCall(String doing, Call<T> call) throws LogException {
    return call(
        doing,
        connection -> {
          waitLonger(connection);
          return call.with(connection);
        });
  }

  private static void waitLonger(Connection connection) throws SQLException {
    // Another limit is the endpoint's own. The pool resets it.
    if (connection.getNetworkTimeout() == ServerDatabase.ANSWER_MAX.toMillis()) {
      connection.setNetworkTimeout(Runnable::run, (int) ServerDatabase.SLOW_ANSWER_MAX.toMillis());
    }
  }

  /** Lets the pool grow, so that slow reads of the history take no connection from requests. */
  final void addForHistory() {
    grow(Pool.HISTORY_CONNECTIONS);
  }

  private synchronized void grow(int connections) {
    wanted += connections;
    pool.setMaximumPoolSize(Math.min(wanted, database.poolMax()));
  }

  /** Closes the idle connections, before work that connects by itself. */
  final void closeIdle() {
    pool.getHikariPoolMXBean().softEvictConnections();
  }

  /** Makes a call that {@link #interrupt} ends, on a connection of its own. */
  public final <T> T longCall(String doing, Call<T> call) throws LogException {
    Connection connection = connect(doing);
    longCalls.add(connection);
    try {
      if (interrupted) {
        throw translate(new SQLException("the server stops"), doing);
      }
      return translated(connection, doing, call);
    } finally {
      longCalls.remove(connection);
      release(connection);
    }
  }

  /** Takes a connection for long work. The caller passes it to {@link #release}. */
  final Connection connect(String doing) throws LogException {
    checkOpen();
    awaitLongCalls(doing);
    grow(1);
    try {
      return prepared(doing);
    } catch (LogException | RuntimeException e) {
      endLongCall();
      throw e;
    }
  }

  private void awaitLongCalls(String doing) throws LogException {
    try {
      if (!longCallsLeft.tryAcquire(ServerDatabase.SLOW_ANSWER_MAX.toSeconds(), TimeUnit.SECONDS)) {
        throw translate(
            new SQLTransientException(
                "other long work uses all connections; raise " + ServerDatabase.CONNECTIONS_MAX),
            doing);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw translate(new SQLException("interrupted", e), doing);
    }
  }

  /** Skips the pool's connections that the server has closed. */
  private Connection prepared(String doing) throws LogException {
    for (int idle = pool.getHikariPoolMXBean().getIdleConnections(); ; idle--) {
      Connection connection = take(doing);
      try {
        waitLonger(connection);
        database.prepareLongWork(connection);
        return connection;
      } catch (SQLException e) {
        pool.evictConnection(connection);
        if (idle <= 0 || interrupted) {
          throw translate(e, doing);
        }
      }
    }
  }

  /** Closes the connection of long work, after which the server rolls back what isn't committed. */
  final void release(Connection connection) {
    pool.evictConnection(connection);
    endLongCall();
  }

  private void endLongCall() {
    grow(-1);
    longCallsLeft.release();
  }

  /** Ends all long calls, also those that begin later. */
  final void interrupt() {
    interrupted = true;
    abort(longCalls);
  }

  /** Takes a connection out of the pool. The caller closes it. */
  public final Connection take(String doing) throws LogException {
    checkOpen();
    try {
      return pool.getConnection();
    } catch (SQLException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      LogException failure =
          new LogException.Unavailable(
              doing + " " + database.name() + ": no connection: " + cause.getMessage(), e);
      failed(failure);
      throw failure;
    }
  }

  /** Gives a connection back to the pool. A failure undoes nothing. */
  private static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.debug("closing a connection failed", e);
    }
  }

  final void checkOpen() {
    if (pool.isClosed()) {
      throw new IllegalStateException("the log is closed");
    }
  }

  @Override
  public final void close() {
    pool.close();
  }
}
