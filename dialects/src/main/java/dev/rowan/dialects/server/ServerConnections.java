package dev.rowan.dialects.server;

import static java.util.Objects.requireNonNullElse;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.LogException;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections of one instance: a small pool. A long call takes one of its connections for good,
 * and the pool grows by one meanwhile. So a long call gets an idle connection if the server allows
 * no more. Any thread.
 */
public abstract class ServerConnections implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ServerConnections.class);

  /** Pause between two renewals after failures: a database may take no writes for hours. */
  private static final Duration RENEWAL_PAUSE = Duration.ofSeconds(2);

  /** Pause between two tests of a server that is unreachable. */
  private static final Duration TEST_PAUSE = Duration.ofMillis(200);

  /** How long a call waits for another one's test. */
  private static final Duration TEST_WAIT = Duration.ofSeconds(3);

  private final ServerDatabase database;
  private final HikariDataSource pool;

  /** The connections of running long calls. */
  private final Set<Connection> longCalls = ConcurrentHashMap.newKeySet();

  private volatile boolean interrupted;

  private final ReentrantLock testing = new ReentrantLock();
  private volatile @Nullable SQLException lastFailure;
  private volatile long testedNanos;
  private final Runnable renewal;
  private final AtomicLong renewedNanos =
      new AtomicLong(System.nanoTime() - RENEWAL_PAUSE.toNanos());

  /** Long calls leave one connection to requests. */
  private final Semaphore longCallsLeft;

  /** The pool's size without a limit. Guarded by this object. */
  private int wanted = Pool.CONNECTIONS;

  /**
   * @param renewal renews what else is connected to the server
   */
  protected ServerConnections(ServerDatabase database, HikariDataSource pool, Runnable renewal) {
    this.database = database;
    this.pool = pool;
    this.renewal = renewal;
    longCallsLeft = new Semaphore(database.poolMax() - 1, true);
    database.hosts().watch(database.login(), this::renew);
  }

  /** What is done with a connection. */
  public interface Call<T> {
    T with(Connection connection) throws SQLException, LogException;
  }

  /**
   * Renews the connections if a failure means that another server may be the primary. The pool may
   * be full of connections to the former one.
   */
  public final void failed(LogException failure) {
    failed(failure, failure instanceof LogException.UnknownOutcome);
  }

  /**
   * @param committing whether the call was waiting for its commit
   */
  final void failed(LogException failure, boolean committing) {
    boolean timedOut = false;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      timedOut |= cause instanceof SocketTimeoutException;
    }
    boolean locked =
        failure.getCause() instanceof SQLException e && database.errors().isLockedOut(e);
    if (timedOut) {
      database.hosts().timedOut(committing);
    } else if (locked) {
      database.hosts().lockedOut();
    }
    if (failure instanceof LogException.ServerChanged) {
      database.hosts().serverChanged();
    }
    boolean moved =
        timedOut
            || locked
            || failure instanceof LogException.ServerChanged
            || (failure.getCause() instanceof SQLException cause
                && database.errors().isReadOnly(cause));
    long last = renewedNanos.get();
    long now = System.nanoTime();
    if (moved && now - last >= RENEWAL_PAUSE.toNanos() && renewedNanos.compareAndSet(last, now)) {
      renew();
    }
  }

  private void renew() {
    closeIdle();
    renewal.run();
  }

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
      if (database.hosts().isUnreachable()
          && pool.getHikariPoolMXBean().getTotalConnections() == 0) {
        awaitServer();
      }
      return pool.getConnection();
    } catch (SQLException e) {
      Throwable cause =
          e instanceof SQLTransientConnectionException && e.getCause() instanceof SQLException last
              ? last
              : e;
      LogException failure =
          new LogException.Unavailable(
              doing + " " + database.name() + ": no connection: " + cause.getMessage(), e);
      failed(failure);
      throw failure;
    }
  }

  /**
   * Tests the server outside the pool. While callers wait for the pool, it retries with pauses of
   * up to five seconds, which would prolong every outage.
   */
  private void awaitServer() throws SQLException {
    try {
      if (!testing.tryLock(TEST_WAIT.toNanos(), TimeUnit.NANOSECONDS)) {
        throw requireNonNullElse(lastFailure, new SQLTransientException("no answer"));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SQLException("interrupted", e);
    }
    try {
      SQLException last = lastFailure;
      if (last != null && System.nanoTime() - testedNanos < TEST_PAUSE.toNanos()) {
        throw last;
      }
      test();
    } finally {
      testing.unlock();
    }
  }

  private void test() throws SQLException {
    try {
      lastFailure = null;
      if (database.hosts().isUnreachable()) {
        database.requestSource().getConnection().close();
      }
    } catch (SQLException e) {
      lastFailure = e;
      testedNanos = System.nanoTime();
      throw e;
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
