package dev.rowan.raft.ratis;

import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLinks;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;
import org.jspecify.annotations.Nullable;

/** Sends Ratis' messages to other members over {@link PeerLinks}. Thread-safe. */
final class PeerRpc implements RaftServerRpc, ServerFactory {
  private static final RpcType TYPE = new PeerRpcType();

  /** The size above which a message would delay the heartbeats queued behind it. */
  private static final int LARGE_BYTES = 1 << 16;

  private final RaftConfig.Timing timing;
  private final RatisState leadership;
  private final PeerLinks links;
  private final Votes votes;
  private final Consumer<Throwable> failed;

  /**
   * The latest appender for each other member. An appender may date from an earlier term in which
   * this member was the leader.
   */
  private final Map<RaftPeerId, Appender> appenders = new ConcurrentHashMap<>();

  /**
   * The membership whose addresses were last passed to {@link PeerLinks}, or null while Ratis is
   * replaying its log at startup.
   */
  private @Nullable Members lastAddressedMembers;

  PeerRpc(
      RaftConfig.Timing timing,
      RatisState leadership,
      PeerLinks links,
      Votes votes,
      Consumer<Throwable> failed) {
    this.timing = timing;
    this.leadership = leadership;
    this.links = links;
    this.votes = votes;
    this.failed = failed;
  }

  /** Returns the progress of the members that this member is replicating to. */
  List<PeerProgress> progress() {
    return appenders.values().stream()
        .filter(Appender::isRunning)
        .map(Appender::progress)
        .sorted(Comparator.comparingLong(PeerProgress::peerId))
        .toList();
  }

  /** Returns the learners that Ratis is about to add. */
  List<FollowerInfo> staged() {
    return appenders.values().stream()
        .filter(Appender::isStaged)
        .map(Appender::getFollower)
        .toList();
  }

  /** Returns the maximum total size of the entries that another member accepts in one append. */
  long appendBytesMax(long peerId) {
    return links.entryBytesMax(peerId) + RatisProperties.ENTRY_OVERHEAD_BYTES;
  }

  @Override
  public LogAppender newLogAppender(
      RaftServer.Division server, LeaderState state, FollowerInfo follower) {
    Appender appender = new Appender(leadership, state, follower, this, timing.heartbeat());
    appenders.put(follower.getId(), appender);
    return appender;
  }

  /** Called once Ratis has read its log. */
  @Override
  public synchronized void start() {
    lastAddressedMembers = Members.NONE;
    updateAddresses();
  }

  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    updateAddresses();
  }

  /**
   * Passes the addresses of the latest membership to {@link PeerLinks}. This method is also called
   * periodically, because Ratis doesn't report every change.
   */
  synchronized void updateAddresses() {
    if (lastAddressedMembers != null && !lastAddressedMembers.equals(leadership.members())) {
      Members newest = leadership.members();
      lastAddressedMembers = newest;
      Map<Long, String> addresses = new HashMap<>();
      newest.all().forEach(peer -> addresses.put(peer.id(), peer.address()));
      addresses.remove(leadership.memberId());
      addresses.forEach(links::address);
    }
  }

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    return votes.requestVote(request);
  }

  /**
   * Makes the leader's vote for itself durable. Sending a vote request normally syncs that vote,
   * but a sole voter sends no request.
   */
  void syncVote() throws IOException {
    votes.sync(leadership.term());
  }

  void failed(Throwable cause) {
    failed.accept(cause);
  }

  CompletableFuture<AppendEntriesReplyProto> append(long to, AppendEntriesRequestProto request) {
    return call(to, Frame.APPEND, request, AppendEntriesReplyProto.parser());
  }

  CompletableFuture<InstallSnapshotReplyProto> offer(long to, InstallSnapshotRequestProto request) {
    return call(to, Frame.SNAPSHOT_NOTICE, request, InstallSnapshotReplyProto.parser());
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    long to = Peers.id(request.getServerRequest().getReplyId().asReadOnlyByteBuffer());
    return await(call(to, Frame.ELECT, request, StartLeaderElectionReplyProto.parser()));
  }

  private <T> CompletableFuture<T> call(long to, byte kind, MessageLite request, Parser<T> parser) {
    Payload message = Payload.of(request);
    Function<ByteBuf, T> decoder = body -> Payload.parse(body, parser);
    return message.size() > LARGE_BYTES
        ? links.callLarge(to, kind, message, timing.proposal(), decoder)
        : links.call(to, kind, message, timing.election().multipliedBy(2), decoder);
  }

  /** Waits for a call to complete. No timeout is needed here because the call has its own. */
  static <T> T await(CompletableFuture<T> reply) throws IOException {
    try {
      return reply.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } catch (ExecutionException | CancellationException e) {
      throw PeerError.of(e);
    }
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) {
    throw new UnsupportedOperationException("entries are sent by the Appender");
  }

  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
    throw new UnsupportedOperationException("snapshots are offered by the Appender");
  }

  @Override
  public RaftServerRpc newRaftServerRpc(RaftServer server) {
    return this;
  }

  @Override
  public RpcType getRpcType() {
    return TYPE;
  }

  /**
   * Returns a dummy address, because Ratis uses this address only to describe a member that isn't
   * in the membership yet.
   */
  @Override
  public InetSocketAddress getInetSocketAddress() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  }

  @Override
  public void handleException(RaftPeerId peer, Exception thrown, boolean reconnect) {}

  @Override
  public void close() {}
}
