package dev.rowan.store.watch;

import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Sends progress notifications. A progress notification is a response without events, which
 * guarantees that all events up to its revision have been sent. Only the hub thread uses this
 * class.
 */
final class ProgressNotifier {
  private final WatchedStore store;
  private final Clock clock;
  private final SyncedWatchers synced;
  private final long intervalNanos;
  private final PriorityQueue<WatchStream> streams =
      new PriorityQueue<>(Comparator.comparingLong(WatchStream::nextProgressNanos));

  ProgressNotifier(WatchedStore store, SyncedWatchers synced, Duration interval, Clock clock) {
    this.clock = clock;
    this.store = store;
    this.synced = synced;
    this.intervalNanos = interval.toNanos();
  }

  /**
   * Schedules a stream's next progress notifications, with up to 10% jitter added as in etcd
   * (W-14).
   */
  void schedule(WatchStream stream) {
    long jitter = ThreadLocalRandom.current().nextLong(intervalNanos / 10 + 1);
    stream.setNextProgressNanos(clock.nanoTime() + intervalNanos + jitter);
    streams.add(stream);
  }

  void remove(WatchStream stream) {
    streams.remove(stream);
  }

  long nanosUntilNext() {
    WatchStream next = streams.peek();
    return next == null ? Long.MAX_VALUE : Math.max(0, next.nextProgressNanos() - clock.nanoTime());
  }

  /** Notifies the synced watchers that have received nothing for a full interval. */
  void notifyWatchers(long now) {
    WatchStream stream = streams.peek();
    while (stream != null && stream.nextProgressNanos() - now <= 0) {
      streams.remove();
      for (Watcher watcher : stream.watchers().values()) {
        if (watcher.options().progress() && watcher.idle() && synced.upToDate(watcher)) {
          notifyWatcher(watcher);
        }
        watcher.setIdle(true);
      }
      schedule(stream);
      stream = streams.peek();
    }
  }

  private void notifyWatcher(Watcher watcher) {
    if (watcher.stream().ready()) {
      byte[] header = store.header(synced.view().revision());
      watcher.stream().sendProgress(watcher, header);
    }
  }

  /**
   * Responds to a client's progress request, provided that all watchers on its stream are synced
   * (W-15).
   */
  void respondToProgressRequest(WatchStream stream) {
    if (!stream.watchers().isEmpty()
        && stream.ready()
        && stream.watchers().values().stream().allMatch(synced::upToDate)) {
      stream.sendProgress(store.identity().header(synced.view().revision()));
    }
  }
}
