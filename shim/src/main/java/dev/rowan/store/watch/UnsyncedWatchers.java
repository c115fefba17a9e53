package dev.rowan.store.watch;

import dev.rowan.base.memory.Reservation;
import dev.rowan.store.index.KeyIndexView;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The watchers that have missed events. Each watcher catches up as fast as its stream's flow
 * control allows, and then becomes synced. Only the hub thread uses this class.
 */
final class UnsyncedWatchers {
  private static final Logger log = LoggerFactory.getLogger(UnsyncedWatchers.class);

  /**
   * The maximum number of missed events that the hub thread sends itself, provided that they are in
   * memory.
   */
  private static final int INLINE_EVENTS_MAX = 256;

  /** The maximum number of missed revisions that are searched directly on the hub thread. */
  private static final long INLINE_REVISIONS_MAX = 10_000;

  private static final String TOO_LARGE =
      "rowan: the events of a revision don't fit into the server's memory";

  private final WatchedStore store;
  private final SyncedWatchers synced;
  private final Executor readers;
  private final Executor hub;
  private final Set<Watcher> watchers = new LinkedHashSet<>();
  private final UnsentEvents unsent = new UnsentEvents();

  /**
   * Creates an empty set.
   *
   * @param readers runs tasks that may block on the database
   * @param hub runs tasks on the hub thread
   */
  UnsyncedWatchers(WatchedStore store, SyncedWatchers synced, Executor readers, Executor hub) {
    this.store = store;
    this.synced = synced;
    this.readers = readers;
    this.hub = hub;
  }

  int size() {
    return watchers.size();
  }

  /** Returns the number of revisions by which the slowest watcher lags. */
  long lagRevisions() {
    long next = synced.view().revision() + 1;
    long slowest = next;
    for (Watcher watcher : watchers) {
      slowest = Math.min(slowest, watcher.nextRevision());
    }
    return next - slowest;
  }

  void add(Watcher watcher) {
    watchers.add(watcher);
    catchUp(watcher);
  }

  /**
   * Marks a synced watcher as unsynced, because it has missed the events from {@code
   * missedRevision} onwards.
   */
  void unsync(Watcher watcher, long missedRevision) {
    synced.remove(watcher);
    watcher.sentThrough(missedRevision - 1);
    watchers.add(watcher);
  }

  /** Marks all synced watchers as unsynced. */
  void unsyncAll(long missedRevision) {
    for (Watcher watcher : synced.removeAll()) {
      watcher.sentThrough(missedRevision - 1);
      watchers.add(watcher);
    }
  }

  void remove(Watcher watcher) {
    watchers.remove(watcher);
    var _ = unsent.take(watcher);
  }

  void catchUpAll() {
    List.copyOf(watchers).forEach(this::catchUp);
  }

  /** Sends a watcher as many of its missed events as its stream can accept. */
  void catchUp(Watcher watcher) {
    if (watcher.catchingUp() || watcher.closed() || watcher.synced()) {
      return;
    }
    long compactRevision = store.index().view().compactRevision();
    if (watcher.nextRevision() > synced.view().revision()) {
      sync(watcher);
    } else if (watcher.nextRevision() < compactRevision) {
      remove(watcher);
      watcher.stream().cancel(watcher, store.identity().header(0), compactRevision, "");
    } else if (watcher.stream().ready() && !sendCached(watcher)) {
      startReader(watcher, store.responses().reservation());
    }
  }

  private void sync(Watcher watcher) {
    remove(watcher);
    synced.add(watcher);
  }

  /**
   * Sends all missed events immediately if there are only a few and they are in memory. Returns
   * whether they were sent.
   */
  private boolean sendCached(Watcher watcher) {
    KeyIndexView view = synced.view();
    if (unsent.has(watcher) || view.revision() - watcher.nextRevision() >= INLINE_REVISIONS_MAX) {
      return false;
    }
    MissedEvents missed =
        MissedEvents.find(
            view, watcher, watcher.nextRevision(), view.revision(), INLINE_EVENTS_MAX, () -> false);
    if (missed.size() > INLINE_EVENTS_MAX || missed.through() < view.revision()) {
      return false;
    }
    List<EncodedEvent> events = missed.encodeCached(store.values());
    if (events == null || !store.maySend(events)) {
      return false;
    }
    if (!events.isEmpty()) {
      byte[] header = store.header(view.revision());
      watcher.stream().send(watcher, _ -> header, events);
      store.metrics().eventsSent(events.size());
      watcher.setIdle(false);
    }
    watcher.sentThrough(view.revision());
    sync(watcher);
    return true;
  }

  private void startReader(Watcher watcher, Reservation memory) {
    CatchUp catchUp =
        new CatchUp(
            store,
            watcher,
            synced.view(),
            unsent,
            memory,
            end -> hub.execute(() -> catchUpFinished(watcher, end)));
    try {
      readers.execute(catchUp);
      watcher.setCatchingUp(true);
    } catch (RejectedExecutionException e) {
      memory.close();
      log.atDebug().log("all reader threads are busy; the watcher will catch up later");
    }
  }

  private void catchUpFinished(Watcher watcher, CatchUp.Result end) {
    watcher.setCatchingUp(false);
    watcher.sentThrough(end.sentRevision());
    watcher.setIdle(false);
    if (watcher.closed()) {
      remove(watcher);
    }
    if (end.tooLargeRevision() > 0 && !watcher.closed()) {
      cancelAsTooLarge(watcher, end.tooLargeRevision());
    } else if (end.awaitedBytes() > 0 && !watcher.closed()) {
      watcher.setCatchingUp(true);
      store
          .responses()
          .await(end.awaitedBytes(), memory -> hub.execute(() -> resume(watcher, memory)));
    } else {
      catchUp(watcher);
    }
  }

  /** Continues with a watcher that has waited for memory, unless a compaction has overtaken it. */
  private void resume(Watcher watcher, Reservation memory) {
    watcher.setCatchingUp(false);
    if (watcher.closed() || watcher.nextRevision() < store.index().view().compactRevision()) {
      memory.close();
      catchUp(watcher);
    } else {
      startReader(watcher, memory);
    }
  }

  /**
   * Cancels a watcher as if its revision had been compacted, so that the client relists and starts
   * a new watch.
   */
  private void cancelAsTooLarge(Watcher watcher, long revision) {
    log.atWarn()
        .addKeyValue("revision", revision)
        .log("ended a watcher: the events of a revision need too much memory");
    remove(watcher);
    watcher.stream().cancel(watcher, store.identity().header(0), revision + 1, TOO_LARGE);
  }
}
