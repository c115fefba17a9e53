package dev.rowan.store.watch;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Events that were found for unsynced watchers, and for which their streams had no room. Without
 * them, a watcher would search the index again for each burst, and cost the more the further it is
 * behind. They hold no values, and all watchers share one limit. Belongs to the hub's thread.
 */
final class UnsentEvents {
  /** About 4 MB. */
  static final int EVENTS_MAX = 100_000;

  private final Map<Watcher, MissedEvents> kept = new HashMap<>();
  private int events;

  /** Keeps a watcher's next events if there is room. It must have none here. */
  void keep(Watcher watcher, MissedEvents unsent) {
    if (events + unsent.size() <= EVENTS_MAX) {
      kept.put(watcher, unsent);
      events += unsent.size();
    }
  }

  boolean has(Watcher watcher) {
    return kept.containsKey(watcher);
  }

  /** Removes and returns a watcher's events; null if it has none. */
  @Nullable MissedEvents take(Watcher watcher) {
    MissedEvents unsent = kept.remove(watcher);
    events -= unsent == null ? 0 : unsent.size();
    return unsent;
  }
}
