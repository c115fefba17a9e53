package dev.rowan.dialects.server;

import static java.util.Objects.requireNonNullElse;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.LogException;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The small connection pool of one instance. A long-running call takes its connection from the
 * pool, so that it can start even if the server accepts no new connections. The connection is never
 * returned, and the pool may grow by one while the call runs. Thread-safe.
 */
public abstract class ServerConnections implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ServerConnections.class);

  /**
   * The minimum interval between reconnects after failures. Reconnects are rate-limited because a
   * database may reject writes for hours.
   */
  private static final Duration RENEWAL_PAUSE = Duration.ofSeconds(2);

  /** The minimum interval between attempts to connect to an unreachable server. */
  private static final Duration TEST_PAUSE = Duration.ofMillis(200);

  /** How long a call waits while another thread checks whether the server is reachable. */
  private static final Duration TEST_WAIT = Duration.ofSeconds(3);

  /** How long {@link #interrupt} waits for the server to cancel the running statements. */
  private static final Duration CANCEL_WAIT = Duration.ofSeconds(1);

  /** How long {@link #close} waits for the driver to end its sessions before it disconnects. */
  private static final Duration CLOSE_WAIT = Duration.ofMillis(250);

  private final ServerDatabase database;
  private final HikariDataSource pool;

  /** The connections of the long-running calls in progress. */
  private final Set<Connection> longCalls = ConcurrentHashMap.newKeySet();

  private volatile boolean interrupted;
  private volatile boolean closed;

  private final ReentrantLock testing = new ReentrantLock();
  private volatile @Nullable SQLException lastFailure;
  private volatile long testedNanos;
  private final Runnable renewal;
  private final AtomicLong renewedNanos =
      new AtomicLong(System.nanoTime() - RENEWAL_PAUSE.toNanos());

  /**
   * Limits the number of concurrent long-running calls so that one connection always remains for
   * requests.
   */
  private final Semaphore longCallPermits;

  /** The size that the pool would have without a connection limit. */
  @GuardedBy("this")
  private int targetPoolSize = Pool.CONNECTIONS;

  /**
   * @param renewal reopens any connections to the server that are outside the pool
   */
  protected ServerConnections(ServerDatabase database, HikariDataSource pool, Runnable renewal) {
    this.database = database;
    this.pool = pool;
    this.renewal = renewal;
    longCallPermits = new Semaphore(database.poolMax() - 1, true);
    database.hosts().watch(database.login(), this::renew);
  }

  /** An operation that uses a connection. */
  public interface Call<T> {
    T with(Connection connection) throws SQLException, LogException;
  }

  /**
   * Reopens the connections if the failure suggests a failover, because the pool may be full of
   * connections to the previous primary.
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
        failure.getCause() instanceof SQLException e && database.errors().isLockTimeout(e);
    if (timedOut) {
      database.hosts().timedOut(committing);
    } else if (locked) {
      database.hosts().lockTimedOut();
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
   * Returns whether a connection may be returned to the pool after a call failed on it. If not, it
   * is closed. The pool rolls back only the transactions that the driver knows about.
   */
  protected boolean isUsableAfter(LogException failure, Connection connection) {
    return true;
  }

  /** Asks the server to cancel a connection's running statement. May block if the server hangs. */
  protected abstract void cancel(Connection connection) throws SQLException;

  /** Closes a connection that may be in use, without waiting for the server. */
  protected abstract void disconnect(Connection connection) throws SQLException;

  /**
   * Runs a call on a pooled connection.
   *
   * @param doing a description of the operation for error messages, such as "reading"
   */
  public final <T> T call(String doing, Call<T> call) throws LogException {
    return call(take(doing), doing, call);
  }

  /**
   * Runs a call on a connection that was already taken from the pool, and then returns the
   * connection to the pool.
   */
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

  /** Runs a call that may keep the server busy for longer than a client would wait. */
  public final <T> T slowCall(String doing, Call<T> call) throws LogException {
    return call(
        doing,
        connection -> {
          extendTimeout(connection);
          return call.with(connection);
        });
  }

  private static void extendTimeout(Connection connection) throws SQLException {
    // Extend only the default timeout, not one that the endpoint sets. The pool restores the
    // timeout afterwards.
    if (connection.getNetworkTimeout() == ServerDatabase.RESPONSE_TIMEOUT.toMillis()) {
      connection.setNetworkTimeout(
          Runnable::run, (int) ServerDatabase.SLOW_RESPONSE_TIMEOUT.toMillis());
    }
  }

  /** Enlarges the pool so that slow history reads don't take connections away from requests. */
  final void addForHistory() {
    grow(Pool.HISTORY_CONNECTIONS);
  }

  private synchronized void grow(int connections) {
    targetPoolSize += connections;
    pool.setMaximumPoolSize(Math.min(targetPoolSize, database.poolMax()));
  }

  /** Closes the idle connections, to make room for operations that connect outside the pool. */
  final void closeIdle() {
    pool.getHikariPoolMXBean().softEvictConnections();
  }

  /** Runs a call on a dedicated connection. {@link #interrupt} aborts it. */
  public final <T> T longCall(String doing, Call<T> call) throws LogException {
    Connection connection = connect(doing);
    longCalls.add(connection);
    try {
      if (interrupted) {
        throw translate(new SQLException("Rowan is shutting down"), doing);
      }
      return translated(connection, doing, call);
    } finally {
      longCalls.remove(connection);
      release(connection);
    }
  }

  /**
   * Takes a connection for a long-running operation. The caller must pass it to {@link #release}.
   */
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
      if (!longCallPermits.tryAcquire(
          ServerDatabase.SLOW_RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw translate(
            new SQLTransientException(
                "all connections are in use by other long-running operations; raise "
                    + ServerDatabase.CONNECTIONS_MAX),
            doing);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw translate(new SQLException("interrupted", e), doing);
    }
  }

  /**
   * Takes a connection and prepares it for a long-running operation, skipping pooled connections
   * that the server has closed.
   */
  private Connection prepared(String doing) throws LogException {
    for (int idle = pool.getHikariPoolMXBean().getIdleConnections(); ; idle--) {
      Connection connection = take(doing);
      try {
        database.prepareLongWork(connection);
        extendTimeout(connection);
        return connection;
      } catch (SQLException e) {
        pool.evictConnection(connection);
        if (idle <= 0 || interrupted) {
          throw translate(e, doing);
        }
      }
    }
  }

  /**
   * Closes the connection of a long-running operation, which makes the server roll back any
   * uncommitted work.
   */
  final void release(Connection connection) {
    pool.evictConnection(connection);
    endLongCall();
  }

  /** Closes a connection from {@link #take}, instead of returning it to the pool. */
  public final void evict(Connection connection) {
    pool.evictConnection(connection);
  }

  private void endLongCall() {
    grow(-1);
    longCallPermits.release();
  }

  /** Aborts all long-running calls, including any that start later. */
  final void interrupt() {
    interrupted = true;
    List<Connection> calls = List.copyOf(longCalls);
    runAtMost(CANCEL_WAIT, calls.stream().map(call -> () -> cancel(call)));
    for (Connection call : calls) {
      runQuietly(() -> disconnect(call));
    }
  }

  private interface ShutdownStep {
    void run() throws SQLException;
  }

  /** Runs steps in parallel, and abandons those that the server doesn't let finish in time. */
  private static void runAtMost(Duration wait, Stream<ShutdownStep> steps) {
    CompletableFuture.allOf(
            steps
                .map(step -> CompletableFuture.runAsync(() -> runQuietly(step), Hosts.THREADS))
                .toArray(CompletableFuture[]::new))
        .completeOnTimeout(null, wait.toNanos(), TimeUnit.NANOSECONDS)
        .join();
  }

  private static void runQuietly(ShutdownStep step) {
    try {
      step.run();
    } catch (SQLException e) {
      LOG.debug("could not abort a call", e);
    }
  }

  /** Takes a connection from the pool. The caller must close it. */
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
   * Checks whether the server is reachable, using a connection outside the pool. Relying on the
   * pool would prolong every outage, because its retries back off for up to five seconds.
   */
  private void awaitServer() throws SQLException {
    try {
      if (!testing.tryLock(TEST_WAIT.toNanos(), TimeUnit.NANOSECONDS)) {
        throw requireNonNullElse(lastFailure, new SQLTransientException("no response"));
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

  /**
   * Returns a connection to the pool. An error here doesn't affect the completed call, so it is
   * only logged.
   */
  private static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.debug("could not close a connection", e);
    }
  }

  final void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the log is closed");
    }
  }

  /** Closes all connections and aborts their calls, even if the server hangs. */
  @Override
  public final void close() {
    closed = true;
    runAtMost(CLOSE_WAIT, Stream.of(pool::close));
    database.hosts().disconnect();
  }
}
