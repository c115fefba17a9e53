package dev.rowan.store.watch;

import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.CommitListener;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends every watcher each event of its range exactly once, in revision order, and all events of a
 * revision together.
 *
 * <p>One thread, {@code rowan-hub}, owns all streams and watchers. Commits and clients' requests
 * wait for it in one queue, so that a progress notification never overtakes an event.
 *
 * <p>A synced watcher is sent each commit by {@link EventDelivery}. A watcher that starts in the
 * past, or whose stream has no room, is unsynced: {@link UnsyncedWatchers} lets it catch up from
 * the key index. Until then no values are kept for it.
 *
 * <pre>
 * commit 12: a, b   the watcher of a is sent 12; the stream of the watcher of b has no room:
 *                   unsynced, next revision 12
 * commit 13: b      nothing is sent to it, and nothing is kept for it
 * room again        12 and 13 of b are found in the index and sent: synced
 * </pre>
 */
public final class WatchHub implements CommitListener, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WatchHub.class);

  /** Memory of a change, except its key and value. */
  private static final int CHANGE_BYTES = 128;

  /** Bytes of changes up to which commits that wait are delivered as one. */
  private static final long MERGED_BYTES_MAX = 256 << 10;

  /** Interval between checks of all unsynced watchers. */
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicLong queuedEvents = new AtomicLong();

  /** Bytes of changes in the queue. Watchers read later changes from the log. */
  private final long queuedBytesMax;

  private final WatchedStore store;
  private final Consumer<Throwable> fatal;
  private final UnsyncedWatchers unsynced;
  private final EventDelivery delivery;
  private final ProgressNotifier progress;
  private final WatchStreams streams;
  private final Thread thread;

  private long checkedNanos = System.nanoTime();

  /** Whether a task has run since the last check, or a watcher was unsynced then. */
  private boolean checkDue;

  private volatile WatcherCounts counts = WatcherCounts.NONE;
  private volatile boolean stopping;

  /**
   * Creates a hub that is not started yet.
   *
   * @param readers read from the database what unsynced watchers need
   * @param progressInterval interval between progress notifications (W-14)
   */
  public WatchHub(WatchedStore store, Executor readers, Duration progressInterval, Host host) {
    this.store = store;
    this.fatal = host.failed();
    this.queuedBytesMax = host.memory().queueBytes();
    SyncedWatchers synced = new SyncedWatchers(store.index().view());
    this.unsynced = new UnsyncedWatchers(store, synced, readers, tasks::add);
    this.delivery = new EventDelivery(store, synced, unsynced);
    this.progress = new ProgressNotifier(store, synced, progressInterval);
    this.streams = new WatchStreams(store, synced, unsynced, progress);
    this.thread = host.named("rowan-hub", this::run);
  }

  /** Exports the watchers, and what waits for them. Called once. */
  public void register(Registrar register) {
    register.gauge(
        "Watchers.",
        () -> counts.watchers(),
        "rowan_watchers",
        "etcd_debugging_mvcc_watcher_total");
    register.gauge(
        "Watchers that are behind and read history.",
        () -> counts.unsynced(),
        "rowan_watchers_slow",
        "etcd_debugging_mvcc_slow_watcher_total");
    register.gauge(
        "Revisions that the slowest watcher is behind.",
        () -> counts.lagRevisions(),
        "rowan_watch_lag_revisions");
    register.gauge(
        "Watch streams.", () -> counts.streams(), "etcd_debugging_mvcc_watch_stream_total");
    register.gauge(
        "Committed events that are not yet with the watchers.",
        queuedEvents::get,
        "etcd_debugging_mvcc_pending_events_total");
  }

  ResponseHeader header(long revision) {
    return store.identity().header(revision);
  }

  public void start() {
    thread.start();
  }

  /** Streams and watchers at the last check. Any thread. */
  public WatcherCounts counts() {
    return counts;
  }

  @Override
  public void committed(KeyIndexView view, List<Change> changes) {
    long bytes = 0;
    for (Change change : changes) {
      bytes += CHANGE_BYTES + change.kv().getKey().size() + change.kv().getValue().size();
    }
    if (queuedBytes.get() + bytes > queuedBytesMax) {
      reloaded(view);
      return;
    }
    queuedBytes.addAndGet(bytes);
    queuedEvents.addAndGet(changes.size());
    tasks.add(new Commit(view, changes, bytes));
  }

  /**
   * A commit in the queue. One of concurrent writers takes along the commits that wait behind it,
   * which saves each watcher responses. A lone writer's revisions arrive one by one, as from etcd.
   */
  private final class Commit implements Runnable {
    private final KeyIndexView view;
    private final List<Change> changes;
    private final long bytes;

    Commit(KeyIndexView view, List<Change> changes, long bytes) {
      this.view = view;
      this.changes = changes;
      this.bytes = bytes;
    }

    private boolean hasSeveralRevisions() {
      return !changes.isEmpty() && changes.getFirst().revision() < changes.getLast().revision();
    }

    @Override
    public void run() {
      KeyIndexView newest = view;
      List<Change> all = new ArrayList<>(changes);
      long allBytes = bytes;
      while (tasks.peek() instanceof Commit next
          && hasSeveralRevisions()
          && allBytes + next.bytes <= MERGED_BYTES_MAX) {
        tasks.remove();
        newest = next.view;
        all.addAll(next.changes);
        allBytes += next.bytes;
      }
      queuedBytes.addAndGet(-allBytes);
      queuedEvents.addAndGet(-all.size());
      delivery.deliver(newest, all);
    }
  }

  /** Lets all watchers catch up from the log. */
  @Override
  public void reloaded(KeyIndexView view) {
    tasks.add(() -> delivery.skip(view));
  }

  /** Cancels watchers as a compaction does, at a revision that the store has yet to reach. */
  public void skipTo(long compactRevision) {
    execute(open -> open.skipTo(compactRevision));
  }

  /** Lets later watches without a start revision begin after one that the store still lacks. */
  public void beginAfter(long revision) {
    execute(open -> open.beginAfter(revision));
  }

  /** Runs a task on the hub's thread, after the commits that are in the queue. */
  void execute(Consumer<WatchStreams> task) {
    tasks.add(() -> task.accept(streams));
  }

  private void run() {
    while (!stopping) {
      try {
        long waitNanos =
            Math.min(progress.nanosUntilNext(), checkDue ? CHECK_INTERVAL_NANOS : Long.MAX_VALUE);
        Runnable task = tasks.poll(waitNanos, TimeUnit.NANOSECONDS);
        if (task != null) {
          checkDue = true;
          task.run();
        }
        long now = System.nanoTime();
        progress.notifyWatchers(now);
        if (checkDue && now - checkedNanos >= CHECK_INTERVAL_NANOS) {
          checkedNanos = now;
          check();
        }
      } catch (InterruptedException e) {
        // close() interrupts the thread.
      } catch (RuntimeException e) {
        log.atError().setCause(e).log("a task of the watch hub failed");
        store.metrics().backgroundFailed("watch-hub");
      } catch (Error e) {
        stopping = true;
        fatal.accept(e);
      }
    }
    streams.stop();
  }

  /** Retries what failed or found no reader, and finds watchers that a compaction overtook. */
  private void check() {
    unsynced.catchUpAll();
    counts = streams.count();
    checkDue = unsynced.size() > 0;
  }

  /** Ends all streams with an error on which clients reconnect. */
  @Override
  public void close() {
    stopping = true;
    thread.interrupt();
  }
}
