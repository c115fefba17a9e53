package dev.rowan.store.watch;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches an unsynced watcher's remaining events while its stream's buffer is full. Without this
 * cache, a watcher would search the index again for each burst, at a cost that grows with its lag.
 * The cached events contain no values, and all watchers share one size limit. Thread-safe.
 */
final class UnsentEvents {
  /** The maximum number of cached events, which corresponds to about 4 MB. */
  static final int EVENTS_MAX = 100_000;

  private final Map<Watcher, MissedEvents> byWatcher = new HashMap<>();
  private int events;

  /** The run that may exceed {@link #EVENTS_MAX}, or null. */
  private @Nullable CatchUp largeRun;

  /**
   * Returns whether a run may hold more events than the cache does. Only one run at a time may,
   * until it calls {@link #finished}, because a single revision can have millions of events.
   */
  synchronized boolean admitLarge(CatchUp run) {
    if (largeRun == null) {
      largeRun = run;
    }
    return largeRun == run;
  }

  synchronized void finished(CatchUp run) {
    if (largeRun == run) {
      largeRun = null;
    }
  }

  /**
   * Caches a watcher's next events, unless that would exceed the limit. The watcher must not
   * already have cached events.
   */
  synchronized void keep(Watcher watcher, MissedEvents unsent) {
    if (events + unsent.size() <= EVENTS_MAX) {
      byWatcher.put(watcher, unsent);
      events += unsent.size();
    }
  }

  synchronized boolean has(Watcher watcher) {
    return byWatcher.containsKey(watcher);
  }

  /** Removes and returns a watcher's cached events, or returns null if there are none. */
  synchronized @Nullable MissedEvents take(Watcher watcher) {
    MissedEvents unsent = byWatcher.remove(watcher);
    events -= unsent == null ? 0 : unsent.size();
    return unsent;
  }
}
