package dev.rowan.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Extends the election timeout while votes arrive too late. A vote requires three consecutive
 * fsyncs, so on slow disks a candidate would never receive one in time. Only the upper bound of the
 * random timeout changes, and only until a leader is known. Thread-safe.
 */
final class ElectionTimeout {
  /**
   * The number of fsyncs per vote: the candidate syncs its directory, and the voter syncs its vote
   * file and its directory.
   */
  static final int FSYNCS_PER_VOTE = 3;

  /** The longest that a candidate waits, as a multiple of the configured election timeout. */
  private static final int ELECTIONS_MAX = 12;

  /**
   * The timeout's upper bound as a multiple of a vote's duration. It is chosen so that most of the
   * random timeouts are long enough.
   */
  private static final int MARGIN = 3;

  private final Duration election;
  private final Consumer<Duration> setMax;

  @GuardedBy("this")
  private boolean lengthened;

  /**
   * @param setMax sets the upper bound of the timeout in Ratis
   */
  ElectionTimeout(Duration election, Consumer<Duration> setMax) {
    this.election = election;
    this.setMax = setMax;
  }

  /** Returns the upper bound of the timeout when disks are not slow. */
  static Duration usualMax(Duration election) {
    return election.multipliedBy(3).dividedBy(2);
  }

  /** Returns the timeout of a vote request, which is long so that late votes are still observed. */
  Duration voteTimeout() {
    return election.multipliedBy(ELECTIONS_MAX / 2);
  }

  /**
   * Extends the timeout to allow for a vote of the given duration. Returns false if the usual
   * timeout is long enough.
   */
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
