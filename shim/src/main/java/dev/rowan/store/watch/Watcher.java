package dev.rowan.store.watch;

import dev.rowan.base.etcd.KeyRange;
import dev.rowan.store.apply.Change;
import java.util.ArrayList;
import java.util.List;

/**
 * One watcher of a stream. Belongs to the hub's thread, except {@link #closed}, which readers call
 * too.
 *
 * <p>A synced watcher is sent commits as they come. An unsynced one has missed events: it starts in
 * the past, or its stream had no room. It must catch up first.
 */
final class Watcher {
  private final WatchStream stream;
  private final long id;
  private final KeyRange range;
  private final WatchOptions options;
  private final byte[] idPiece;

  /** Encoded events of the commit that is being delivered. */
  private final List<EncodedEvent> pending = new ArrayList<>(1);

  private long nextRevision;
  private boolean synced;
  private boolean catchingUp;
  private boolean idle = true;
  private volatile boolean closed;

  /**
   * What the client requested.
   *
   * @param previous whether events contain the previous key value
   * @param progress whether the watcher gets progress notifications
   * @param fragments whether a large response may be split
   */
  record WatchOptions(
      boolean puts, boolean deletions, boolean previous, boolean progress, boolean fragments) {}

  Watcher(WatchStream stream, long id, KeyRange range, WatchOptions options, long nextRevision) {
    this.stream = stream;
    this.id = id;
    this.range = range;
    this.options = options;
    this.nextRevision = nextRevision;
    this.idPiece = EventEncoder.watchId(id);
  }

  WatchStream stream() {
    return stream;
  }

  long id() {
    return id;
  }

  byte[] idPiece() {
    return idPiece;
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

  /** The first revision whose events the watcher has not been sent. */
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

  /** Whether a {@link CatchUp} is running. */
  boolean catchingUp() {
    return catchingUp;
  }

  void setCatchingUp(boolean catchingUp) {
    this.catchingUp = catchingUp;
  }

  /** Whether the watcher was sent nothing since its last progress notification was due. */
  boolean idle() {
    return idle;
  }

  void setIdle(boolean idle) {
    this.idle = idle;
  }

  /** Whether the watcher has ended. Nothing may be sent to it. */
  boolean closed() {
    return closed;
  }

  void close() {
    closed = true;
  }
}
