package dev.rowan.store.watch;

import static dev.rowan.store.watch.WatchClient.range;
import static dev.rowan.store.watch.WatchClient.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.LogException;
import dev.rowan.net.grpc.TestCall;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.store.apply.Change;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.request.Command;
import dev.rowan.store.watch.Watcher.WatchOptions;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the state transitions of a watcher. The first put in each test has revision 2. */
class WatchHubTest {
  /** The shortest progress interval that etcd allows. */
  private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(100);

  @TempDir Path directory;
  private SmallHub hub;
  private SmallStore store;
  private WatchClient client;

  @BeforeEach
  void open() throws Exception {
    hub = new SmallHub(directory, PROGRESS_INTERVAL);
    store = hub.store;
    client = hub.client();
  }

  @AfterEach
  void close() {
    hub.close();
  }

  @Test
  void syncedWatcherReceivesEachCommit() {
    client.create(range("a", "c"));
    client.requestResponses(WatchClient.ALL);

    store.put("a", "1");
    store.put("x", "1");
    store.delete("a");
    putAll("1", "a", "b", "c");

    assertThat(text(client.take())).containsExactly("2 a=1");
    assertThat(text(client.take())).containsExactly("4 a deleted");
    WatchResponse last = client.take();
    assertThat(text(last)).containsExactly("5 a=1", "5 b=1");
    assertThat(last.getHeader().getRevision()).isEqualTo(5);
  }

  @Test
  void watcherIsUnsyncedWhileItsStreamIsFull() {
    client.create(range("a", ""));
    store.put("a", "1");
    store.put("a", "2");
    awaitWatchers(0, 1);
    assertThat(hub.hub.counts().lagRevisions()).isEqualTo(2);

    assertThat(text(client.next())).containsExactly("2 a=1", "3 a=2");

    awaitWatchers(1, 0);
    client.requestResponses(1);
    store.put("a", "3");
    assertThat(text(client.take())).containsExactly("4 a=3");
  }

  @Test
  void watchFromPastRevisionReceivesOldEventsThenNewCommits() {
    store.put("a", "1");
    store.put("a", "2");
    store.put("b", "1");

    client.create(range("a", "").setStartRevision(3).setPrevKv(true));

    WatchResponse history = client.next();
    assertThat(text(history)).containsExactly("3 a=2 (1)");
    assertThat(history.getHeader().getRevision()).isEqualTo(4);
    client.requestResponses(1);
    store.put("a", "3");
    assertThat(text(client.take())).containsExactly("5 a=3 (2)");
  }

  /**
   * The backlog is too large for the hub thread, so a reader thread sends it. The reader thread
   * pauses whenever the stream is full.
   */
  @Test
  void largeBacklogIsDeliveredUnderFlowControl() {
    List<String> written = new ArrayList<>();
    for (int revision = 2; revision < 12; revision++) {
      String[] keys = new String[100];
      for (int i = 0; i < keys.length; i++) {
        keys[i] = "k" + (100 + i);
        written.add(revision + " " + keys[i] + "=" + revision);
      }
      putAll(String.valueOf(revision), keys);
    }

    client.create(range("k", "l").setStartRevision(2));

    List<String> received = new ArrayList<>();
    while (received.size() < written.size()) {
      received.addAll(text(client.next()));
    }
    assertThat(received).isEqualTo(written);
    awaitWatchers(1, 0);
  }

  /**
   * The unsent events were looked up before the compaction, so they still refer to a previous value
   * that has since been compacted.
   */
  @Test
  void laggingWatcherSurvivesCompactionAtItsNextRevision() {
    String large = "x".repeat(WatchStream.BURST_BYTES / 8);
    for (int revision = 2; revision <= 30; revision++) {
      store.put("a", large);
    }
    client.create(range("a", "").setStartRevision(3).setPrevKv(true));
    assertThat(client.next().getEvents(0).getKv().getModRevision()).isEqualTo(3);
    // Three revisions and their previous values fit in the first burst.
    await().until(() -> hub.hub.counts().lagRevisions() == 25);

    store.compact(6);
    store.prune(100);
    client.requestResponses(WatchClient.ALL);

    for (int revision = 4; revision <= 30; revision++) {
      Event event = client.take().getEvents(0);
      assertThat(event.getKv().getModRevision()).isEqualTo(revision);
      assertThat(event.hasPrevKv()).as("revision %s", revision).isEqualTo(revision != 6);
    }
  }

