package dev.rowan.store.watch;

/**
 * What the metrics show of streams and watchers.
 *
 * @param watchers synced and unsynced ones
 * @param lagRevisions how far the slowest watcher is behind
 */
public record WatcherCounts(int streams, int watchers, int unsynced, long lagRevisions) {
  static final WatcherCounts NONE = new WatcherCounts(0, 0, 0, 0);
}
