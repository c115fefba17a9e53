package dev.rowan.store.watch;

import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.CommitListener;
import dev.rowan.store.host.Clock;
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
 * Delivers events to watchers. Each watcher receives every event in its range exactly once and in
 * revision order, and the events of one revision arrive together.
 *
 * <p>A single thread, {@code rowan-hub}, owns all streams and watchers. Commits and client requests
 * reach it through the same queue, so that a progress notification never overtakes an event.
 *
 * <p>{@link EventDelivery} sends each commit to the synced watchers. A watcher is unsynced if it
 * starts at a past revision or if its stream's buffer is full, and {@link UnsyncedWatchers} then
 * lets it catch up from the key index. No values are buffered for it in the meantime.
 *
 * <pre>
 * commit 12: a, b   the watcher of a is sent 12; the watcher of b has a full stream, so it
 *                   becomes unsynced with next revision 12
 * commit 13: b      nothing is sent or buffered for the watcher of b
 * stream drains     revisions 12 and 13 of b are found in the index and sent: synced again
 * </pre>
 */
public final class WatchHub implements CommitListener, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WatchHub.class);

  /** The memory overhead of a change in bytes, excluding its key and value. */
  private static final int CHANGE_BYTES = 128;

  /** A change is in memory as a row and as an encoded event. */
  private static final int COPIES = 2;

  /** The maximum total size of the queued commits that are merged into a single delivery. */
  private static final long MERGED_BYTES_MAX = 256 << 10;

  /** The interval between checks of all unsynced watchers. */
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final AtomicLong queuedEvents = new AtomicLong();

  /**
   * Changes that don't fit in this pool are not queued, and watchers read them from the log
   * instead.
   */
  private final MemoryPool memory;

  private final WatchedStore store;
  private final Consumer<Throwable> fatal;
  private final UnsyncedWatchers unsynced;
  private final EventDelivery delivery;
  private final ProgressNotifier progress;
  private final WatchStreams streams;
  private final Thread thread;

  private long checkedNanos;
  private final Clock clock;

  /**
   * Whether the unsynced watchers need to be checked again. This is the case if a task has run
   * since the last check, or if that check left any watcher unsynced.
   */
  private boolean checkDue;

  private volatile WatcherCounts counts = WatcherCounts.NONE;
  private volatile boolean stopping;

  /**
   * Creates a hub without starting it.
   *
   * @param readers runs the database reads for unsynced watchers
   * @param progressInterval the interval between progress notifications (W-14)
   */
  public WatchHub(WatchedStore store, Executor readers, Duration progressInterval, Host host) {
    clock = host.clock();
    checkedNanos = clock.nanoTime();
    this.store = store;
    this.fatal = host.failed();
    this.memory = host.memory();
    SyncedWatchers synced = new SyncedWatchers(store.index().view());
    this.unsynced = new UnsyncedWatchers(store, synced, readers, tasks::add);
    this.delivery = new EventDelivery(store, synced, unsynced);
    this.progress = new ProgressNotifier(store, synced, progressInterval, clock);
    this.streams = new WatchStreams(store, synced, unsynced, progress);
    this.thread = host.named("rowan-hub", this::run);
  }

  /** Registers the metrics for watchers and pending events. Must be called only once. */
  public void register(Registrar register) {
    register.gauge(
        "Watchers.",
        () -> counts.watchers(),
        "rowan_watchers",
        "etcd_debugging_mvcc_watcher_total");
    register.gauge(
        "Watchers that are lagging and catching up on past events.",
        () -> counts.unsynced(),
        "rowan_watchers_slow",
        "etcd_debugging_mvcc_slow_watcher_total");
    register.gauge(
        "Number of revisions by which the slowest watcher lags.",
        () -> counts.lagRevisions(),
        "rowan_watch_lag_revisions");
    register.gauge(
        "Watch streams.", () -> counts.streams(), "etcd_debugging_mvcc_watch_stream_total");
    register.gauge(
        "Committed events not yet delivered to watchers.",
        queuedEvents::get,
        "etcd_debugging_mvcc_pending_events_total");
  }

  MemoryPool memory() {
    return memory;
  }

  ResponseHeader header(long revision) {
    return store.identity().header(revision);
  }

  public void start() {
    thread.start();
  }

  /**
   * Returns the number of streams and watchers as of the hub's last periodic check. May be called
   * from any thread.
   */
  public WatcherCounts counts() {
    return counts;
  }

  @Override
  public void committed(KeyIndexView view, List<Change> changes) {
    long bytes = 0;
    for (Change change : changes) {
      bytes += CHANGE_BYTES + change.key().size() + HeapCost.ofArray(change.value().size());
    }
    if (!memory.tryAdd(Account.EVENTS, COPIES * bytes)) {
      reloaded(view);
      return;
    }
    queuedEvents.addAndGet(changes.size());
    tasks.add(new Commit(view, changes, bytes));
  }

  /**
   * A queued commit. If it contains several revisions, clients are writing concurrently. It is then
   * merged with the commits queued behind it, so that each watcher gets fewer responses. The
   * revisions of a single writer are delivered one at a time, as in etcd.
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
      queuedEvents.addAndGet(-all.size());
      try {
        delivery.deliver(newest, all);
      } finally {
        memory.add(Account.EVENTS, -COPIES * allBytes);
      }
    }
  }

  /** Makes all watchers catch up from the log. */
  @Override
  public void reloaded(KeyIndexView view) {
    tasks.add(() -> delivery.skip(view));
  }

  /**
   * Cancels watchers as if the store had already been compacted at the given revision. A mirror
   * calls this when it needs a new copy of its source.
   */
  public void skipTo(long compactRevision) {
    execute(open -> open.skipTo(compactRevision));
  }

  /**
   * Makes new watches without a start revision begin after the given revision, which the store
   * hasn't reached yet.
   */
  public void beginAfter(long revision) {
    execute(open -> open.beginAfter(revision));
  }

  /** Runs a task on the hub thread, after the commits that are already queued. */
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
        long now = clock.nanoTime();
        progress.notifyWatchers(now);
        if (checkDue && now - checkedNanos >= CHECK_INTERVAL_NANOS) {
          checkedNanos = now;
          check();
        }
      } catch (InterruptedException e) {
        // close() has interrupted the thread to make it check the stopping flag.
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

  /**
   * Retries catch-ups that failed or couldn't get a reader thread. Also cancels watchers whose next
   * revision has been compacted.
   */
  private void check() {
    unsynced.catchUpAll();
    counts = streams.count();
    checkDue = unsynced.size() > 0;
  }

  /** Closes all streams with an error that makes clients reconnect. */
  @Override
  public void close() {
    stopping = true;
    thread.interrupt();
  }
}
