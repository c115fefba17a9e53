package dev.rowan.dialects.mysql;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.history.HistoryWrites;
import dev.rowan.dialects.server.Append;
import dev.rowan.dialects.server.AppendConflict;
import dev.rowan.dialects.server.ServerBulkLoad;
import dev.rowan.dialects.server.ServerLog;
import dev.rowan.dialects.server.ServerReads;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The revision log in a MySQL or MariaDB database. It is correct at READ COMMITTED and stricter
 * isolation levels, because an append relies on a primary key, and long reads explicitly request a
 * snapshot.
 *
 * <p>After a failover, the new primary may still be applying writes, and reports an older head
 * until it has finished ({@link MysqlLag}). PostgreSQL, by contrast, applies them before it becomes
 * the primary.
 */
final class MysqlLog extends ServerLog {
  private static final Logger LOG = LoggerFactory.getLogger(MysqlLog.class);

  private final MysqlDatabase database;
  private final MysqlConnections connections;
  private final MysqlReads reads;
  private final MysqlLag lag;
  private final MysqlAppend append;
  private final MysqlWriteLock writeLock;
  private final MysqlSpace space;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Creates the log for a database that is already open. */
  MysqlLog(MysqlDatabase database, MysqlConnections connections, MysqlReads reads, MysqlLag lag) {
    super(database, connections, reads);
    this.database = database;
    this.connections = connections;
    this.reads = reads;
    this.lag = lag;
    this.append = new MysqlAppend(database);
    this.writeLock = new MysqlWriteLock(connections);
    this.space = new MysqlSpace(database.analyzesOnline());
  }

  @Override
  protected HeadCheck headCheck() {
    long known = lag.newest();
    return head -> lag.check(known, head.position());
  }

  @Override
  protected ServerBulkLoad fill(Connection connection, Head base) throws SQLException {
    return new MysqlBulkLoad(connection, base, database);
  }

  @Override
  public void append(Batch batch) throws LogException {
    long expected = batch.expectedPosition();
    if (lag.newest() > expected) {
      // Reading the head fails on a lagging server, which would otherwise accept the batch.
      var _ = head();
    }
    AppendConflict rejected = tryToAppend(batch);
    if (rejected != null && rejected.expects(batch)) {
      // Retry, because the server was lagging: the expected head was missing during the append, but
      // has since been applied.
      rejected = tryToAppend(batch);
    }
    if (rejected != null) {
      if (rejected.newestPosition() < expected) {
        lag.check(expected, rejected.newestPosition());
      }
      rejected.throwUnlessAppended(batch);
    }
    lag.reached(expected + 1);
    space.appended(batch);
  }

  private @Nullable AppendConflict tryToAppend(Batch batch) throws LogException {
    Connection locked = writeLock.claim();
    return connections
        .call(
            locked == null ? connections.take("appending to") : locked,
            "appending to",
            connection -> {
              AppendConflict rejected = tryToAppend(connection, transaction(batch));
              if (rejected == null) {
                trim(connection, batch.expectedPosition() + 1);
              }
              return Optional.ofNullable(rejected);
            })
        .orElse(null);
  }

  @Override
  protected boolean insert(Connection connection, Append transaction, String doing)
      throws LogException {
    Batch batch = transaction.batch();
    try {
      return append.append(connection, transaction, storesTime(batch), hasHistory(), doing);
    } catch (LogException.UnknownOutcome e) {
      if (lostToAnotherMember(connection, batch, e)) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Returns whether a commit failed because another batch took its position. Group Replication
   * detects a race between members only at the commit, instead of reporting a duplicate key.
   */
  private static boolean lostToAnotherMember(
      Connection connection, Batch batch, LogException.UnknownOutcome failure) {
    if (!(failure.getCause() instanceof SQLException cause
        && MysqlErrors.suggestsCommitConflict(cause))) {
      return false;
    }
    try {
      MysqlAppend.reset(connection);
      AppendConflict verdict = MysqlAppend.verdict(connection, batch);
      return verdict.token() != null && !verdict.has(batch);
    } catch (SQLException | LogException.Unavailable e) {
      failure.addSuppressed(e);
      return false;
    }
  }

  /**
   * Rolls back explicitly, because some errors leave the transaction open, and starting the next
   * transaction would commit it.
   */
  @Override
  protected void rollBack(Connection connection) throws SQLException {
    MysqlReads.rollBack(connection);
  }

  @Override
  protected AppendConflict verdict(Connection connection, Batch batch)
      throws SQLException, LogException {
    rollBack(connection);
    return MysqlAppend.verdict(connection, batch);
  }

  @Override
  public @Nullable Changes acquireWriteLockForRetry(Head known, int rowsMax) {
    try {
      Changes few = reads.changes().underLock(writeLock, known, rowsMax);
      return few == null ? changesSince(known, rowsMax) : few;
    } catch (SQLException | LogException e) {
      LOG.atDebug().addKeyValue("error", e.getMessage()).log("appending without the write lock");
      writeLock.abandon();
      return null;
    }
  }

  @Override
  public void releaseWriteLock() {
    writeLock.release();
  }

  @Override
  protected void prune(Connection connection, long[] ids, HistoryStatements before)
      throws SQLException, LogException {
    ServerReads.Snapshot now = reads.head(connection);
    List<String> all =
        new ArrayList<>(
            before.of(
                new HistoryWrites.KnownRevisions(
                    now.prunedRevision(), now.head().compactRevision())));
    all.addAll(MysqlAppend.pruning(now, ids));
    transact(connection, all);
    space.pruned();
  }

  @Override
  protected void transact(Connection connection, List<String> statements) throws SQLException {
    MysqlAppend.transact(connection, statements);
  }

  /**
   * {@inheritDoc} Also checks the timeline, because the server's fingerprint stays the same if the
   * tables are recreated or the connection reaches a different cluster.
   */
  @Override
  protected List<InstanceRow> announce(Connection connection, InstanceRow self)
      throws SQLException, LogException {
    checkTimeline(connection);
    return super.announce(connection, self);
  }

  @Override
  public void bind(@Nullable Primary primary) {
    lag.reset();
    super.bind(primary);
  }

  @Override
  public boolean appliesAfterPromotion() {
    return true;
  }

  /** {@inheritDoc} MySQL and MariaDB have no notifications, so this method only waits. */
  @Override
  protected long awaitNotification(Duration atMost) throws InterruptedException {
    boolean isClosed = closed.await(atMost.toNanos(), TimeUnit.NANOSECONDS);
    LOG.atTrace().addKeyValue("closed", isClosed).log("waited for appends");
    return NO_NOTIFICATION;
  }

  /**
   * {@inheritDoc}
   *
   * <p>Returns the space to the file system. Fails if a transaction stays open for too long, for
   * example while a snapshot is read; the caller may retry.
   */
  @Override
  protected void vacuum(Connection connection) throws SQLException {
    if (MysqlSettings.isGalera(connection)) {
      LOG.info("skipping the table rebuild, because Galera would block all writes while it runs");
    } else if (!MysqlServer.of(connection).isTidb()) {
      space.rebuild(connection, hasHistory());
    }
  }

  /** The bytes in use are counted in whole pages, and come from the server's statistics. */
  @Override
  public Sizing sizing() {
    return Sizing.ESTIMATED;
  }

  @Override
  protected LogSize size(Connection connection) throws SQLException {
    return space.size(connection);
  }

  @Override
  public void close() {
    closed.countDown();
    super.close();
  }
}
