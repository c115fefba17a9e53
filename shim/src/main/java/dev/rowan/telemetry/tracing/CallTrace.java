package dev.rowan.telemetry.tracing;

import io.grpc.Context;

/**
 * Records the stages of a call and their durations. A trace may be passed between threads, but only
 * one thread may use it at a time.
 */
public interface CallTrace {
  /** A no-op trace, used for calls that aren't traced. */
  CallTrace NONE =
      new CallTrace() {
        @Override
        public void enter(Stage stage) {}

        @Override
        public void leave() {}

        @Override
        public void within(Runnable part) {
          part.run();
        }
      };

  /** The key under which the current call's trace is stored in the gRPC context. */
  Context.Key<CallTrace> KEY = Context.keyWithDefault("call-trace", CallTrace.NONE);

  /** The stages in which a call can spend time waiting. */
  enum Stage {
    /** The call is waiting for the preceding batch to finish. */
    WAIT_FOR_BATCH("wait for batch"),
    /** The call is waiting for its own batch to become durable and visible. */
    COMMIT_BATCH("commit batch"),
    /** The call is waiting for the leader to execute it. */
    ASK_LEADER("ask leader"),
    /**
     * The call is waiting for this instance to catch up with all previously acknowledged writes.
     */
    CONFIRM_NEWEST("confirm newest revision"),
    /** The call is waiting for a reader thread and its database query. */
    READ_DATABASE("read database");

    private final String spanName;

    Stage(String spanName) {
      this.spanName = spanName;
    }

    /** Returns the name of the stage's span. */
    public String spanName() {
      return spanName;
    }
  }

  /** Ends the current stage, if any, and starts the given one. */
  void enter(Stage stage);

  /** Ends the current stage, if any. */
  void leave();

  /**
   * Runs part of the call on this thread. While that part runs, {@link #current} returns this
   * trace.
   */
  void within(Runnable part);

  /** Returns the trace of the call that is running on this thread, or {@link #NONE}. */
  static CallTrace current() {
    return KEY.get();
  }
}
