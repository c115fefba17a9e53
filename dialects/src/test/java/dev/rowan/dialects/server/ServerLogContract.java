package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.BulkLoadContract;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRowsContract;
import dev.rowan.dialects.RepeatingTask;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RevisionLogContract;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.harness.Seed;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The contract for a log on a database server, to which several instances append. */
public abstract class ServerLogContract extends RevisionLogContract<FailoverLog>
    implements BulkLoadContract, MetaRowsContract, ServerHistoryContract {
  private static final Logger LOG = LoggerFactory.getLogger(ServerLogContract.class);

  /** The size of a key whose download takes many packets. */
  private static final int STALLED_KEY_BYTES = 1 << 20;

  protected final String database;

  /**
   * @param database this test's database, which must either not exist or contain an empty store
   */
  protected ServerLogContract(String database) {
    this.database = database;
  }

  @Override
  public final String databaseName() {
    return database;
  }

  /** Returns the name of a database that doesn't exist. */
  protected abstract String newDatabase();

  /** Returns the named database, accessed as a user with all privileges. */
  protected abstract ServerDatabase database(String name);

  protected abstract ServerDatabase database(String name, String user, String password);

  /** Returns the server's host and port. */
  protected abstract String host();

  /** Returns this test's database at another address, with client timeouts of an hour. */
  protected abstract ServerDatabase databaseWithLongTimeouts(String host);

  /** Creates a user without any privileges. */
  protected abstract void createUser(String name, String password) throws SQLException;

  /** Kills a session of this test's database. */
  protected abstract void killSession() throws SQLException;

  protected boolean killsSessions() {
    return true;
  }

  @Override
  public final FailoverLog open() throws LogException {
    return database(database).openLog();
  }

  @Test
  void instancesStartingConcurrentlyCreateOneStore() throws Exception {
    String fresh = newDatabase();
    Callable<Long> start =
        () -> {
          try (FailoverLog opened = database(fresh).openLog()) {
            return opened.head().clusterId();
          }
        };

    Set<Long> clusterIds = new HashSet<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(3)) {
      for (Future<Long> id : threads.invokeAll(List.of(start, start, start))) {
        clusterIds.add(id.get());
      }
    }

    assertThat(clusterIds).hasSize(1);
  }

  /** The sizes vary so that queries end before, inside and after revisions and pages. */
  @Test
  void changesAreCompleteWhateverTheirSizes() throws LogException {
    var random = new SplittableRandom(Seed.get());
    for (int round = 0; round < 6; round++) {
      Head known = batches.head();
      List<LogRow> written = new ArrayList<>();
      List<MetaRow> meta = new ArrayList<>();
      for (int batch = random.nextInt(1, 4); batch > 0; batch--) {
        List<LogRow> rows = randomRows(random);
        ByteString id = ByteString.copyFromUtf8(round + "-" + batch);
        meta.add(new MetaRow("lease", id, id));
        log.append(batches.next(rows, meta.getLast()));
        written.addAll(rows);
      }

      int rowsMax = random.nextBoolean() ? 100 : 10_000;
      List<LogRow> read = new ArrayList<>();
      CommitLog.Changes page;
      do {
        page = log.changesSince(known, rowsMax);
        known = page.head();
        read.addAll(page.rows());
      } while (page.more());

      assertThat(read).isEqualTo(written);
      assertThat(page.meta()).containsExactlyInAnyOrderElementsOf(meta);
      assertThat(known).isEqualTo(batches.head());
      assertThat(log.rows(written.stream().mapToLong(LogRow::id).toArray())).isEqualTo(written);
    }
  }

  /** Returns one large revision, many small ones, or a few large values. */
  private List<LogRow> randomRows(SplittableRandom random) {
    List<LogRow> rows = new ArrayList<>(List.of(batches.put("first", "")));
    int kind = random.nextInt(3);
    int count = random.nextInt(List.of(12_000, 600, 20).get(kind));
    for (int i = 0; i < count; i++) {
      rows.add(
          kind == 0
              ? batches.sameRevision(rows.getLast(), "k" + i)
              : batches.put("k" + i, "v".repeat(kind == 1 ? 10 : 1 << 20)));
    }
    return rows;
  }

  /** Detecting the new tables needs a query while the changes are still being received. */
  @Test
  void changesAreCompleteAfterAnotherInstanceAddsHistory() throws LogException {
    Head known = batches.head();
    List<LogRow> rows = IntStream.range(0, 30).mapToObj(i -> batches.put("k" + i, "v")).toList();
    try (RevisionLog other = open()) {
      var _ = other.keepHistory(List.of());
      other.append(batches.next(rows));
    }

    assertThat(log.changesSince(known, 100).rows()).isEqualTo(rows);
    log.append(batches.next(batches.put("k", "v")));
    assertThat(log.head()).isEqualTo(batches.head());
  }

  @Test
  void racingInstancesAssignEachRevisionExactlyOnce() throws Exception {
    raceInstances();
  }

  /** Appends concurrently from two new instances, and verifies the resulting log. */
  protected final void raceInstances() throws Exception {
    int each = 300;
    try (FailoverLog one = open();
        FailoverLog other = open();
        ExecutorService threads = Executors.newFixedThreadPool(2)) {
      Callable<Integer> mine = () -> race(one, "a", each);
      Callable<Integer> theirs = () -> race(other, "b", each);
      for (Future<Integer> appended : threads.invokeAll(List.of(mine, theirs))) {
        assertThat(appended.get()).isEqualTo(each);
      }
    }

    LoadedLog loaded = LoadedLog.from(log);
    assertThat(loaded.rows())
        .extracting(LogRow::revision)
        .containsExactlyElementsOf(
            IntStream.rangeClosed(2, 2 * each + 1).mapToObj(Long::valueOf).toList());
    assertThat(loaded.head().position()).isEqualTo(2 * each + 1);
  }

  /** Asserts that an unstorable batch is rejected and that the next batch succeeds. */
  public static void assertOnlyThisBatchIsRejected(RevisionLog log, Batch rejected, String why)
      throws LogException {
    assertThatThrownBy(() -> log.append(rejected))
        .isInstanceOf(LogException.Rejected.class)
        .hasMessageContaining(why);

    Batches batches = new Batches(log.head());
    log.append(batches.next(batches.put("a", "1")));
    assertThat(log.head()).isEqualTo(batches.head());
  }

  /**
   * Appends batches of one row and one meta row each, retrying after conflicts with other
   * instances.
   */
  public static int race(RevisionLog log, String key, int count) throws LogException {
    int appended = 0;
    while (appended < count) {
      Batches next = new Batches(log.head());
      MetaRow meta = new MetaRow("lease", ByteString.copyFromUtf8(key), ByteString.EMPTY);
      try {
        log.append(next.next(List.of(next.put(key, "value")), meta));
        appended++;
      } catch (LogException.Conflict e) {
        LOG.trace("the other was first", e);
      }
    }
    return appended;
  }

  @Test
  void retriedBatchIsRecognizedAfterLaterAppends() throws LogException {
    Batch first = batches.next(batches.put("a", "1"));
    log.append(first);
    log.append(batches.next(batches.put("b", "1")));

    log.append(first);

    assertThat(log.head()).isEqualTo(batches.head());
  }

  @Test
  @Timeout(600)
  void appendIsAtomicWhenConnectionsAreKilled() throws Exception {
    Assumptions.assumeTrue(killsSessions(), "the test kills sessions only on a server of its own");
    int rounds = 400;
    int unknown = 0;
    List<Long> acknowledged = new ArrayList<>();
    try (RepeatingTask killer = new RepeatingTask(this::killSession)) {
      for (int i = 0; i < rounds || killer.runs() < 20 || unknown == 0; i++) {
        LogRow first = batches.put("a", "1");
        LogRow second = batches.sameRevision(first, "b");
        Batch batch = batches.next(first, second);
        unknown += appendUntilKnown(batch);
        acknowledged.add(first.id());
        acknowledged.add(second.id());
      }
    }

    // The pool may not have noticed yet that its last connections were killed.
    LoadedLog loaded = await().ignoreExceptions().until(() -> LoadedLog.from(log), found -> true);
    assertThat(loaded.rows()).extracting(LogRow::id).isEqualTo(acknowledged);
    assertThat(loaded.head()).isEqualTo(batches.head());
  }

  private int appendUntilKnown(Batch batch) throws LogException {
    int unknown = 0;
    while (true) {
      try {
        log.append(batch);
        return unknown;
      } catch (LogException.UnknownOutcome e) {
        unknown++;
      } catch (LogException.Unavailable e) {
        LOG.trace("nothing was appended: the same again", e);
      }
    }
  }

  /** New batches replace the lost ones, so revisions and positions alone don't reveal the loss. */
  @Test
  void lostBatchesAreDetectedEvenAfterNewWrites() throws LogException {
    log.append(batches.next(batches.put("a", "1")));
    Head known = log.head();
    Head other =
        new Head(known.position(), known.revision(), -1, known.token() + 1, known.clusterId());
    Head forgotten = new Head(0, 1, -1, 0, known.clusterId());
    // Repeat the check, because PostgreSQL switches to a cached plan after about ten executions.
    for (int i = 0; i < 15; i++) {
      log.append(batches.next(batches.put("a", "" + i)));
      assertThat(log.changesSince(known, 10).rows()).isNotEmpty();
      assertThatThrownBy(() -> log.changesSince(other, 10))
          .isInstanceOf(LogException.Corrupt.class)
          .hasMessageContaining("went backwards and then received new writes");
      assertThatThrownBy(() -> log.changesSince(forgotten, 10))
          .isInstanceOf(LogException.Pruned.class);
    }
  }

  @Test
  void errorMessageDoesNotContainPassword() {
    assertThatThrownBy(() -> database(database, "nobody", "s3cret").openLog())
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("connecting to")
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void databaseCreationErrorMentionsRequiredPrivilege() throws Exception {
    createUser("rowan_poor", "p-1-Poor");

    assertThatThrownBy(() -> database("missing", "rowan_poor", "p-1-Poor").openLog())
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("grant the user the CREATE");
  }

  @Test
  void storeCanBeCreatedAlongsideUnrelatedTables() throws Exception {
    String shared = newDatabase();
    execute("", "CREATE DATABASE " + shared);
    execute(shared, "CREATE TABLE theirs (x int); INSERT INTO theirs VALUES (1)");

    try (FailoverLog opened = database(shared).openLog()) {
      assertThat(opened.head().revision()).isEqualTo(1);
    }
    // This statement fails if the table was dropped or altered.
    execute(shared, "UPDATE theirs SET x = 2");
  }

  @Test
  void bulkLoadIsRejectedIfAnInstanceAppendsFirst() throws Exception {
    LogRow row = batches.put("a", "1");
    try (FailoverLog other = open();
        BulkLoad bulkLoad = log.beginBulkLoad()) {
      bulkLoad.add(List.of(new LogRow(RowId.of(9, 0), row.key(), row.value(), 9, 1, 0)), List.of());
      other.append(batches.next(row));

      assertThatThrownBy(() -> bulkLoad.finish(9, -1, 8)).isInstanceOf(LogException.Conflict.class);
    }

    assertThat(log.head()).isEqualTo(batches.head());
    assertThat(LoadedLog.from(log).rows()).extracting(LogRow::id).containsExactly(row.id());
  }

  @Test
  void bulkLoadIsRejectedIfConcurrentLoadFinishesFirst() throws Exception {
    LogRow row = batches.put("a", "1");
    List<LogRow> rows = List.of(new LogRow(RowId.of(9, 0), row.key(), row.value(), 9, 1, 0));
    try (FailoverLog other = open();
        BulkLoad late = log.beginBulkLoad()) {
      try (BulkLoad first = other.beginBulkLoad()) {
        first.add(rows, List.of());
        first.finish(9, -1, 8);
      }

      assertThatThrownBy(() -> late.add(rows, List.of())).isInstanceOf(LogException.Conflict.class);
    }

    assertThat(LoadedLog.from(log).rows()).hasSize(1);
  }

  @Test
  void storeWithNewerSchemaVersionIsRejected() throws Exception {
    log.close();
    execute(database, "UPDATE store SET schema_version = 7");

    assertThatThrownBy(this::open)
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining("version 7");
  }

  /** Releases that don't support mirrors reject any schema version above 2. */
  @Test
  void schemaVersionDiffersWhileStoreIsMarkedAsMirror() throws Exception {
    log.markMirror(true);
    log.markMirror(true);
    reopen();
    assertThat(storedVersion()).isEqualTo(101);
    assertThat(log.history()).isNull();

    History _ = log.keepHistory(List.of());
    reopen();
    assertThat(storedVersion()).isEqualTo(102);
    assertThat(log.history()).isNotNull();

    log.markMirror(false);
    log.markMirror(false);
    assertThat(storedVersion()).isEqualTo(2);
  }

  private long storedVersion() throws SQLException {
    ServerDatabase stored = database(database);
    try (Connection connection = stored.openingSource().getConnection()) {
      stored.findTables(connection);
      return stored.sql().number(connection, RenderedStatement.SCHEMA_VERSION);
    }
  }

  /** Returns the next batch, which deletes the given number of keys. */
  protected final Batch deletions(int count) {
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      rows.add(batches.delete("key" + i));
    }
    return batches.next(rows);
  }

  @Test
  void batchWithManyDeletionsIsAppended() throws LogException {
    log.append(deletions(100));
    log.append(batches.next(batches.put("a", "1")));
    assertThat(log.head()).isEqualTo(batches.head());
  }

  @Test
  void instanceWithHeartbeatInTheFutureIsRemoved() throws Exception {
    InstanceRow self = new InstanceRow(2, 2, "b", List.of());
    log.announce(new InstanceRow(1, 1, "a", List.of()));
    execute(database, "UPDATE instance SET seen = seen + INTERVAL '1' HOUR");
    try (FailoverLog other = open()) {
      assertThat(other.announce(self)).containsExactly(self);
    }
  }

  @Test
  void announcedInstanceIsListedOnceAndCanRejoin() throws LogException {
    InstanceRow self =
        new InstanceRow(Long.MIN_VALUE, -1, "a \u00e9", List.of("http://a:1", "http://b"));

    assertThat(log.announce(self)).containsExactly(self);
    assertThat(log.announce(self)).containsExactly(self);
    log.leave(self);
    InstanceRow other = new InstanceRow(2, 2, "b", List.of());
    assertThat(log.announce(other)).containsExactly(other);
    assertThat(log.announce(self)).containsExactlyInAnyOrder(other, self);
  }

  @Test
  void replayOnAnotherDatabasePreservesPositionsAndTokens() throws LogException {
    Head first = log.head();
    log.append(batches.next(batches.put("a", "1")));
    Head second = batches.head();
    log.append(
        batches.withMeta(new MetaRow("lease", ByteString.copyFromUtf8("7"), ByteString.EMPTY)));
    log.append(batches.next(batches.put("b", "2")));
    CommitLog.Changes read = log.changesSince(first, 100);

    try (var standby = database(newDatabase()).openLog()) {
      Primary primary = standby.inspect().primary();
      long clusterId = standby.head().clusterId();
      var span = new BatchRange(first, read.heads(), read.rows(), read.meta());
      assertThat(standby.append(span, 0, primary)).isTrue();
      assertThat(standby.append(span, 0, primary)).as("a second replay").isFalse();

      Head known = new Head(2, second.revision(), -1, second.token(), clusterId);
      CommitLog.Changes replayed = standby.changesSince(known, 100);
      assertThat(replayed.heads().stream().map(Head::token))
          .containsExactly(read.heads().get(1).token(), batches.head().token());
      assertThat(replayed.rows()).containsExactly(read.rows().getLast());
      assertThat(replayed.meta()).isEqualTo(read.meta());
    }
  }

  /** CFG-4. MariaDB's driver aborts a call by logging in to the server, and then waits for it. */
  @Test
  void interruptAbortsLoadFromStalledServer() throws Exception {
    log.append(batches.next(batches.put("k".repeat(STALLED_KEY_BYTES), "v")));

    assertAbortsStalledCall(LoadedLog::from, RevisionLog::interrupt);
  }

  @Test
  void closeAbortsReadFromStalledServer() throws Exception {
    LogRow row = batches.put("k".repeat(STALLED_KEY_BYTES), "v");
    log.append(batches.next(row));

    assertAbortsStalledCall(stalled -> stalled.rows(new long[] {row.id()}), RevisionLog::close);
  }

  private interface LogCall {
    Object on(FailoverLog log) throws LogException;
  }

  /** Stalls the link in the middle of the call's response, and then aborts the call. */
  private void assertAbortsStalledCall(LogCall call, Consumer<FailoverLog> abort) throws Exception {
    var route = new Route();
    try (ExecutorService threads = Executors.newCachedThreadPool();
        TcpProxy link = TcpProxy.to(host(), route);
        FailoverLog stalled = databaseWithLongTimeouts(link.host()).openLog()) {
      route.responses().holdAfter(STALLED_KEY_BYTES / 2);
      Future<?> calling = threads.submit(() -> call.on(stalled));
      await().until(route.responses()::isHeld);

      Future<?> aborting = threads.submit(() -> abort.accept(stalled));

      try {
        await().until(() -> aborting.isDone() && calling.isDone());
      } finally {
        route.restore();
      }
      aborting.get();
      assertThatThrownBy(calling::get).hasCauseInstanceOf(LogException.Unavailable.class);
    }
  }

  @Test
  void readsAndAppendsFailOnUnexpectedServer() throws LogException {
    var bound = log;
    Primary primary = bound.inspect().primary();
    Head fresh = log.head();
    Batch batch = batches.next(batches.put("a", "1"));

    bound.bind(new Primary(primary.fingerprint() + 1, primary.timeline(), false));

    assertThatThrownBy(() -> log.append(batch)).isInstanceOf(LogException.ServerChanged.class);
    assertThatThrownBy(log::head).isInstanceOf(LogException.ServerChanged.class);
    assertThatThrownBy(() -> log.changesSince(fresh, 1))
        .isInstanceOf(LogException.ServerChanged.class);
    assertThatThrownBy(() -> log.prune(new long[] {1}))
        .isInstanceOf(LogException.ServerChanged.class);
    bound.bind(primary);
    assertThat(log.head()).isEqualTo(fresh);
  }
}
