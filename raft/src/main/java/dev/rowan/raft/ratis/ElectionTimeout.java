package dev.rowan.raft.ratis;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Lengthens the election timeout while votes arrive too late. A vote costs three fsyncs in a row,
 * so on slow disks a candidate would never get one in time. Only the upper end of the random
 * timeout changes, and only until there is a leader. Any thread.
 */
final class ElectionTimeout {
  /** The candidate syncs its directory, and the voter both its vote and its directory. */
  static final int FSYNCS_PER_VOTE = 3;

  /** How many election timeouts a candidate waits at most. */
  private static final int ELECTIONS_MAX = 12;

  /** Most of the random timeouts must be long enough. */
  private static final int MARGIN = 3;

  private final Duration election;
  private final Consumer<Duration> setMax;

  /** Guarded by this object. */
  private boolean lengthened;

  /**
   * @param setMax sets the upper end in Ratis
   */
  ElectionTimeout(Duration election, Consumer<Duration> setMax) {
    this.election = election;
    this.setMax = setMax;
  }

  /** The upper end of the timeout on ordinary disks. */
  static Duration usualMax(Duration election) {
    return election.multipliedBy(3).dividedBy(2);
  }

  /** How long a request for a vote stays open, so that a late vote is seen. */
  Duration voteMax() {
    return election.multipliedBy(ELECTIONS_MAX / 2);
  }

  /** Notes how long a vote takes. Returns false if the usual timeout is long enough. */
  synchronized boolean allowFor(Duration vote) {
    if (vote.compareTo(election) <= 0) {
      return false;
    }
    Duration wanted = vote.multipliedBy(MARGIN);
    Duration limit = election.multipliedBy(ELECTIONS_MAX);
    setMax.accept(wanted.compareTo(limit) < 0 ? wanted : limit);
    lengthened = true;
    return true;
  }

  synchronized void leaderKnown() {
    if (lengthened) {
      setMax.accept(usualMax(election));
      lengthened = false;
    }
  }
}
