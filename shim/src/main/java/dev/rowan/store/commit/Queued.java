package dev.rowan.store.commit;

import dev.rowan.telemetry.tracing.CallTrace;

/** Work that waits for the sequencer. */
abstract sealed class Queued extends TimedCall permits QueuedCommand, QueuedTask {
  Queued(long deadlineNanos, CallTrace trace) {
    super(deadlineNanos, trace);
  }

  /** Bytes that it counts for while it waits. */
  abstract int sizeBytes();

  /** Whether nobody waits for the response any more. */
  abstract boolean closed();
}
