package dev.rowan.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.ContinuityCheck;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.dialects.failover.RewindableLog.Inspected;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.store.model.RevisionSkip;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Simulates database servers in memory. Like a write-ahead log, each server retains all of its past
 * states, so that a standby or a backup can be created from any of them. Thread-safe.
 */
final class SimulatedDatabase {
  private static final long CLUSTER_ID = 7;

  private final AtomicLong servers = new AtomicLong();
  private final Map<Log, InstanceRow> liveInstances = new ConcurrentHashMap<>();

  /** The server that the endpoint currently points to, or null during an outage. */
  volatile @Nullable Server primary = new Server(List.of(Tables.fresh()), "a", null, false);

  private record Stored(MetaRow row, long position) {}

  /**
   * One state of the tables. The collections are never modified after the state has been added to a
   * server.
   */
  private record Tables(
      List<Head> heads,
      TreeMap<Long, LogRow> rows,
      Map<MetaRow, Stored> meta,
      long prunedRevision) {
    static Tables fresh() {
      Head head = new Head(Head.FRESH_POSITION, 1, -1, 0, CLUSTER_ID);
      return new Tables(List.of(head), new TreeMap<>(), Map.of(), 0);
    }

    Tables copy(long pruned) {
      return new Tables(
          new ArrayList<>(heads),
          new TreeMap<>(rows),
          new HashMap<>(meta),
          Math.max(pruned, prunedRevision));
    }

    Head head() {
      return heads.getLast();
    }

    @Nullable Long tokenAt(long position) {
      return position <= heads.size() ? heads.get((int) position - 1).token() : null;
    }

    @Nullable RevisionSkip lastSkip() {
      Stored skip = meta.get(new MetaRow(RewindableLog.BUCKET, RevisionSkip.ID, null));
      return skip == null ? null : RevisionSkip.decode(requireNonNull(skip.row.blob()));
    }

    void set(MetaRow row, long position) {
      meta.put(new MetaRow(row.bucket(), row.id(), null), new Stored(row, position));
    }

    List<MetaRow> metaAfter(long position) {
      return meta.values().stream()
          .filter(each -> each.position > position)
          .map(Stored::row)
          .toList();
    }

    List<MetaRow> liveMeta() {
      return metaAfter(0).stream().filter(row -> row.blob() != null).toList();
    }
  }

  final class Server {
    final Primary identity;
    private final List<Tables> states;

    /**
     * Creates a server with the given states.
     *
     * @param branch the branch of the {@link Timeline} to continue, or null to start a new one, as
     *     a promotion does
     */
    private Server(List<Tables> states, String lineage, @Nullable String branch, boolean restored) {
      long number = servers.incrementAndGet();
      this.states = new ArrayList<>(states);
      var timeline = new Timeline(lineage, branch == null ? "" + number : branch, "");
      identity = new Primary(number, timeline, restored);
    }

    private synchronized Tables tables() {
      return states.getLast();
    }

    Head head() {
      return tables().head();
    }

    synchronized int commits() {
      return states.size();
    }

    /**
     * Returns the states of a server that lags by up to the given number of commits. Two kinds of
     * commit are never dropped:
     *
     * <ul>
     *   <li>The first batch, because a store without an epoch looks as if an earlier version of
     *       Rowan had created it.
     *   <li>The last revision skip, because recovering from its loss requires a surviving instance
     *       or a local record of the last served revision.
     * </ul>
     */
    private synchronized List<Tables> lagging(int commits) {
      int kept = Math.max(2, states.size() - commits);
      while (!Objects.equals(states.get(kept - 1).lastSkip(), lastSkip())) {
        kept++;
      }
      return List.copyOf(states.subList(0, kept));
    }

    /** Promotes a standby that is missing some commits. */
    Server promoted(int lag) {
      return new Server(lagging(lag), identity.timeline().lineage(), null, false);
    }

    Server recoveredToEarlierTime(int lag) {
      return new Server(lagging(lag), identity.timeline().lineage(), null, true);
    }

    Server restoredFromDump(int lag) {
      return new Server(lagging(lag), "dump" + servers.get(), "1", false);
    }

    /** Starts a server from a snapshot of this server's volume, which preserves the timeline. */
    Server restarted(int lag) {
      Timeline timeline = identity.timeline();
      return new Server(lagging(lag), timeline.lineage(), timeline.branch(), false);
    }

    /** Returns the latest row of each key that isn't deleted, as an instance would load it. */
    Map<ByteString, LogRow> content() {
      Map<ByteString, LogRow> content = new HashMap<>();
      tables().rows.values().forEach(row -> content.put(row.key(), row));
      content.values().removeIf(LogRow::deleted);
      return content;
    }

    @Nullable RevisionSkip lastSkip() {
      return tables().lastSkip();
    }

