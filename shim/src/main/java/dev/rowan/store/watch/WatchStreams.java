package dev.rowan.store.watch;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The open streams, and what their clients request. Belongs to the hub's thread. */
final class WatchStreams {
  private final WatchedStore store;
  private final SyncedWatchers synced;
  private final UnsyncedWatchers unsynced;
  private final ProgressNotifier progress;
  private final Set<WatchStream> streams = new LinkedHashSet<>();

  /** A compact revision that the store is about to skip to; 0 if there is none. */
  private long skippedTo;

  /** The newest revision that clients know of before the store has it. */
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

  /** Continues with a stream that has room again. */
  void ready(WatchStream stream) {
    stream.resume();
    List.copyOf(stream.watchers().values()).forEach(unsynced::catchUp);
  }

  /** The newest revision that a client can have read. Its events may still be in the queue. */
  long currentRevision() {
    return Math.max(store.index().view().revision(), announced);
  }

  void beginAfter(long revision) {
    announced = Math.max(announced, revision);
  }

  /**
   * Adds a watcher whose creation was answered. Does nothing if the client left while its request
   * waited: the stream was closed before, so nothing would remove the watcher.
   */
  void add(Watcher watcher) {
    if (streams.contains(watcher.stream())) {
      watcher.stream().watchers().put(watcher.id(), watcher);
      unsynced.add(watcher);
      cancelIfSkipped(watcher);
    }
  }

  /** Cancels the watchers that need revisions before a compact revision, now and later. */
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

  /** Cancels a watcher; ignores an unknown id (W-6). */
  void cancel(WatchStream stream, long watchId) {
    Watcher watcher = stream.watcher(watchId);
    if (watcher != null) {
      close(watcher);
      stream.cancel(watcher, store.identity().header(synced.view().revision()), 0, "");
    }
  }

  void requestProgress(WatchStream stream) {
    progress.answer(stream);
  }

  /** Ends all streams because the server stops. */
  void stop() {
    streams.forEach(WatchStream::stop);
  }
}
