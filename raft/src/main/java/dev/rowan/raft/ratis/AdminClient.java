package dev.rowan.raft.ratis;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.transport.PeerError;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends Ratis the requests that change the membership or the leader. Thread-safe. The returned
 * futures fail with a {@link PeerError}.
 */
public final class AdminClient {
  private static final Logger LOG = LoggerFactory.getLogger(AdminClient.class);

  private final RatisState leadership;
  private final Executor thread;
  private final RaftPeerId self;
  private final RaftGroupId group;
  private final Duration election;
  private final ClientId client = ClientId.randomId();

  private interface Request {
    CompletableFuture<RaftClientReply> send(RaftServer server) throws IOException;
  }

  /**
   * @param thread an executor that may block on Ratis' lock
   */
  AdminClient(RaftConfig config, RatisState leadership, Executor thread) {
    this.leadership = leadership;
    this.thread = thread;
    self = Peers.id(config.memberId());
    group = Peers.group(config.clusterId());
    election = config.timing().election();
  }

  /** Changes the membership, unless it has changed since {@code now} was read. */
  public CompletableFuture<Void> change(Members now, List<Peer> next, int priority) {
    SetConfigurationRequest.Arguments arguments =
        SetConfigurationRequest.Arguments.newBuilder()
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .setServersInCurrentConf(Peers.of(now.peers(), Peer.Role.VOTER, now.priority()))
            .setListenersInCurrentConf(Peers.of(now.peers(), Peer.Role.LEARNER, now.priority()))
            .setServersInNewConf(Peers.of(next, Peer.Role.VOTER, priority))
            .setListenersInNewConf(Peers.of(next, Peer.Role.LEARNER, priority))
            .build();
    return send(server ->
        server.setConfigurationAsync(
            new SetConfigurationRequest(client, self, group, CallId.getAndIncrement(), arguments)));
  }

  /**
   * Transfers leadership. During the transfer, Ratis rejects new entries for at most one election
   * timeout.
   */
  public CompletableFuture<Void> transfer(long peerId) {
    return transfer(Peers.id(peerId));
  }

  void stepDown() {
    var _ = transfer(null);
  }

  private CompletableFuture<Void> transfer(@Nullable RaftPeerId to) {
    return send(server ->
        server.transferLeadershipAsync(
            new TransferLeadershipRequest(
                client, self, group, CallId.getAndIncrement(), to, election.toMillis())));
  }

  private CompletableFuture<Void> send(Request request) {
    return CompletableFuture.completedFuture(request)
        .thenComposeAsync(this::sendNow, thread)
        .handle((reply, thrown) -> {
          if (reply == null || reply.getException() != null) {
            throw new CompletionException(error(reply == null ? thrown : reply.getException()));
          }
          return null;
        });
  }

  private CompletableFuture<RaftClientReply> sendNow(Request request) {
    try {
      return request.send(leadership.division().getRaftServer());
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static PeerError error(@Nullable Throwable thrown) {
    return switch (thrown) {
      case CompletionException wrapped -> error(wrapped.getCause());
      case ReconfigurationInProgressException _, SetConfigurationException _ ->
          new PeerError(PeerError.Code.REFUSED, "another membership change is in progress");
      case ReconfigurationTimeoutException _ ->
          new PeerError(PeerError.Code.REFUSED, "the new member did not catch up in time");
      case null, default -> new PeerError(PeerError.Code.FAILED, String.valueOf(thrown));
    };
  }

  /**
   * Starts an election immediately, by sending Ratis the request that a leader sends to transfer
   * leadership. Does nothing if the last log entry isn't from the current term.
   *
   * @param leader the leader that was lost, or 0 if none is known
   * @return whether the election was started
   */
  public CompletableFuture<Boolean> campaign(long leader, long term) {
    return CompletableFuture.supplyAsync(() -> campaignNow(leader, term), thread);
  }

  private boolean campaignNow(long leader, long term) {
    LogPosition last = leadership.last();
    if (leadership.leaderId() != leader || leadership.term() != term || last.term() != term) {
      return false;
    }
    StartLeaderElectionRequestProto request =
        StartLeaderElectionRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(Peers.id(leader).toByteString())
                    .setReplyId(self.toByteString())
                    .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString())))
            .setLeaderLastEntry(TermIndex.valueOf(term, Math.max(0, last.index())).toProto())
            .build();
    try {
      return ((RaftServerProtocol) leadership.division())
          .startLeaderElection(request)
          .getServerReply()
          .getSuccess();
    } catch (IOException e) {
      LOG.debug("this member could not start an election", e);
      return false;
    }
  }
}
