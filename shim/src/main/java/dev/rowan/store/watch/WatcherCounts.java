package dev.rowan.store.watch;

/**
 * The statistics on streams and watchers that are exported as metrics.
 *
 * @param watchers the total number of watchers, both synced and unsynced
 * @param lagRevisions the number of revisions by which the slowest watcher lags
 */
public record WatcherCounts(int streams, int watchers, int unsynced, long lagRevisions) {
  static final WatcherCounts NONE = new WatcherCounts(0, 0, 0, 0);
}
