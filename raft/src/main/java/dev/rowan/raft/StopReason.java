package dev.rowan.raft;

/** The reason why a member stopped. */
public sealed interface StopReason {
  /** The application closed the member. */
  record Closed() implements StopReason {}

  /** The member was removed from the cluster. Its id and its directory can't be reused. */
  record Removed() implements StopReason {}

  /** The member's disk or state machine failed. The process should exit. */
  record Failed(Throwable cause) implements StopReason {}
}
