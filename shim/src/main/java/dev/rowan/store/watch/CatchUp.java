package dev.rowan.store.watch;

import dev.rowan.base.memory.NoMemory;
import dev.rowan.base.memory.Reservation;
import dev.rowan.dialects.LogException;
import dev.rowan.store.apply.ResponseRows;
import dev.rowan.store.index.KeyIndexView;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends an unsynced watcher the events that it has missed. The task stops at the revision of a
 * given view, or when the stream's buffer is full. It runs on a reader thread, because it may have
 * to read values from the database.
 */
final class CatchUp implements Runnable {
  private static final Logger log = LoggerFactory.getLogger(CatchUp.class);

  /** The number of revisions that are searched at a time. */
  private static final long WINDOW_REVISIONS = 10_000;

  /**
   * The number of events after which a search ends early, which bounds the memory for one watcher.
   */
  private static final int WINDOW_EVENTS = 10_000;

  private final WatchedStore store;
  private final Watcher watcher;
  private final KeyIndexView view;
  private final Consumer<Result> onFinished;
  private final UnsentEvents cache;
  private final Reservation memory;
  private long next;
  private @Nullable MissedEvents unsent;
  private long tooLargeRevision;
  private long awaitedBytes;

  /**
   * The result of one catch-up run.
   *
   * @param sentRevision the revision up to which all events were sent
   * @param tooLargeRevision the revision that stopped the run because its events are too large to
   *     send, or 0
   * @param awaitedBytes the memory that the next run must wait for, or 0
   */
  record Result(long sentRevision, long tooLargeRevision, long awaitedBytes) {}

  /**
   * Creates a task for one catch-up run.
   *
   * @param cache holds the events that are left over between runs
   * @param memory the memory for the first burst, which may be empty. The run closes it
   */
  CatchUp(
      WatchedStore store,
      Watcher watcher,
      KeyIndexView view,
      UnsentEvents cache,
      Reservation memory,
      Consumer<Result> onFinished) {
    this.store = store;
    this.watcher = watcher;
    this.view = view;
    this.onFinished = onFinished;
    this.next = watcher.nextRevision();
    this.cache = cache;
    this.memory = memory;
    MissedEvents leftOver = cache.take(watcher);
    this.unsent = leftOver != null && leftOver.isValidFor(view) ? leftOver : null;
  }

  @Override
  public void run() {
    try {
      while (next <= view.revision() && !watcher.closed() && watcher.stream().ready()) {
        if (unsent == null) {
          long through = Math.min(view.revision(), next + WINDOW_REVISIONS - 1);
          MissedEvents missed =
              MissedEvents.find(
                  view, watcher, next, through, WINDOW_EVENTS, () -> cache.admitLarge(this));
          if (missed.through() < next) {
            pause();
            break;
          }
          unsent = missed;
        }
        if (!send(unsent)) {
          break;
        }
        next = unsent.through() + 1;
        unsent = null;
      }
    } catch (LogException e) {
      log.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("cannot read the events that a watcher missed; retrying");
      pause();
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("a task of the watch hub failed");
      store.metrics().backgroundFailed("watch-hub");
      pause();
    } finally {
      // Apply the cache's limit here, because the results of many runs can be queued for the hub.
      if (unsent != null) {
        cache.keep(watcher, unsent);
      }
      cache.finished(this);
      memory.close();
      onFinished.accept(new Result(next - 1, tooLargeRevision, awaitedBytes));
    }
  }

  /**
   * Sends the missed events. Returns false if the stream's buffer filled up first, or if some
   * events cannot be read.
   */
  private boolean send(MissedEvents missed) throws LogException {
    while (missed.size() > 0) {
      if (!watcher.stream().ready() || !sendBurst(missed)) {
        return false;
      }
    }
    return true;
  }

  /** Sends one burst of complete revisions. Returns false if the run must stop. */
  private boolean sendBurst(MissedEvents missed) throws LogException {
    int count = missed.burst();
    try (memory) {
      List<EncodedEvent> events =
          missed.encode(count, ResponseRows.ofEvents(store.values(), memory));
      byte[] header = store.header(view.revision());
      if (events == null || !watcher.stream().send(watcher, _ -> header, events)) {
        return false;
      }
      store.metrics().eventsSent(events.size());
      next = missed.revisionBefore(count) + 1;
      missed.removeFirst(count);
      return true;
    } catch (NoMemory e) {
      awaitedBytes = e.temporary() ? e.bytes() : 0;
      tooLargeRevision = e.temporary() ? 0 : missed.revisionBefore(1);
      return false;
    }
  }

  private static void pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(50);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
