package dev.rowan.quorum;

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
 * Transfers leadership to the connected voter with the longest log before this member stops. Used
 * by one thread.
 */
final class LeadershipTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

  /** Longest wait for the other leader, in election timeouts. An election takes up to two. */
  private static final int ELECTIONS_MAX = 3;

  private final RaftMember raft;
  private final Duration election;
  private final Duration atMost;
  private final Supplier<CompletableFuture<Void>> settled;

  /**
   * @param election the election timeout. A target must have answered within it
   * @param settled completed once the requests that other members forwarded here are answered
   */
  LeadershipTransfer(
      RaftMember raft, Duration election, Supplier<CompletableFuture<Void>> settled) {
    this.raft = raft;
    this.settled = settled;
    this.election = election;
    atMost = election.multipliedBy(ELECTIONS_MAX);
  }

  /** Does nothing if this member doesn't lead, or if no other voter is connected. */
  void make() throws InterruptedException {
    List<Long> targets = raft.status().leader() ? targets() : List.of();
    if (!targets.isEmpty()) {
      transfer(targets);
      awaitSettled();
    }
  }

  private void transfer(List<Long> targets) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + atMost.toNanos();
    for (long target : targets) {
      long left = deadlineNanos - System.nanoTime();
      if (left <= 0 || !raft.status().leader()) {
        return;
      }
      try {
        raft.transferLeadership(target).get(left, TimeUnit.NANOSECONDS);
        LOG.atInfo()
            .addKeyValue("to", Long.toHexString(target))
            .addKeyValue("term", raft.status().term())
            .log("handed leadership over");
        return;
      } catch (TimeoutException e) {
        LOG.atWarn()
            .addKeyValue("to", Long.toHexString(target))
            .log("the other member took too long to become the leader");
      } catch (ExecutionException e) {
        LOG.atWarn()
            .addKeyValue("to", Long.toHexString(target))
            .addKeyValue("error", String.valueOf(e.getCause()))
            .log("leadership could not be handed over");
      }
    }
  }

  /** This member forwards its open requests to the new leader, and waits for the answers. */
  private void awaitSettled() throws InterruptedException {
    try {
      settled.get().get(atMost.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.atWarn()
          .addKeyValue("error", e.toString())
          .log("some requests of other members were not answered before the stop");
    }
  }

  /** The connected voters, those with the longest log first. */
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
