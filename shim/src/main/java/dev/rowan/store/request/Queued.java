package dev.rowan.store.request;

import com.google.protobuf.ByteString;
import dev.rowan.store.host.TimedCall;
import dev.rowan.telemetry.tracing.CallTrace;
import org.jspecify.annotations.Nullable;

/** Work that waits for the sequencer. */
public abstract class Queued extends TimedCall {
  protected Queued(long deadlineNanos, CallTrace trace) {
    super(deadlineNanos, trace);
  }

  /** Bytes that it counts for while it waits. */
  public abstract int sizeBytes();

  /** The first key that it changes, which names its owner; null if it changes none. */
  @Nullable ByteString key() {
    return null;
  }

  /** Whether a follower has forwarded it. */
  boolean isForwarded() {
    return false;
  }

  /** Whether nobody waits for the response any more. */
  public abstract boolean closed();
}
