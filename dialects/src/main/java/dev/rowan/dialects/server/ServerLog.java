package dev.rowan.dialects.server;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.Columns;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.FoundRows;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.dialects.LogReads;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.history.Exclusions;
import dev.rowan.dialects.history.HistoryWrites;
import dev.rowan.dialects.history.LazyWrites;
import dev.rowan.dialects.sql.RenderedStatement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The revision log in a database on a server. Any number of instances can append to it, each using
 * its own connections.
 *
 * <p>The tables contain one head per batch. An append inserts the next head, and the head's primary
 * key ensures that only one instance succeeds.
 */
public abstract class ServerLog implements FailoverLog {

  private static final Logger LOG = LoggerFactory.getLogger(ServerLog.class);

  /**
   * The number of batches between deletions of old heads. Whenever the position reaches a multiple
   * of this number, the appending instance deletes that many of the oldest heads.
   */
  private static final long TRIM_EVERY = 1024;

  /**
   * The number of log positions that each periodic cleanup of notices covers. It exceeds {@link
   * #TRIM_EVERY}, so that a cleanup also deletes the notices that a missed cleanup left behind.
   */
  private static final long NOTICES_TRIMMED = 8 * TRIM_EVERY;

  /** The maximum number of attempts for an append that keeps failing with transaction conflicts. */
  private static final int ATTEMPTS = 5;

  private final ServerDatabase database;
  private final ServerConnections connections;
  private final ServerReads reads;
  private final LazyWrites historyWrites;
  private final AppendTimeout appendTime = new AppendTimeout();

  /** Null until the history is first used. */
  @GuardedBy("this")
  private @Nullable ServerHistory history;

  /** The only server that the log may use. Null until the log is first bound to a server. */
  private volatile @Nullable Primary bound;

  protected ServerLog(ServerDatabase database, ServerConnections connections, ServerReads reads) {
    this.database = database;
    this.connections = connections;
    this.reads = reads;
    this.historyWrites = new LazyWrites(database.sql());
  }

  @Override
  public final boolean local() {
    return false;
  }

  @Override
  public final int readers() {
    return Math.clamp(database.poolMax() - Pool.RESERVED, READERS_MIN, READERS_MAX);
  }

  /** Rejects a stale head, meaning one older than the latest head known when the read started. */
  protected interface HeadCheck {
    void accept(Head head) throws LogException.Unavailable;
  }

  /**
   * Creates the check for a head that is about to be read. The default accepts every head, which is
   * correct unless reads can come from a replica that lags behind the primary.
   */
  protected HeadCheck headCheck() {
    return head -> {};
  }

  @Override
  public final Head head() throws LogException {
    if (reads.fingerprint() == ServerReads.NONE) {
      throw reads.serverChanged();
    }
    HeadCheck check = headCheck();
    Head head = connections.call("reading", connection -> reads.head(connection).head());
    check.accept(head);
    return head;
  }

  @Override
  public final Head load(LoadVisitor visitor) throws LogException {
    HeadCheck check = headCheck();
    Head head = connections.longCall("loading", connection -> reads.load(connection, visitor));
    check.accept(head);
    confirm(head);
    return head;
  }

  @Override
  public final void scan(long throughId, ScanVisitor visitor) throws LogException {
    HeadCheck check = headCheck();
    connections.longCall(
        "reading",
        connection -> {
          reads.scan(connection, throughId, visitor, check);
          return visitor;
        });
  }

