package dev.rowan.raft.member;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerThreads;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election as soon as a majority of the voters are running without a leader. Raft by
 * itself would wait for an election timeout.
 *
 * <p>A voter is leaderless if it doesn't know of a leader, as is the case after startup, or if the
 * leader's process has exited. The process is assumed to have exited if its connection is closed
 * and its kernel refuses a new one. A majority must agree on this, because a firewall may refuse
 * connections from a single voter. The voter with the longest log campaigns immediately. Each of
 * the other voters campaigns a few heartbeats after the previous one, unless a leader has been
 * elected by then. This only makes the election start earlier; Raft still decides the winner.
 *
 * <p>Used by the Raft thread.
 */
final class EarlyElection {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyElection.class);

  /** The response of a voter that has a leader. */
  static final long HAS_LEADER = -1;

  /** The delay between the campaigns of successive voters, in heartbeat intervals. */
  private static final int TURN_HEARTBEATS = 4;

  /**
   * A voter's response to a poll.
   *
   * @param entries the number of entries appended to its log since the quorum was created, or
   *     {@link #HAS_LEADER}
   */
  private record VoterState(long memberId, long entries) {
    boolean withoutLeader() {
      return entries != HAS_LEADER;
    }

    boolean isBefore(VoterState other) {
      return entries == other.entries ? memberId > other.memberId : entries > other.entries;
    }
  }

  private final RatisState leadership;
  private final PeerLinks links;
  private final PeerThreads threads;
  private final Ratis ratis;
  private final RaftMetrics measures;
  private final Duration heartbeat;
  private final Duration pollTimeout;

  /** Whether this member is polling the other voters or waiting to campaign. */
  private boolean busy;

  EarlyElection(
      RaftConfig config,
      RatisState leadership,
      Ratis ratis,
      PeerLinks links,
      PeerThreads threads,
      RaftMetrics measures) {
    this.leadership = leadership;
    this.ratis = ratis;
    this.links = links;
    this.threads = threads;
    this.measures = measures;
    heartbeat = config.timing().heartbeat();
    pollTimeout = heartbeat.multipliedBy(2);
  }

  /** Checks whether the leader has been lost. Called once per heartbeat interval. */
  void check() {
    long leader = leadership.leaderId();
    if (leader == leadership.memberId() || leadership.learner()) {
      return;
    }
    if (isLost(leader) && !busy) {
      busy = true;
      pollVoters(leader, leadership.term());
    }
    if (leader != 0) {
      // Keep a connection to the leader open, so that a broken connection reveals the leader's
      // exit.
      var _ = links.link(leader);
    }
  }

  private boolean isLost(long leader) {
    return leader == 0 || links.nobodyListens(leader);
  }

  /**
   * Responds to another voter's poll. Returns the number of log entries if this voter has lost the
   * leader too, and {@link #HAS_LEADER} otherwise.
   *
   * @param leader the leader that the other voter has lost, or 0 if it knows of none. For 0, the
   *     term is ignored, because members may start up with different terms
   */
  long withoutLeader(long leader, long term) {
    boolean agreed =
        leader == 0 ? leadership.leaderId() == 0 : isLeaderInTerm(leader, term) && isLost(leader);
    return agreed ? entries() : HAS_LEADER;
  }

  /** Returns the number of entries appended since the quorum was created. */
  private long entries() {
    return leadership.last().index() + 1;
  }

  private boolean isLeaderInTerm(long leader, long term) {
    return leadership.leaderId() == leader && leadership.term() == term;
  }

  private void pollVoters(long leader, long term) {
    List<CompletableFuture<VoterState>> responses =
        leadership.members().otherVoters(leadership.memberId()).stream()
            .filter(other -> other != leader)
            .map(other -> voice(other, leader, term))
            .toList();
    var _ =
        CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
            .thenRunAsync(
                () ->
                    decide(responses.stream().map(CompletableFuture::join).toList(), leader, term),
                threads.raft());
  }

  /** Polls another voter. A voter that doesn't respond is assumed to have a leader. */
  private CompletableFuture<VoterState> voice(long other, long leader, long term) {
    return links
        .call(
            other, Frame.LEADERLESS, Payload.ofLongs(leader, term), pollTimeout, ByteBuf::readLong)
        .exceptionally(thrown -> HAS_LEADER)
        .thenApply(entries -> new VoterState(other, entries));
  }

  private void decide(List<VoterState> responses, long leader, long term) {
    responses.stream()
        .filter(voice -> voice.entries() > 0)
        .forEach(voice -> ratis.votes().noteData(voice.memberId(), true));
    VoterState own = new VoterState(leadership.memberId(), entries());
    Set<Long> agreed =
        Stream.concat(responses.stream().filter(VoterState::withoutLeader), Stream.of(own))
            .map(VoterState::memberId)
            .collect(Collectors.toSet());
    if (!leadership.members().majority(agreed::contains)) {
      busy = false;
      return;
    }
    long before =
        responses.stream().filter(voice -> voice.withoutLeader() && voice.isBefore(own)).count();
    var _ =
        threads
            .raft()
            .schedule(
                () -> campaign(leader, term),
                heartbeat.toMillis() * TURN_HEARTBEATS * before,
                TimeUnit.MILLISECONDS);
  }

  /** Starts an election, unless the leader or the term has changed in the meantime. */
  private void campaign(long leader, long term) {
    if (!ratis.votes().mayCampaign()) {
      busy = false;
      return;
    }
    var _ =
        ratis
            .administration()
            .campaign(leader, term)
            .whenCompleteAsync(
                (stood, failure) -> {
                  busy = false;
                  if (failure == null && stood && leader != 0) {
                    LOG.info("the leader's process is gone; this member stands for election");
                    measures.earlyElectionStarted();
                  }
                },
                threads.raft());
  }
}
