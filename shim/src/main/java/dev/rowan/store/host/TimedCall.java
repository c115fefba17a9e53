package dev.rowan.store.host;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.telemetry.tracing.CallTrace;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * A call that gets exactly one response: either from the code that executes it, or from the timer
 * when its deadline passes. The first thread to {@link #claim} the call sends its response, and the
 * other response is dropped. Thread-safe.
 */
public abstract class TimedCall {
  private static final VarHandle CLAIMED;

  static {
    try {
      CLAIMED = MethodHandles.lookup().findVarHandle(TimedCall.class, "claimed", boolean.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private volatile long deadlineNanos;
  private final CallTrace trace;

  @SuppressWarnings("UnusedVariable") // Accessed through CLAIMED.
  private volatile boolean claimed;

  /**
   * Creates a call with a deadline.
   *
   * @param deadlineNanos the deadline, according to the host's {@link Clock}
   * @param trace traces the call until its response is sent
   */
  protected TimedCall(long deadlineNanos, CallTrace trace) {
    this.deadlineNanos = deadlineNanos;
    this.trace = trace;
  }

  public final long deadlineNanos() {
    return deadlineNanos;
  }

  /** Extends the call's deadline. */
  protected final void extend(long deadlineNanos) {
    this.deadlineNanos = deadlineNanos;
  }

  public final CallTrace trace() {
    return trace;
  }

  /**
   * Claims the right to respond. Returns true only for the first caller, which must then respond.
   */
  protected final boolean claim() {
    boolean first = CLAIMED.compareAndSet(this, false, true);
    if (first) {
      trace.leave();
    }
    return first;
  }

  public final boolean claimed() {
    return (boolean) CLAIMED.getAcquire(this);
  }

  /** Responds with an error, unless the call already has a response. */
  public final void fail(EtcdException error) {
    if (claim()) {
      respondWithError(error);
    }
  }

  /**
   * Fails the call with "request timed out" if its deadline has passed.
   *
   * @return the nanoseconds until the deadline, or {@link Deadlines#NONE} if the call has a
   *     response
   */
  private long failIfLate(long nowNanos) {
    long left = deadlineNanos - nowNanos;
    if (left <= 0) {
      fail(EtcdError.TIMED_OUT.exception());
    }
    return claimed() ? Deadlines.NONE : left;
  }

  /** Calls {@link #failIfLate} for each call. Returns the nanoseconds until the next deadline. */
  public static long failLate(Iterable<? extends TimedCall> calls, long nowNanos) {
    long next = Deadlines.NONE;
    for (TimedCall call : calls) {
      next = Math.min(next, call.failIfLate(nowNanos));
    }
    return next;
  }

  protected abstract void respondWithError(EtcdException error);
}