  @Override
  public final Changes changesSince(Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws LogException {
    Changes changes =
        connections.call(
            "reading", connection -> reads.changesSince(connection, known, rowsMax, overflow));
    return confirmed(known, changes);
  }

  /**
   * Waits until the changes would survive a failover to a synchronous standby, and then returns
   * them.
   */
  protected final Changes confirmed(Head known, Changes changes) throws LogException {
    if (!changes.head().equals(known)) {
      confirm(changes.head());
    }
    return changes;
  }

  private void confirm(Head head) throws LogException {
    if (bound != null && !head.isFresh()) {
      awaitStandbys();
    }
  }

  /**
   * Waits until the synchronous standbys have every commit that is visible on the server. This is
   * needed only if the server makes commits visible before they are replicated.
   */
  protected void awaitStandbys() throws LogException {}

  @Override
  public final @Nullable List<@Nullable LogRow> rows(long[] ids, long bytesMax)
      throws LogException {
    ServerConnections.Call<FoundRows> read = connection -> reads.rows(connection, ids, bytesMax);
    List<@Nullable LogRow> found = connections.call("reading", read).list();
    if (found == null || !found.contains(null)) {
      return found;
    }
    // The missing rows were either pruned or never reached this server. In the latter case, reading
    // the head fails.
    var _ = head();
    return connections.call("reading", read).list();
  }

  @Override
  public final Inspected inspect() throws LogException {
    return connections.call("inspecting", reads::inspect);
  }

  @Override
  public final @Nullable Long tokenAt(long position, Primary primary) throws LogException {
    ServerReads.Snapshot snapshot =
        connections.call("reading", connection -> reads.headOfAnyServer(connection, position));
    reads.checkServer(primary.fingerprint(), snapshot.fingerprint());
    return snapshot.tokenAtPosition();
  }

  @Override
  public void bind(@Nullable Primary primary) {
    if (primary != null) {
      bound = primary;
    }
    reads.expect(primary == null ? ServerReads.NONE : primary.fingerprint());
  }

  /** Stops using the server if its timeline has changed even though its fingerprint hasn't. */
  protected final void checkTimeline(Connection connection) throws SQLException, LogException {
    Primary known = bound;
    if (known != null
        && !database.primary(connection).timeline().equals(known.timeline())
        && known.equals(bound)) {
      reads.expect(ServerReads.NONE);
      throw reads.serverChanged();
    }
  }

  @Override
  public final void report(MetaRow row) throws LogException {
    byte[] content = requireNonNull(row.blob()).toByteArray();
    connections.call(
        "reporting to",
        connection -> {
          // Read the head first, because that fails on a replica. A replica might otherwise accept
          // writes from a privileged user.
          var _ = reads.headOfAnyServer(connection, null);
          try (PreparedStatement put =
              database.sql().prepare(connection, RenderedStatement.PUT_META)) {
            put.setString(1, row.bucket());
            put.setBytes(2, row.id().toByteArray());
            put.setBytes(3, content);
            put.setBytes(4, content);
            return put.executeUpdate();
          }
        });
  }

  @Override
  public final boolean append(BatchRange batches, long timeMillis, Primary primary)
      throws LogException {
    return appendInRecovery(Append.of(batches, timeMillis, primary));
  }

  @Override
  public final void skip(Batch batch, Primary primary) throws LogException {
    var _ = appendInRecovery(new Append(batch, List.of(), true, primary.fingerprint()));
  }

  private boolean appendInRecovery(Append append) throws LogException {
    return connections.call(
        "appending to",
        connection -> {
          AppendConflict rejected = tryToAppend(connection, append);
          if (rejected != null) {
            rejected.throwUnlessAppended(append.batch());
          }
          return rejected == null;
        });
  }

  /** Creates the transaction that appends an ordinary batch on the expected server. */
  protected final Append transaction(Batch batch) {
    return new Append(batch, List.of(), false, reads.fingerprint());
  }

  /** {@inheritDoc} Also triggers a background check for a newer primary. */
  @Override
  public final long awaitAppend(Duration atMost) throws InterruptedException {
    database.hosts().checkSoon();
    return awaitNotification(atMost);
  }

  protected abstract long awaitNotification(Duration atMost) throws InterruptedException;

  @Override
  public final BulkLoad beginBulkLoadAfter(Head base) throws LogException {
    Connection connection = connections.connect("filling");
    try {
      reads.head(connection).head().checkAt(base);
      ServerBulkLoad bulkLoad = fill(connection, base);
      if (hasHistory() && !base.isFresh()) {
        bulkLoad.continueHistory(database, base.revision() + 1);
      }
      return bulkLoad.onClose(() -> connections.release(connection));
    } catch (SQLException e) {
      connections.release(connection);
      throw database.errors().translate(e, "bulk loading " + database.name());
    } catch (LogException e) {
      connections.release(connection);
      throw e;
    }
  }

  /** Starts the transaction for a bulk load. */
  protected abstract ServerBulkLoad fill(Connection connection, Head base) throws SQLException;

  /**
   * Tries to append a batch.
   *
   * @return null if the batch was appended, otherwise the state of the log at the batch's position
   */
  protected final @Nullable AppendConflict tryToAppend(Connection connection, Append append)
      throws LogException {
    if (AppendTimeout.isLarge(append.batch())
        ? insertLarge(connection, append)
        : appended(connection, append)) {
      return null;
    }
    try {
      AppendConflict verdict = verdict(connection, append.batch());
      reads.checkServer(append.fingerprint(), verdict.fingerprint());
      return verdict;
    } catch (SQLException e) {
      // The outcome is unknown, because an earlier attempt may have appended the batch. The
      // caller's retry will resolve it.
      throw new LogException.UnknownOutcome(
          "reading the head of " + database.name() + ": " + e.getMessage(), e);
    }
  }

  private boolean insertLarge(Connection connection, Append append) throws LogException {
    Batch batch = append.batch();
    try {
      // The pool restores the timeout when the connection is returned.
      connection.setNetworkTimeout(
          Runnable::run, appendTime.limitMillis(batch, connection.getNetworkTimeout()));
      boolean appended = appended(connection, append);
      appendTime.succeeded();
      return appended;
    } catch (SQLException e) {
      throw database.errors().translate(e, "appending to " + database.name());
    } catch (LogException e) {
      appendTime.failed(batch, e);
      throw e;
    }
  }

  private boolean appended(Connection connection, Append append) throws LogException {
    String doing = "appending to " + database.name();
    for (int attempt = 1; ; attempt++) {
      try {
        return insert(connection, append, doing);
      } catch (LogException.Unavailable e) {
        boolean retryable =
            e.getCause() instanceof SQLException cause && database.errors().isRetryable(cause);
        if (!retryable || attempt == ATTEMPTS) {
          throw e;
        }
        LOG.atDebug().addKeyValue("error", e.getMessage()).log("retrying the append");
      }
      try {
        rollBack(connection);
      } catch (SQLException e) {
        throw database.errors().translate(e, doing);
      }
    }
  }

  /**
   * Inserts a batch and its head in one transaction.
   *
   * @param doing a description of the operation for error messages
   * @return false, without changing anything, if the head or the server was not the expected one
   */
  protected abstract boolean insert(Connection connection, Append append, String doing)
      throws LogException;

  /** Rolls back the transaction in which an insert failed, if it is still open. */
  protected abstract void rollBack(Connection connection) throws SQLException;

  /** Queries the log to find out why an insert returned false. */
  protected abstract AppendConflict verdict(Connection connection, Batch batch)
      throws SQLException, LogException;

  /**
   * Deletes old heads and notices if the periodic cleanup is due at this position.
   *
   * @param position the position at which this instance has just appended a batch
   */
  protected final void trim(Connection connection, long position) {
    if (position % TRIM_EVERY != 0) {
      return;
    }
    long upTo = position - BATCHES_REMEMBERED;
    // The deletion has a lower bound, because PostgreSQL would otherwise scan heads that are
    // deleted but not yet vacuumed.
    try {
      connection.setAutoCommit(true);
      database.sql().update(connection, RenderedStatement.DELETE_HEADS, upTo - TRIM_EVERY, upTo);
      long noticesThrough = position - NOTICES_KEPT;
      try (PreparedStatement delete =
          database
              .sql()
              .prepare(
                  connection,
                  RenderedStatement.DELETE_META_BETWEEN,
                  noticesThrough - NOTICES_TRIMMED,
                  noticesThrough)) {
        delete.setString(3, NOTICE_BUCKET);
        delete.executeUpdate();
      }
    } catch (SQLException e) {
      // The batch has already been appended, and pruning will delete the remaining heads.
      LOG.warn("could not delete old heads", e);
    }
  }

  @Override
  public final void prune(long[] ids) throws LogException {
    prune(ids, known -> historyWrites.get().recordGap(known, ids));
  }

  /** Builds the statements that update the history before a pruning step. */
  protected interface HistoryStatements {
    /**
     * Returns the statements.
     *
     * @param known the log's pruned and compact revisions, or null to have the statements select
     *     them
     */
    List<String> of(HistoryWrites.@Nullable KnownRevisions known);
  }

  final void prune(long[] ids, HistoryStatements toHistory) throws LogException {
    if (ids.length > PRUNE_ROWS_MAX) {
      throw new IllegalArgumentException(ids.length + " rows are too many to prune in one call");
    }
    connections.call(
        "pruning",
        connection -> {
          prune(connection, ids, hasHistory() ? toHistory : _ -> List.of());
          return ids;
        });
  }

  /**
   * Deletes the given rows, and the heads and meta row tombstones of old batches.
   *
   * @param before builds the statements to run first, in the same transaction
   */
  protected abstract void prune(Connection connection, long[] ids, HistoryStatements before)
      throws SQLException, LogException;

  /**
   * Runs statements in a single transaction and a single round trip. A network failure or a stall
   * of this process therefore can't leave locks held.
   */
  protected abstract void transact(Connection connection, List<String> statements)
      throws SQLException;

  /** Returns whether the store has the history tables, as far as this instance knows. */
  protected final boolean hasHistory() {
    return reads.hasHistory();
  }

  /** Returns whether the batch's timestamp should be stored. */
  protected final boolean storesTime(Batch batch) {
    return hasHistory() && batch.timeMillis() != 0 && !batch.rows().isEmpty();
  }

  @Override
  public final History keepHistory(List<ByteString> excludedPrefixes) throws LogException {
    connections.checkOpen();
    connections.closeIdle();
    database.addHistory();
    connections.call(
        "setting up the history of",
        connection -> {
          // Reading the head fails on a replica, and also detects the new history tables.
          var _ = reads.head(connection);
          Exclusions.begin(connection, database.sql(), excludedPrefixes);
          return connection;
        });
    return getOrCreateHistory();
  }

  private synchronized ServerHistory getOrCreateHistory() {
    if (history == null) {
      history = new ServerHistory(historyWrites, connections, this);
    }
    return history;
  }

  @Override
  public final void markMirror(boolean follows) throws LogException {
    connections.call(
        "setting the format of",
        connection -> {
          database.markMirror(connection, follows);
          return connection;
        });
  }

  @Override
  public final @Nullable History history() {
    return hasHistory() ? getOrCreateHistory() : null;
  }

  @Override
  public final List<MetaRow> metaRows(Head known, String bucket) throws LogException {
    HeadCheck check = headCheck();
    return connections.call(
        "reading", connection -> reads.metaRows(connection, known, bucket, check));
  }

  @Override
  public final List<@Nullable BareRow> bareRows(long[] ids) throws LogException {
    ServerConnections.Call<List<@Nullable BareRow>> read =
        connection -> new LogReads(connection, database.sql()).bareRows(ids);
    List<@Nullable BareRow> found = connections.call("reading", read);
    if (!found.contains(null)) {
      return found;
    }
    // The missing rows were either pruned or haven't been applied on this server yet. In the latter
    // case, reading the head fails.
    var _ = head();
    return connections.call("reading", read);
  }

  @Override
  public List<InstanceRow> announce(InstanceRow self) throws LogException {
    try {
      return connections.call("joining", connection -> announce(connection, self));
    } catch (LogException.Unavailable e) {
      connections.failed(e, true);
      throw e;
    }
  }

  /**
   * Records this instance's heartbeat, removes expired instances and returns the live ones, all in
   * one round trip. Timestamps come from the server's clock.
   */
  protected List<InstanceRow> announce(Connection connection, InstanceRow self)
      throws SQLException, LogException {
    rejectOtherServer(connection);
    String all =
        Stream.of(
                RenderedStatement.ANNOUNCE,
                RenderedStatement.FORGET_INSTANCES,
                RenderedStatement.LIVE_INSTANCES)
            .map(database.sql()::text)
            .collect(Collectors.joining(";"));
    String clientUrls = String.join("\n", self.clientUrls());
    try (PreparedStatement announce = connection.prepareStatement(all)) {
      announce.setLong(1, self.id());
      announce.setLong(2, self.memberId());
      announce.setString(3, self.name());
      announce.setString(4, clientUrls);
      announce.setString(5, clientUrls);
      announce.setLong(6, self.id());
      announce.execute();
      List<InstanceRow> liveInstances = new ArrayList<>();
      while (announce.getMoreResults() || announce.getUpdateCount() != -1) {
        try (ResultSet result = announce.getResultSet()) {
          while (result != null && result.next()) {
            liveInstances.add(Columns.instance(result));
          }
        }
      }
      if (liveInstances.stream().noneMatch(instance -> instance.id() == self.id())) {
        throw new SQLException(
            "the database did not return the heartbeat that this instance just wrote. If a proxy"
                + " sends reads to a replica, disable its load balancing for Rowan");
      }
      return liveInstances;
    }
  }

  @Override
  public final List<InstanceRow> liveInstances() throws LogException {
    return connections.call(
        "listing the instances",
        connection -> {
          List<InstanceRow> live = new ArrayList<>();
          try (PreparedStatement select =
                  database.sql().prepare(connection, RenderedStatement.LIVE_INSTANCES, 0);
              ResultSet result = select.executeQuery()) {
            while (result.next()) {
              live.add(Columns.instance(result));
            }
          }
          return live;
        });
  }

  @Override
  public final void leave(InstanceRow self) throws LogException {
    connections.call(
        "leaving",
        connection -> {
          rejectOtherServer(connection);
          database.sql().update(connection, RenderedStatement.LEAVE, self.id());
          return self;
        });
  }

  /**
   * Throws unless the connection leads to the expected server. This also rejects a replica, which
   * might let a privileged user write.
   */
  private void rejectOtherServer(Connection connection) throws SQLException, LogException {
    var _ = reads.head(connection);
  }

  /**
   * Does nothing, because the server flushes its pages and reclaims the space of deleted rows
   * automatically.
   */
  @Override
  public final boolean idle() {
    connections.checkOpen();
    return false;
  }

  @Override
  public final boolean defragment() throws LogException {
    connections.longCall(
        "defragmenting",
        connection -> {
          vacuum(connection);
          return connection;
        });
    return false;
  }

  /** Reclaims the space of deleted rows without blocking any instance's reads or writes. */
  protected abstract void vacuum(Connection connection) throws SQLException;

  @Override
  public final LogSize size() throws LogException {
    return connections.slowCall("measuring", this::size);
  }

  protected abstract LogSize size(Connection connection) throws SQLException;

  @Override
  public final void interrupt() {
    connections.interrupt();
  }

  @Override
  public void close() {
    database.hosts().close();
    connections.close();
  }
}
