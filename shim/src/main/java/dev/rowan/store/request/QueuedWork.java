package dev.rowan.store.request;

import com.google.protobuf.ByteString;
import dev.rowan.store.host.TimedCall;
import dev.rowan.telemetry.tracing.CallTrace;
import org.jspecify.annotations.Nullable;

/** A unit of work that is queued for the sequencer. */
public abstract class QueuedWork extends TimedCall {
  protected QueuedWork(long deadlineNanos, CallTrace trace) {
    super(deadlineNanos, trace);
  }

  /** Returns this item's size in bytes, which counts towards the queue's size limit. */
  public abstract int sizeBytes();

  /**
   * Returns the first key that this item modifies, or null if there is none. Fair queueing groups
   * items by this key's prefix.
   */
  @Nullable ByteString key() {
    return null;
  }

  /** Returns whether a follower forwarded this work. */
  boolean isForwarded() {
    return false;
  }

  /** Returns whether the caller has stopped waiting for a response. */
  public abstract boolean closed();
}
