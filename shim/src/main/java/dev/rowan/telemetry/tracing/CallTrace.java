package dev.rowan.telemetry.tracing;

import io.grpc.Context;

/**
 * Records the stages of a call with their times. Safe for any thread, but only one thread at a time
 * may use it.
 */
public interface CallTrace {
  /** The trace of a call that isn't traced. It records nothing. */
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

  /** The key of the current call's trace in gRPC's context. */
  Context.Key<CallTrace> KEY = Context.keyWithDefault("call-trace", CallTrace.NONE);

  /** What a call waits for. */
  enum Stage {
    /** The batch before its own. */
    WAIT_FOR_BATCH("wait for batch"),
    /** Its batch, until it is durable and visible. */
    COMMIT_BATCH("commit batch"),
    /** The leader, which carries the call out. */
    ASK_LEADER("ask leader"),
    /** This instance, until it has every write that was acknowledged before. */
    CONFIRM_NEWEST("confirm newest revision"),
    /** A reader thread and its database query. */
    READ_DATABASE("read database");

    private final String spanName;

    Stage(String spanName) {
      this.spanName = spanName;
    }

    /** The name of the stage's span. */
    public String spanName() {
      return spanName;
    }
  }

  /** The call leaves its current stage, if any, and enters another. */
  void enter(Stage stage);

  /** The call leaves its current stage, if any. */
  void leave();

  /**
   * Runs a part of the call on this thread. {@link #current} returns this trace until the part
   * ends.
   */
  void within(Runnable part);

  /** The trace of the call that this thread runs, or {@link #NONE}. */
  static CallTrace current() {
    return KEY.get();
  }
}
