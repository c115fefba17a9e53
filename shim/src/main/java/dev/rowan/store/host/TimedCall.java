package dev.rowan.store.host;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.telemetry.tracing.CallTrace;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * A call that is answered exactly once: by its work, or by the timer when its time is over. The
 * first to {@link #claim} it answers, and the other's answer is dropped. Any thread.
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

  @SuppressWarnings("UnusedVariable") // through CLAIMED
  private volatile boolean claimed;

  /**
   * Starts the time of a call.
   *
   * @param deadlineNanos when its time is over, on the host's {@link Clock}
   * @param trace follows the call until it is answered
   */
  protected TimedCall(long deadlineNanos, CallTrace trace) {
    this.deadlineNanos = deadlineNanos;
    this.trace = trace;
  }

  public final long deadlineNanos() {
    return deadlineNanos;
  }

  /** Gives the call more time. */
  protected final void extend(long deadlineNanos) {
    this.deadlineNanos = deadlineNanos;
  }

  public final CallTrace trace() {
    return trace;
  }

  /** Returns true once: to the one that answers. */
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

  /** Answers with an error, unless the call is answered already. */
  public final void fail(EtcdException error) {
    if (claim()) {
      answerError(error);
    }
  }

  /**
   * Answers "request timed out" if the call's time is over.
   *
   * @return nanoseconds until the deadline; {@link Deadlines#NONE} if the call is answered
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

  protected abstract void answerError(EtcdException error);
}
