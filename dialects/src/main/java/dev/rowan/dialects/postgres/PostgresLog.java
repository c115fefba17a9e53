package dev.rowan.dialects.postgres;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.dialects.server.Append;
import dev.rowan.dialects.server.AppendConflict;
import dev.rowan.dialects.server.AppendTimeout;
import dev.rowan.dialects.server.ServerBulkLoad;
import dev.rowan.dialects.server.ServerLog;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The revision log in a PostgreSQL database. Instances notify each other of appends, and serialize
 * their appends with a write lock under contention. Sessions keep no state, so the server can be
 * behind a pooler in transaction mode; in that case instances poll the log instead of using LISTEN.
 */
final class PostgresLog extends ServerLog {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresLog.class);

  private final PostgresDatabase database;
  private final PostgresSchema schema;
  private final PostgresConnections connections;
  private final PostgresReads reads;
  private final PostgresListener listener;
  private final PostgresNotifier notifier;
  private final PostgresWriteLock writeLock;
  private final Rotation rotation = new Rotation();

  /** The number of live instances when this instance last announced itself. */
  private volatile int instances = Integer.MAX_VALUE;

  /** Creates the log. The database must already be open. */
  PostgresLog(
      PostgresDatabase database, PostgresConnections connections, PostgresListener listener) {
    var reads = new PostgresReads(database);
    super(database, connections, reads);
    this.reads = reads;
    this.database = database;
    this.schema = database.schema();
    this.connections = connections;
    this.listener = listener;
    this.notifier =
        new PostgresNotifier(connections, schema.channel(), Long.toString(listener.sender()));
    this.writeLock = new PostgresWriteLock(connections, schema);
  }

  @Override
  protected ServerBulkLoad fill(Connection connection, Head base) throws SQLException {
    return new PostgresBulkLoad(connection, base, database);
  }

  @Override
  public void append(Batch batch) throws LogException {
    Connection inTurn = writeLock.claim();
    connections.call(
        inTurn == null ? connections.take("appending to") : inTurn,
        "appending to",
        connection -> {
          AppendConflict rejected = tryToAppend(connection, transaction(batch));
          if (rejected != null) {
            rejected.throwUnlessAppended(batch);
          }
          long position = batch.expectedPosition() + 1;
          if (instances > 1 && listener.notifies()) {
            boolean waited = inTurn != null && writeLock.waited();
            notifier.appended(
                position, rotation.continuesWith(position, System.nanoTime(), waited, instances));
          }
          trim(connection, position);
          return batch;
        });
  }

  @Override
  protected boolean insert(Connection connection, Append append, String doing) throws LogException {
    Batch batch = append.batch();
    if (AppendTimeout.isLarge(batch)) {
      beginWithoutLimits(connection, doing);
    }
    try {
      return PostgresAppend.append(
          connection, schema, append, storesTime(batch), hasHistory(), writeLock);
    } catch (SQLException e) {
      if (!writeLock.disableCheckIfDenied(e)) {
        throw database.errors().translateAppend(e, doing);
      }
    }
    try {
      rollBack(connection);
    } catch (SQLException e) {
      throw database.errors().translate(e, doing);
    }
    return insert(connection, append, doing);
  }

  /**
   * Starts a transaction with the server's timeouts disabled. The append that follows commits it.
   */
  private void beginWithoutLimits(Connection connection, String doing) throws LogException {
    try (Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      statement.execute(PostgresDatabase.NO_LIMITS_IN_TRANSACTION);
    } catch (SQLException e) {
      throw database.errors().translate(e, doing);
    }
  }

  /**
   * Rolls back the explicit transaction, which exists only if the append is large or holds the
   * write lock. The retry runs without the write lock.
   */
  @Override
  protected void rollBack(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      connection.rollback();
    }
  }

  @Override
  protected AppendConflict verdict(Connection connection, Batch batch)
      throws SQLException, LogException {
    AppendConflict verdict =
        PostgresAppend.verdict(connection, schema, batch.expectedPosition() + 1);
    if (verdict.has(batch)
        && PostgresAppend.awaitStandbys(connection, schema) != verdict.fingerprint()) {
      throw new SQLException("a pooler switched the connection to a different server");
    }
    return verdict;
  }

  @Override
  protected void awaitStandbys() throws LogException {
    if (reads.hasSynchronousStandbys()) {
      reads.checkServer(
          connections.call(
              "waiting for a synchronous standby of",
              connection -> PostgresAppend.awaitStandbys(connection, schema)));
    }
  }

  @Override
  public boolean appliesAfterPromotion() {
    return false;
  }

  @Override
  public @Nullable Changes acquireWriteLock(Head known, int rowsMax) {
    return writeLock.isStuck() ? null : acquireWriteLockForRetry(known, rowsMax);
  }

  @Override
  public @Nullable Changes acquireWriteLockForRetry(Head known, int rowsMax) {
    PostgresChanges.Found found = writeLock.acquire(known, rowsMax);
    if (found == null) {
      return null;
    }
    try {
      Changes page = reads.page(found, known, rowsMax);
      return page == null ? changesSince(known, rowsMax) : confirmed(known, page);
    } catch (LogException e) {
      LOG.atDebug()
          .addKeyValue("error", e.getMessage())
          .log("cannot read the changes after the known head");
      writeLock.release();
      return null;
    }
  }

  @Override
  public boolean bypassedWriteLock() {
    return writeLock.wasBypassed();
  }

  @Override
  public void releaseWriteLock() {
    writeLock.release();
  }

  @Override
  protected void prune(Connection connection, long[] ids, HistoryStatements before)
      throws SQLException, LogException {
    // Read the head to verify that no failover has occurred, because a new primary may still need
    // these rows.
    var _ = reads.head(connection);
    List<String> all = new ArrayList<>(before.of(null));
    if (all.isEmpty()) {
      PostgresAppend.prune(connection, schema, ids);
    } else {
      all.add(PostgresAppend.pruning(schema, ids));
      transact(connection, all);
    }
  }

  /** {@inheritDoc} If a statement fails, the pool rolls the transaction back. */
  @Override
  protected void transact(Connection connection, List<String> statements) throws SQLException {
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      statement.execute(String.join("; ", statements) + "; COMMIT");
    }
    connection.setAutoCommit(true);
  }

  @Override
  public List<InstanceRow> announce(InstanceRow self) throws LogException {
    List<InstanceRow> liveInstances = super.announce(self);
    instances = liveInstances.size();
    return liveInstances;
  }

  @Override
  protected long awaitNotification(Duration atMost) throws InterruptedException {
    return listener.await(atMost);
  }

  /**
   * {@inheritDoc}
   *
   * <p>VACUUM FULL would return the space to the file system, but it would block all instances
   * while it rewrites the tables. New rows reuse the freed space either way.
   */
  @Override
  protected void vacuum(Connection connection) throws SQLException {
    PostgresSpace.vacuum(connection, schema, hasHistory());
  }

  /**
   * The number of bytes in use is estimated from a sample of the rows and the server's row counts.
   */
  @Override
  public Sizing sizing() {
    return Sizing.COMPRESSED;
  }

  @Override
  protected LogSize size(Connection connection) throws SQLException {
    return PostgresSpace.size(connection, schema);
  }

  @Override
  public void close() {
    listener.close();
    super.close();
  }
}
