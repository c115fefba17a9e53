package dev.rowan.raft;

/**
 * A position in the Raft log. Indexes start at 0 and have no gaps. Terms never decrease along the
 * log.
 *
 * @param term the term of the leader that wrote the entry
 */
public record LogPosition(long term, long index) {
  /** The position before the first entry, which is the position of an empty state machine. */
  public static final LogPosition NONE = new LogPosition(0, -1);
}
