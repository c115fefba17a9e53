package dev.rowan.store.watch;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the open watch streams and executes their clients' requests. Only the hub thread uses this
 * class.
 */
final class WatchStreams {
  private final WatchedStore store;
  private final SyncedWatchers synced;
  private final UnsyncedWatchers unsynced;
  private final ProgressNotifier progress;
  private final Set<WatchStream> streams = new LinkedHashSet<>();

  /**
   * The revision at which a mirror's new copy will be compacted, or 0 if it has never needed one.
   * The mirror will never receive the events that it missed before this revision.
   */
  private long skippedTo;

  /**
   * The latest revision that clients may already have seen, for example from a mirror's source. It
   * can be ahead of the store's own revision.
   */
  private long announced;

  WatchStreams(
      WatchedStore store,
      SyncedWatchers synced,
      UnsyncedWatchers unsynced,
      ProgressNotifier progress) {
    this.store = store;
    this.synced = synced;
    this.unsynced = unsynced;
    this.progress = progress;
  }

  WatcherCounts count() {
    return new WatcherCounts(
        streams.size(), synced.size() + unsynced.size(), unsynced.size(), unsynced.lagRevisions());
  }

  void opened(WatchStream stream) {
    streams.add(stream);
    progress.schedule(stream);
    stream.acceptNext();
  }

  void closed(WatchStream stream) {
    stream.close();
    streams.remove(stream);
    progress.remove(stream);
    stream.watchers().values().forEach(this::close);
    stream.watchers().clear();
  }

  private void close(Watcher watcher) {
    watcher.close();
    if (watcher.synced()) {
      synced.remove(watcher);
    } else {
      unsynced.remove(watcher);
    }
  }

  /** Resumes a stream that has become ready for more responses. */
  void ready(WatchStream stream) {
    stream.resume();
    List.copyOf(stream.watchers().values()).forEach(unsynced::catchUp);
  }

  /**
   * Returns the latest revision that a client may have read. The events of that revision may still
   * be in the hub's queue.
   */
  long currentRevision() {
    return Math.max(store.index().view().revision(), announced);
  }

  void beginAfter(long revision) {
    announced = Math.max(announced, revision);
  }

  /**
   * Adds a watcher after its creation response has been sent. Does nothing if the stream has closed
   * in the meantime, because the watcher would then never be removed.
   */
  void add(Watcher watcher) {
    if (streams.contains(watcher.stream())) {
      watcher.stream().watchers().put(watcher.id(), watcher);
      unsynced.add(watcher);
      cancelIfSkipped(watcher);
    }
  }

  /**
   * Cancels all current and future watchers that need revisions before the given compact revision.
   */
  void skipTo(long compactRevision) {
    skippedTo = compactRevision;
    beginAfter(compactRevision);
    for (WatchStream stream : streams) {
      List.copyOf(stream.watchers().values()).forEach(this::cancelIfSkipped);
    }
  }

  private void cancelIfSkipped(Watcher watcher) {
    if (synced.view().revision() < skippedTo
        && watcher.nextRevision() < skippedTo
        && !watcher.closed()) {
      close(watcher);
      watcher.stream().cancel(watcher, store.identity().header(0), skippedTo, "");
    }
  }

  /** Cancels a watcher. An unknown id is ignored (W-6). */
  void cancel(WatchStream stream, long watchId) {
    Watcher watcher = stream.watcher(watchId);
    if (watcher != null) {
      close(watcher);
      stream.cancel(watcher, store.identity().header(synced.view().revision()), 0, "");
    }
  }

  void requestProgress(WatchStream stream) {
    progress.respondToProgressRequest(stream);
  }

  /** Closes all streams at server shutdown. */
  void stop() {
    streams.forEach(WatchStream::stop);
  }
}
