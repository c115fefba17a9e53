package dev.rowan.store.watch;

import dev.rowan.store.index.KeyIndexView;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watchers that have missed events. Each catches up as fast as its stream has room, then joins the
 * synced ones. Belongs to the hub's thread.
 */
final class UnsyncedWatchers {
  private static final Logger log = LoggerFactory.getLogger(UnsyncedWatchers.class);

  /** Missed events that the hub's thread sends itself, if they are in memory. */
  private static final int INLINE_EVENTS_MAX = 256;

  /** Missed revisions in which the hub's thread looks for events. */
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
   * @param readers run what may wait for the database
   * @param hub runs tasks on the hub's thread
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

  /** Revisions that the slowest watcher has missed. */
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

  /** Takes a synced watcher that has missed events since a revision. */
  void unsync(Watcher watcher, long missedRevision) {
    synced.remove(watcher);
    watcher.sentThrough(missedRevision - 1);
    watchers.add(watcher);
  }

  /** Takes all synced watchers. */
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

  /** Sends a watcher what it has missed, as far as its stream has room. */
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
      startReader(watcher);
    }
  }

  private void sync(Watcher watcher) {
    remove(watcher);
    synced.add(watcher);
  }

  /** Sends all missed events at once if they are few and in memory. */
  private boolean sendCached(Watcher watcher) {
    KeyIndexView view = synced.view();
    if (unsent.has(watcher) || view.revision() - watcher.nextRevision() >= INLINE_REVISIONS_MAX) {
      return false;
    }
    MissedEvents missed = MissedEvents.find(view, watcher, watcher.nextRevision(), view.revision());
    if (missed.size() > INLINE_EVENTS_MAX) {
      return false;
    }
    List<EncodedEvent> events = missed.encodeCached(0, missed.size(), store.values());
    if (events == null) {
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

  private void startReader(Watcher watcher) {
    CatchUp catchUp =
        new CatchUp(
            store,
            watcher,
            synced.view(),
            unsent.take(watcher),
            end -> hub.execute(() -> readerEnded(watcher, end)));
    try {
      readers.execute(catchUp);
      watcher.setCatchingUp(true);
    } catch (RejectedExecutionException e) {
      log.atDebug().log("all readers are busy; the watcher catches up later");
    }
  }

  private void readerEnded(Watcher watcher, CatchUp.End end) {
    watcher.setCatchingUp(false);
    watcher.sentThrough(end.sentRevision());
    watcher.setIdle(false);
    if (end.unsent() != null && !watcher.closed()) {
      unsent.keep(watcher, end.unsent());
    }
    if (end.tooLargeRevision() > 0 && !watcher.closed()) {
      giveUp(watcher, end.tooLargeRevision());
    } else {
      catchUp(watcher);
    }
  }

  /** Ends a watcher as a compaction would. Clients then list again, and watch from there. */
  private void giveUp(Watcher watcher, long revision) {
    log.atWarn()
        .addKeyValue("revision", revision)
        .log("ended a watcher: the previous values of a revision need too much memory");
    remove(watcher);
    watcher.stream().cancel(watcher, store.identity().header(0), revision + 1, TOO_LARGE);
  }
}
