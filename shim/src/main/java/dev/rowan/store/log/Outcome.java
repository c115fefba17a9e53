package dev.rowan.store.log;

import dev.rowan.dialects.LogException;

/** The result of an attempt to change the log. */
public sealed interface Outcome {
  Outcome COMMITTED = new Committed(false);

  /**
   * The work is done.
   *
   * @param published whether a recovery has already read the batch back, and published it
   */
  record Committed(boolean published) implements Outcome {}

  /** The batch must be applied again, usually because another instance has appended first. */
  record Stale() implements Outcome {}

  /** The database will never accept something in the batch. */
  record Refused(String reason) implements Outcome {}

  record Full() implements Outcome {}

  /** Nothing was appended that a client still waits for. */
  record Unavailable(LogException cause) implements Outcome {}

  /**
   * The connection was lost during the commit, and others have appended since, so the log no longer
   * shows whether the batch is in it (T-9).
   */
  record Unknown() implements Outcome {}
}
