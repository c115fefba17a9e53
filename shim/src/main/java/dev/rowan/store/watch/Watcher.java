package dev.rowan.store.watch;

import dev.rowan.base.etcd.KeyRange;
import dev.rowan.store.apply.Change;
import java.util.ArrayList;
import java.util.List;

/**
 * A single watcher on a stream. Only the hub thread uses it, except for {@link #closed}, which
 * reader threads also call.
 *
 * <p>A synced watcher is sent each commit as it happens. An unsynced watcher has missed events,
 * because it started at a past revision or because its stream's buffer was full, and it must catch
 * up before it is sent new commits.
 */
final class Watcher {
  private final WatchStream stream;
  private final long id;
  private final KeyRange range;
  private final WatchOptions options;
  private final byte[] encodedId;

  /** This watcher's encoded events from the commit that is currently being delivered. */
  private final List<EncodedEvent> pending = new ArrayList<>(1);

  private long nextRevision;
  private boolean synced;
  private boolean catchingUp;
  private boolean idle = true;
  private volatile boolean closed;

  /**
   * The options that the client requested for a watcher.
   *
   * @param previous whether events include the previous key-value pair
   * @param progress whether the watcher receives progress notifications
   * @param fragments whether a large response may be split into fragments
   */
  record WatchOptions(
      boolean puts, boolean deletions, boolean previous, boolean progress, boolean fragments) {}

  Watcher(WatchStream stream, long id, KeyRange range, WatchOptions options, long nextRevision) {
    this.stream = stream;
    this.id = id;
    this.range = range;
    this.options = options;
    this.nextRevision = nextRevision;
    this.encodedId = EventEncoder.watchId(id);
  }

  WatchStream stream() {
    return stream;
  }

  long id() {
    return id;
  }

  byte[] encodedId() {
    return encodedId;
  }

  KeyRange range() {
    return range;
  }

  WatchOptions options() {
    return options;
  }

  boolean wants(Change change) {
    return change.deletion() ? options.deletions : options.puts;
  }

  List<EncodedEvent> pending() {
    return pending;
  }

  /** Returns the first revision whose events have not been sent to the watcher yet. */
  long nextRevision() {
    return nextRevision;
  }

  void sentThrough(long revision) {
    nextRevision = Math.max(nextRevision, revision + 1);
  }

  boolean synced() {
    return synced;
  }

  void setSynced(boolean synced) {
    this.synced = synced;
  }

  /** Returns whether a {@link CatchUp} is running for this watcher. */
  boolean catchingUp() {
    return catchingUp;
  }

  void setCatchingUp(boolean catchingUp) {
    this.catchingUp = catchingUp;
  }

  /**
   * Returns whether the watcher has been sent no events since its last progress notification was
   * due.
   */
  boolean idle() {
    return idle;
  }

  void setIdle(boolean idle) {
    this.idle = idle;
  }

  /** Returns whether the watcher is closed, in which case nothing may be sent to it. */
  boolean closed() {
    return closed;
  }

  void close() {
    closed = true;
  }
}