    /** Returns the number of the stored epoch, or 0 if there is none. */
    long epoch() {
      Epoch epoch = Epoch.findIn(tables().liveMeta());
      return epoch == null ? 0 : epoch.number();
    }

    /**
     * Returns the ids of the meta rows with which Rowan instances have registered in this database.
     */
    Set<String> registered() {
      return tables().liveMeta().stream()
          .map(row -> row.id().toStringUtf8())
          .filter(id -> id.startsWith("instance/"))
          .collect(Collectors.toSet());
    }
  }

  /** The database connections of one process. */
  final class Log implements FailoverLog {
    /** If set, connections go to this server instead of the primary, as with a stale DNS entry. */
    volatile @Nullable Server misrouted;

    volatile boolean cutOff;
    volatile boolean killed;

    /** Whether the response to the next append is lost, along with all connections. */
    volatile boolean losesResponse;

    /** Whether to drop all connections in the middle of the next read that spans several pages. */
    volatile boolean losesNextPage;

    /**
     * Delays failover recovery: the process can't start recovering until this supplier returns
     * true.
     */
    volatile BooleanSupplier mayInspect = () -> true;

    /**
     * The number of log appends that the process may make during failover recovery before it is
     * killed.
     */
    final AtomicInteger appendsUntilKill = new AtomicInteger(Integer.MAX_VALUE);

    final AtomicInteger inspections = new AtomicInteger();
    final AtomicInteger replays = new AtomicInteger();
    final AtomicInteger failures = new AtomicInteger();
    volatile long instanceId;
    private final CountDownLatch closed = new CountDownLatch(1);
    private int polls;
    private volatile long fingerprint = Primary.ANY;

    private Server server(long expected) throws LogException {
      if (killed) {
        throw new LogException.Corrupt("killed", null);
      }
      Server server = misrouted != null ? misrouted : primary;
      if (server == null || cutOff) {
        failures.incrementAndGet();
        throw new LogException.Unavailable("no connection", new IOException());
      }
      if (expected != Primary.ANY && expected != server.identity.fingerprint()) {
        throw new LogException.ServerChanged("another server");
      }
      return server;
    }

    /**
     * Returns whether the process uses the given database server as its primary, and has registered
     * itself there.
     */
    boolean isReady(Server server) {
      return fingerprint == Primary.ANY
          || (fingerprint == server.identity.fingerprint()
              && server.registered().contains("instance/" + Long.toHexString(instanceId)));
    }

    private Tables tables() throws LogException {
      return server(fingerprint).tables();
    }

    private void change(long expected, long pruned, Change change) throws LogException {
      Server server = server(expected);
      synchronized (server) {
        if (!server.equals(server(expected))) {
          throw new LogException.Unavailable("the server has failed", new IOException());
        }
        Tables tables = server.tables().copy(pruned);
        if (change.apply(tables)) {
          server.states.add(tables);
        }
      }
    }

    private void append(BatchRange span, long expected, long pruned) throws LogException {
      Head first = span.heads().getFirst();
      change(
          expected,
          pruned,
          tables -> {
            if (Objects.equals(tables.tokenAt(first.position()), first.token())) {
              return false;
            }
            if (tables.head().position() < span.from().position()) {
              throw new LogException.Rewound("the database went backwards");
            }
            if (tables.head().position() > span.from().position()
                || tables.head().token() != span.from().token()) {
              throw new LogException.Conflict("the head has moved");
            }
            tables.heads.addAll(span.heads());
            span.rows().forEach(row -> assertThat(tables.rows.put(row.id(), row)).isNull());
            span.meta().forEach(row -> tables.set(row, span.to().position()));
            return true;
          });
    }

    private static BatchRange span(Batch batch) {
      return BatchRange.of(
          new Head(batch.expectedPosition(), 0, 0, batch.expectedToken(), CLUSTER_ID), batch);
    }

    @Override
    public void append(Batch batch) throws LogException {
      append(span(batch), fingerprint, 0);
      if (losesResponse) {
        losesResponse = false;
        cutOff = true;
        throw new LogException.UnknownOutcome("the connection was lost", new IOException());
      }
    }

    @Override
    public boolean append(BatchRange batches, long timeMillis, Primary on) throws LogException {
      append(batches, on.fingerprint(), 0);
      replays.addAndGet(batches.rows().isEmpty() ? 0 : 1);
      if (appendsUntilKill.decrementAndGet() == 0) {
        killed = true;
      }
      return true;
    }

    @Override
    public void skip(Batch batch, Primary on) throws LogException {
      append(span(batch), on.fingerprint(), batch.revision());
    }

    @Override
    public void bind(@Nullable Primary to) {
      fingerprint = to == null ? -1 : to.fingerprint();
    }

