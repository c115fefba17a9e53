package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.StopReason;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits at startup until there is a leader and this member has applied all previously acknowledged
 * writes. The wait is aborted if the member was removed, has failed, or is asked to stop. Used by
 * one thread.
 */
final class JoinWait {
  private static final Logger LOG = LoggerFactory.getLogger(JoinWait.class);

  private final QuorumLog log;
  private final RaftConfig raft;
  private final Bootstrap.MemberListQuery memberQuery;

  /**
   * Creates the startup wait for one member.
   *
   * @param memberQuery queries another member for the member list
   */
  JoinWait(QuorumLog log, RaftConfig raft, Bootstrap.MemberListQuery memberQuery) {
    this.log = log;
    this.raft = raft;
    this.memberQuery = memberQuery;
  }

  /** Returns the error message for a removed member. Its first half matches etcd's message. */
  static String removedMessage(Path directory) {
    return "the member has been permanently removed from the cluster; its data directory "
        + directory.toAbsolutePath().getParent()
        + " is no longer usable and must be deleted before a replacement member is added";
  }

  /**
   * Blocks until this member has caught up with the leader.
   *
   * @param stopAsked completed when the process must stop
   * @throws StartException if the member can't join
   */
  void await(CompletableFuture<Void> stopAsked) throws StartException, InterruptedException {
    while (true) {
      try {
        CompletableFuture<Long> settled = log.member().readIndex();
        CompletableFuture.anyOf(settled, stopAsked, log.member().stopped())
            .handle((first, thrown) -> first)
            .get();
        checkNotStopped(stopAsked);
        Head _ = log.head();
        return;
      } catch (LogException e) {
        checkNotStopped(stopAsked);
        checkNotRemoved();
        LOG.atInfo().addKeyValue("reason", e.getMessage()).log("waiting for the other members");
      } catch (ExecutionException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private void checkNotStopped(CompletableFuture<Void> stopAsked) throws StartException {
    if (stopAsked.isDone()) {
      throw new StartException("asked to stop while waiting for the other members");
    }
    switch (log.member().stopped().getNow(null)) {
      case null -> {}
      case StopReason.Removed _ -> throw new StartException(removedMessage(raft.dir()));
      case StopReason.Failed(Throwable cause) ->
          throw new StartException(
              String.valueOf(new MemberFailure(raft.dir(), cause).getMessage()), cause);
      case StopReason.Closed _ -> throw new IllegalStateException("the member was closed");
    }
  }

  /**
   * Asks the other members whether this member was removed. Does nothing if Raft's latest
   * configuration includes this member, because Raft then runs its own check. Must be called after
   * waiting for a leader, because the election may need this member's vote.
   */
  private void checkNotRemoved() throws StartException, InterruptedException {
    long self = raft.memberId();
    List<Peer> peers = log.member().peers();
    if (peers.stream().anyMatch(peer -> peer.id() == self)) {
      return;
    }
    for (Peer peer : peers) {
      Bootstrap.ClusterInfo answer =
          memberQuery.askAny(
              raft.directory().addresses(peer.id(), peer.address(), raft.listensSecurely()));
      if (answer != null
          && answer.clusterId() == raft.clusterId()
          && answer.members().getRemovedList().contains(self)) {
        throw new StartException(removedMessage(raft.dir()));
      }
    }
  }
}