  @Test
  void queuedCommitsOfConcurrentWritersAreMergedIntoOneResponse() {
    client.create(range("a", ""));
    client.requestResponses(WatchClient.ALL);
    List<Change> twoRevisions = new ArrayList<>();
    store.listen((_, changes) -> twoRevisions.addAll(changes));
    store.put("a", "1");
    store.put("a", "2");
    var busy = new CompletableFuture<Boolean>();
    hub.hub.execute(_ -> busy.join());
    hub.hub.committed(store.view(), twoRevisions);
    store.listen(hub.hub::committed);
    store.put("a", "3");
    busy.complete(true);

    assertThat(text(client.take())).containsExactly("2 a=1", "3 a=2", "4 a=3");
  }

  @Test
  void queuedCommitsOfSingleWriterAreDeliveredSeparately() {
    client.create(range("a", ""));
    client.requestResponses(WatchClient.ALL);
    var busy = new CompletableFuture<Boolean>();
    hub.hub.execute(_ -> busy.join());
    store.put("a", "1");
    store.put("a", "2");
    busy.complete(true);

    assertThat(text(client.take())).containsExactly("2 a=1");
    assertThat(text(client.take())).containsExactly("3 a=2");
  }

  @Test
  void watchFromFutureRevisionSkipsEarlierEvents() {
    client.create(range("a", "").setStartRevision(4));
    client.requestResponses(WatchClient.ALL);

    store.put("a", "1");
    store.put("a", "2");
    store.put("a", "3");

    assertThat(text(client.take())).containsExactly("4 a=3");
  }

  @Test
  void compactionPastAnUnsyncedWatcherCancelsIt() {
    client.create(range("a", ""));
    store.put("a", "1");
    store.put("a", "2");
    store.put("a", "3");
    awaitWatchers(0, 1);

    store.compact(4);

    assertCompacted(client.next(), 4);
    awaitWatchers(0, 0);
  }

  @Test
  void compactionDoesNotAffectSyncedWatcher() {
    client.create(range("a", ""));
    client.requestResponses(WatchClient.ALL);
    store.put("b", "1");
    store.put("b", "2");

    store.compact(3);
    store.put("a", "1");

    assertThat(text(client.take())).containsExactly("4 a=1");
  }

  @Test
  void watchFromCompactedRevisionIsCancelled() {
    store.put("a", "1");
    store.put("a", "2");
    store.compact(3);

    client.create(range("a", "").setStartRevision(2));

    assertCompacted(client.next(), 3);
  }

  private static void assertCompacted(WatchResponse response, long compactRevision) {
    assertThat(response.getCanceled()).isTrue();
    assertThat(response.getCompactRevision()).isEqualTo(compactRevision);
    assertThat(response.getHeader().getRevision()).isZero();
  }

  @Test
  void cancelledWatcherReceivesNoFurtherEvents() {
    client.create(range("a", "").setWatchId(7));
    client.create(range("a", "").setWatchId(8));
    client.requestResponses(WatchClient.ALL);
    client.cancel(7);
    assertThat(client.take().getCanceled()).isTrue();

    store.put("a", "1");
    store.put("a", "2");

    assertThat(client.take().getWatchId()).isEqualTo(8);
    assertThat(client.take().getWatchId()).isEqualTo(8);
  }

  /**
   * An instance must reload its store if other instances have pruned rows that it missed while
   * disconnected.
   */
  @Test
  void retainedEventsAreDeliveredAfterStoreReload() {
    client.create(range("a", ""));
    client.requestResponses(WatchClient.ALL);
    store.listen((view, changes) -> hub.hub.reloaded(view));
    store.put("a", "1");

    assertThat(client.takeEvents(1)).containsExactly("2 a=1");
    awaitWatchers(1, 0);
  }

  @Test
  void noEventIsLostDuringDatabaseOutage() {
    assertNoEventIsLost(unavailable());
  }

  @Test
  void noEventIsLostWhenDeliveryThrowsUnexpectedException() {
    assertNoEventIsLost(new IllegalStateException("expected by the test"));
  }