    @Override
    public Inspected inspect() throws LogException {
      if (!mayInspect.getAsBoolean()) {
        throw new LogException.Unavailable("no connection yet", new IOException());
      }
      Server server = server(Primary.ANY);
      Tables tables = server.tables();
      inspections.incrementAndGet();
      List<MetaRow> rows =
          tables.liveMeta().stream().filter(row -> row.bucket().equals(BUCKET)).toList();
      return new Inspected(server.identity, tables.head(), rows);
    }

    @Override
    public @Nullable Long tokenAt(long position, Primary on) throws LogException {
      return server(on.fingerprint()).tables().tokenAt(position);
    }

    @Override
    public void report(MetaRow row) throws LogException {
      change(
          Primary.ANY,
          0,
          tables -> {
            tables.set(row, Head.FRESH_POSITION);
            return true;
          });
    }

    @Override
    public boolean appliesAfterPromotion() {
      return false;
    }

    @Override
    public Head head() throws LogException {
      return tables().head();
    }

    @Override
    public Head load(LoadVisitor visitor) throws LogException {
      Tables tables = tables();
      tables.liveMeta().forEach(visitor::meta);
      ContinuityCheck continuity = new ContinuityCheck(Math.max(1, tables.prunedRevision));
      for (LogRow row : tables.rows.values()) {
        continuity.next(row.id());
        visitor.row(
            row.id(),
            row.key().toByteArray(),
            row.createRevision(),
            row.version(),
            row.leaseId(),
            row.value().size());
      }
      continuity.end(tables.head().revision());
      return tables.head();
    }

    /** Returns short pages, so that a failover can also hit an instance in the middle of a read. */
    @Override
    public Changes changesSince(Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
        throws LogException {
      Tables tables = tables();
      ChangesPage.checkContinues(known, tables.head(), tables.tokenAt(known.position()));
      var page = new ChangesPage(known, tables.head(), 3, tables.prunedRevision, 0);
      for (LogRow row : tables.rows.tailMap(RowId.last(known.revision()), false).values()) {
        if (!page.add(row)) {
          if (losesNextPage) {
            losesNextPage = false;
            cutOff = true;
          }
          return page.endEarly();
        }
      }
      return page.end(tables.metaAfter(known.position()))
          .with(tables.heads.subList((int) known.position(), tables.heads.size()));
    }

    @Override
    public List<@Nullable LogRow> rows(long[] ids, long bytesMax) throws LogException {
      Tables tables = tables();
      return Arrays.stream(ids).<@Nullable LogRow>mapToObj(tables.rows::get).toList();
    }

    @Override
    public void scan(long throughId, ScanVisitor visitor) throws LogException {
      Tables tables = tables();
      if (visitor.head(tables.head())) {
        tables.liveMeta().forEach(visitor::meta);
        tables.rows.headMap(throughId, true).values().forEach(visitor::row);
      }
    }

    @Override
    public void prune(long[] ids) throws LogException {
      change(
          fingerprint,
          RowId.newestRevision(ids),
          tables -> {
            Arrays.stream(ids).forEach(tables.rows::remove);
            return true;
          });
    }

    @Override
    public List<InstanceRow> announce(InstanceRow self) throws LogException {
      instanceId = self.id();
      var _ = tables();
      liveInstances.put(this, self);
      return liveInstances.entrySet().stream()
          .filter(each -> !each.getKey().killed)
          .map(Map.Entry::getValue)
          .sorted(Comparator.comparingLong(InstanceRow::id))
          .toList();
    }

    @Override
    public long awaitAppend(Duration atMost) throws InterruptedException {
      var _ = closed.await(2 + polls++ % 6, TimeUnit.MILLISECONDS);
      return NO_NOTIFICATION;
    }

    @Override
    public LogSize size() {
      return new LogSize(1, 1);
    }

    @Override
    public List<MetaRow> metaRows(Head known, String bucket) throws LogException {
      throw new UnsupportedOperationException();
    }

    @Override
    public List<@Nullable BareRow> bareRows(long[] ids) throws LogException {
      throw new LogException.Unavailable("not simulated", new IOException());
    }

    @Override
    public History keepHistory(List<ByteString> excluded) {
      throw new UnsupportedOperationException();
    }

    @Override
    public BulkLoad beginBulkLoadAfter(Head base) {
      throw new UnsupportedOperationException();
    }

    @Override
    public @Nullable History history() {
      return null;
    }

    @Override
    public boolean local() {
      return false;
    }

    @Override
    public boolean idle() {
      return false;
    }

    @Override
    public boolean defragment() {
      return false;
    }

    @Override
    public void markMirror(boolean follows) {}

    @Override
    public void interrupt() {}

    @Override
    public void close() {
      closed.countDown();
    }
  }

  private interface Change {
    /** Applies the change, and returns whether it modified the tables. */
    boolean apply(Tables tables) throws LogException;
  }
}
