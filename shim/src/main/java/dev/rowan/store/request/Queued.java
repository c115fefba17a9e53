package dev.rowan.store.request;

import dev.rowan.store.host.TimedCall;
import dev.rowan.telemetry.tracing.CallTrace;

/** Work that waits for the sequencer. */
public abstract class Queued extends TimedCall {
  protected Queued(long deadlineNanos, CallTrace trace) {
    super(deadlineNanos, trace);
  }

  /** Bytes that it counts for while it waits. */
  public abstract int sizeBytes();

  /** Whether nobody waits for the response any more. */
  public abstract boolean closed();
}
