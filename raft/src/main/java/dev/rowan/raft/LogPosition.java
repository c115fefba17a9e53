package dev.rowan.raft;

/**
 * A position in the log. Indexes begin at 0 and have no gaps. Terms never decrease along the log.
 *
 * @param term number of the election whose leader wrote the entry
 */
public record LogPosition(long term, long index) {
  /** The position before the first entry, of an empty state machine. */
  public static final LogPosition NONE = new LogPosition(0, -1);
}
