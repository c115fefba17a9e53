package dev.rowan.features.quorum;

import com.google.common.base.Stopwatch;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftMember;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership before this member stops. The target is the connected voter that has the
 * longest log. Used by one thread.
 */
final class LeadershipTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

  /**
   * The maximum time to wait for the new leader, in election timeouts. An election takes up to two
   * timeouts.
   */
  private static final int ELECTIONS_MAX = 3;

  private final RaftMember raft;
  private final Duration election;
  private final Duration waitMax;
  private final Supplier<CompletableFuture<Void>> drained;

  /**
   * Prepares a leadership transfer.
   *
   * @param election the election timeout. Only members that have responded within this time are
   *     candidates
   * @param drained supplies a future that completes once this member has responded to all requests
   *     forwarded to it
   */
  LeadershipTransfer(
      RaftMember raft, Duration election, Supplier<CompletableFuture<Void>> drained) {
    this.raft = raft;
    this.drained = drained;
    this.election = election;
    waitMax = election.multipliedBy(ELECTIONS_MAX);
  }

  /**
   * Transfers leadership. Does nothing if this member isn't the leader, or if no other voter is
   * connected.
   */
  void run() throws InterruptedException {
    List<Long> targets = raft.status().leader() ? targets() : List.of();
    if (!targets.isEmpty()) {
      transfer(targets);
      awaitDrained();
    }
  }

  private void transfer(List<Long> targets) throws InterruptedException {
    Stopwatch stopwatch = Stopwatch.createStarted();
    for (long target : targets) {
      long left = waitMax.minus(stopwatch.elapsed()).toNanos();
      if (left <= 0 || !raft.status().leader()) {
        return;
      }
      try {
        raft.transferLeadership(target).get(left, TimeUnit.NANOSECONDS);
        LOG.atInfo()
            .addKeyValue("to", Long.toHexString(target))
            .addKeyValue("term", raft.status().term())
            .log("transferred leadership");
        return;
      } catch (TimeoutException e) {
        LOG.atWarn()
            .addKeyValue("to", Long.toHexString(target))
            .log("the other member took too long to become the leader");
      } catch (ExecutionException e) {
        LOG.atWarn()
            .addKeyValue("to", Long.toHexString(target))
            .addKeyValue("error", String.valueOf(e.getCause()))
            .log("failed to transfer leadership");
      }
    }
  }

  /**
   * Waits until the requests that other members forwarded to this member have completed. This
   * member passes them on to the new leader.
   */
  private void awaitDrained() throws InterruptedException {
    try {
      drained.get().get(waitMax.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.atWarn()
          .addKeyValue("error", e.toString())
          .log("some requests forwarded by other members got no response before shutdown");
    }
  }

  /** Returns the connected voters, sorted so that the one with the longest log comes first. */
  private List<Long> targets() {
    Set<Long> voters = raft.voters();
    return raft.progress().stream()
        .filter(progress -> voters.contains(progress.peerId()))
        .filter(progress -> progress.sinceContact().compareTo(election) < 0)
        .sorted(Comparator.comparingLong(PeerProgress::matchIndex).reversed())
        .map(PeerProgress::peerId)
        .toList();
  }
}