  /**
   * Checks that all events arrive when the previous value is not cached and the first attempt to
   * read it fails.
   */
  private void assertNoEventIsLost(Throwable failure) {
    hub.cacheNothing();
    store.put("a", "1");
    client.create(range("a", "").setPrevKv(true));
    client.requestResponses(WatchClient.ALL);
    awaitWatchers(1, 0);
    hub.failure.set(failure);

    store.put("a", "2");
    store.put("a", "3");

    assertThat(client.takeEvents(2)).containsExactly("3 a=2 (1)", "4 a=3 (2)");
    assertThat(hub.failure).hasNullValue();
  }

  @Test
  void failedCatchUpIsRetried() {
    hub.cacheNothing();
    store.put("a", "1");
    store.put("b", "1");

    assertRetried(unavailable(), "a", "2 a=1");
    assertRetried(new IllegalStateException("expected by the test"), "b", "3 b=1");
  }

  private void assertRetried(Throwable failure, String key, String event) {
    hub.failure.set(failure);
    client.create(range(key, "").setStartRevision(2));
    assertThat(text(client.next())).containsExactly(event);
    assertThat(hub.failure).hasNullValue();
  }

  private static LogException unavailable() {
    return new LogException.Unavailable("expected by the test", new IOException());
  }

  @Test
  void idleWatcherReceivesProgressNotifications() {
    client.create(range("a", "").setWatchId(7).setProgressNotify(true));
    store.put("b", "1");
    client.requestResponses(WatchClient.ALL);

    WatchResponse progress;
    do {
      progress = client.take();
      assertThat(progress.getWatchId()).isEqualTo(7);
      assertThat(progress.getEventsList()).isEmpty();
    } while (progress.getHeader().getRevision() < 2);
  }

  @Test
  void progressIsReportedOnlyIfAllWatchersAreSynced() {
    client.create(range("a", ""));
    client.requestResponses(WatchClient.ALL);
    client.requestProgress();
    WatchResponse progress = client.take();
    assertThat(progress.getWatchId()).isEqualTo(-1);
    assertThat(progress.getHeader().getRevision()).isEqualTo(1);

    client.create(range("a", "").setStartRevision(3));
    client.requestProgress();
    client.cancel(0);

    assertThat(client.take().getCanceled()).as("the request was dropped").isTrue();
  }

  @Test
  void closingAStreamRemovesItsWatchers() {
    client.create(range("a", ""));
    client.create(range("a", "b"));
    awaitWatchers(2, 0);

    client.disconnect();

    awaitWatchers(0, 0);
    assertThat(hub.hub.counts().streams()).isZero();
  }

  /**
   * On a shared log, a client may disconnect while its create request is waiting for the latest
   * permissions.
   */
  @Test
  void watcherIsNotAddedToClosedStream() {
    WatchStream stream = new WatchStream(new TestCall<>(), 1 << 20, MemoryPool.ofProcess());
    var options = new WatchOptions(true, true, false, false, false);
    CompletableFuture<WatcherCounts> counts = new CompletableFuture<>();
    hub.hub.execute(streams -> {
      streams.opened(stream);
      streams.closed(stream);
      streams.add(new Watcher(stream, 0, KeyRange.all(), options, 2));
      counts.complete(streams.count());
    });

    assertThat(SmallStore.await(counts).watchers()).isZero();
  }

  @Test
  void stoppingTheHubClosesStreamsWithServerStoppedError() throws Exception {
    client.create(range("a", ""));

    hub.hub.close();

    Throwable end = client.terminalError.get(30, TimeUnit.SECONDS);
    assertThat(Status.fromThrowable(end).getDescription()).isEqualTo(EtcdError.STOPPED.text());
  }

  private void putAll(String value, String... keys) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (String key : keys) {
      txn.addSuccess(SmallStore.op(SmallStore.request(key, value)));
    }
    store.run(new Command.Txn(txn.build()));
  }

  private void awaitWatchers(int synced, int unsynced) {
    await()
        .until(() -> {
          WatcherCounts counts = hub.hub.counts();
          return counts.watchers() == synced + unsynced && counts.unsynced() == unsynced;
        });
  }
}
