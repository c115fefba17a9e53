package dev.rowan.store.request;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.store.host.TimedCall;
import dev.rowan.telemetry.tracing.CallTrace;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A pending {@link LinearizableRead}, which is eventually either run or rejected. Thread-safe. */
public final class WaitingRead extends TimedCall {
  private static final Logger log = LoggerFactory.getLogger(WaitingRead.class);

  private final LinearizableRead read;
  private final Executor eventLoop;

  public WaitingRead(LinearizableRead read, Executor eventLoop, long deadlineNanos) {
    super(deadlineNanos, CallTrace.current());
    this.read = read;
    this.eventLoop = eventLoop;
    trace().enter(CallTrace.Stage.CONFIRM_NEWEST);
  }

  /** Returns the event loop that the read came from, and on which it must run. */
  public Executor eventLoop() {
    return eventLoop;
  }

  /** Runs the read, unless it has already timed out. */
  public void run() {
    if (claim()) {
      trace().within(this::runClaimed);
    }
  }

  private void runClaimed() {
    try {
      read.run();
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("a read failed");
      respondWithError(EtcdError.INTERNAL.exception());
    }
  }

  @Override
  protected void respondWithError(EtcdException error) {
    try {
      read.reject(error);
    } catch (RuntimeException e) {
      log.atDebug().setCause(e).log("the client disconnected before the response was sent");
    }
  }
}
