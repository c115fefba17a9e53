package dev.rowan.store.watch;

import dev.rowan.base.memory.Account;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.support.Memory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers commits to the synced watchers. A watcher whose events cannot be sent becomes unsynced.
 * Only the hub thread uses this class.
 */
final class EventDelivery {
  private static final Logger log = LoggerFactory.getLogger(EventDelivery.class);

  /**
   * The maximum number of previous values that the hub thread reads for one commit. Above this
   * limit, each watcher catches up on a reader thread instead, and reads only the values in its own
   * range.
   */
  private static final int PREVIOUS_ROWS_MAX = 10_000;

  private static final long PREVIOUS_BYTES_MAX = Memory.chunkBytes(8 << 20);

  private final WatchedStore store;
  private final SyncedWatchers synced;
  private final UnsyncedWatchers unsynced;

  /** The watchers that have pending events. */
  private final List<Watcher> receivers = new ArrayList<>();

  /** The first revision of the pending events. */
  private long firstRevision;

  EventDelivery(WatchedStore store, SyncedWatchers synced, UnsyncedWatchers unsynced) {
    this.store = store;
    this.synced = synced;
    this.unsynced = unsynced;
  }

  /**
   * Delivers the changes that produced the given view. If delivery fails, the watchers catch up
   * later.
   */
  void deliver(KeyIndexView view, List<Change> changes) {
    long next = synced.view().revision() + 1;
    synced.setView(view);
    try {
      Map<Long, KeyValue> previous = synced.wantPrevious() ? previous(changes) : Map.of();
      if (previous == null) {
        unsynced.unsyncAll(next);
        unsynced.catchUpAll();
      } else {
        deliver(changes, previous);
      }
    } catch (LogException e) {
      log.atWarn()
          .addKeyValue("error", e.getMessage())
          .log(
              "cannot read previous values; watchers will catch up once the database is available");
      unsynced.unsyncAll(next);
    } catch (RuntimeException e) {
      receivers.forEach(watcher -> watcher.pending().clear());
      receivers.clear();
      unsynced.unsyncAll(next);
      throw e;
    }
  }

  /**
   * Advances to a view without delivering its changes, which aren't in memory. All watchers then
   * have to catch up from the log.
   */
  void skip(KeyIndexView view) {
    unsynced.unsyncAll(synced.view().revision() + 1);
    synced.setView(view);
    unsynced.catchUpAll();
  }

  /**
   * Reads the previous key-value pairs and returns them by row id, omitting any that have been
   * compacted. Returns null if there are too many or if they are too large.
   */
  private @Nullable Map<Long, KeyValue> previous(List<Change> changes) throws LogException {
    long[] ids =
        changes.stream()
            .mapToLong(Change::previousId)
            .filter(id -> id != 0)
            .distinct()
            .limit(PREVIOUS_ROWS_MAX + 1)
            .toArray();
    @Nullable KeyValue[] rows = new KeyValue[ids.length];
    // The values exist in the driver, as rows and as events.
    long bytesMax =
        Math.clamp(store.values().memory().free(Account.EVENTS) / 3, 0, PREVIOUS_BYTES_MAX);
    if (ids.length > PREVIOUS_ROWS_MAX
        || !store.values().read(ids, rows, bytesMax, ValueCache.Use.EVENTS)
        || ValueCache.heapBytes(rows) > bytesMax) {
      return null;
    }
    Map<Long, KeyValue> previous = new HashMap<>();
    for (int i = 0; i < ids.length; i++) {
      KeyValue row = rows[i];
      if (row != null) {
        previous.put(ids[i], row);
      }
    }
    return previous;
  }

  /** Sends each watcher its events, in bursts that consist of complete revisions. */
  private void deliver(List<Change> changes, Map<Long, KeyValue> previous) {
    int at = 0;
    int bytes = 0;
    while (at < changes.size()) {
      long revision = changes.get(at).revision();
      if (receivers.isEmpty()) {
        firstRevision = revision;
      }
      while (at < changes.size() && changes.get(at).revision() == revision) {
        Change change = changes.get(at++);
        KeyValue before = previous.get(change.previousId());
        addToWatchers(change, before);
        bytes +=
            change.kv().getSerializedSize() + (before == null ? 0 : before.getSerializedSize());
      }
      if (at == changes.size() || bytes > WatchStream.BURST_BYTES) {
        send(revision);
        bytes = 0;
      }
    }
  }

  private void addToWatchers(Change change, @Nullable KeyValue previous) {
    EncodedChange encoded = new EncodedChange(change, previous);
    synced.forEach(
        change.key(),
        watcher -> {
          if (watcher.wants(change) && watcher.nextRevision() <= change.revision()) {
            if (watcher.pending().isEmpty()) {
              receivers.add(watcher);
            }
            watcher.pending().add(encoded.eventFor(watcher));
          }
        });
  }

  /**
   * A change and its cached encodings. It is encoded at most twice: once with its previous value
   * and once without.
   */
  private static final class EncodedChange {
    private final Change change;
    private final @Nullable KeyValue previous;
    private @Nullable EncodedEvent plain;
    private @Nullable EncodedEvent withPrevious;

    EncodedChange(Change change, @Nullable KeyValue previous) {
      this.change = change;
      this.previous = previous;
    }

    EncodedEvent eventFor(Watcher watcher) {
      if (watcher.options().previous() && previous != null) {
        withPrevious = withPrevious == null ? EventEncoder.event(change, previous) : withPrevious;
        return withPrevious;
      }
      plain = plain == null ? EventEncoder.event(change, null) : plain;
      return plain;
    }
  }

  /** Sends the pending events, which are complete up to and including the given revision. */
  private void send(long revision) {
    if (receivers.isEmpty()) {
      return;
    }
    Map<Long, byte[]> headers = new HashMap<>();
    LongFunction<byte[]> header = last -> headers.computeIfAbsent(last, store::header);
    for (Watcher watcher : receivers) {
      if (watcher.stream().ready() && store.maySend(watcher.pending())) {
        watcher.stream().send(watcher, header, watcher.pending());
        store.metrics().eventsSent(watcher.pending().size());
        watcher.sentThrough(revision);
        watcher.setIdle(false);
      } else {
        unsynced.unsync(watcher, firstRevision);
      }
      watcher.pending().clear();
    }
    receivers.clear();
  }
}
