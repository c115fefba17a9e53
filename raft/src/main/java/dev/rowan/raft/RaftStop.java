package dev.rowan.raft;

/** Why a member stopped. */
public sealed interface RaftStop {
  /** The application closed it. */
  record Closed() implements RaftStop {}

  /** The others removed it. Its id and its directory can't be used again. */
  record Removed() implements RaftStop {}

  /** Its disk or its state machine failed. The process should end. */
  record Failed(Throwable cause) implements RaftStop {}
}
