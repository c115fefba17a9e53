package dev.rowan.raft;

import dev.rowan.harness.Ports;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerThreads;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;

/** Simulates member 2, which isn't running, by sending Ratis messages to member 1 on its behalf. */
public final class FakePeer implements AutoCloseable {
  private final PeerThreads threads = PeerThreads.open();
  private final RaftConfig.Start start;
  private PeerLinks links;
  private final Cluster cluster;

  /** Registers three members and opens only the first, which therefore has no majority. */
  public FakePeer(Cluster cluster) throws Exception {
    this(cluster, RaftConfig.Start.NEW);
  }

  public FakePeer(Cluster cluster, RaftConfig.Start start) throws Exception {
    this.cluster = cluster;
    for (long id = 1; id <= 3; id++) {
      cluster.register(id, Ports.freeAddress());
    }
    cluster.open(1, start);
    this.start = start;
    links = connect();
  }

  private PeerLinks connect() {
    PeerLinks newLinks =
        new PeerLinks(cluster.config(2, RaftConfig.Start.NEW), 1 << 20, threads, new RaftMetrics());
    newLinks.address(1, cluster.address(1));
    return newLinks;
  }

  /** Restarts member 1. */
  public void restartTarget() throws Exception {
    links.close();
    cluster.close(1);
    cluster.open(1, start);
    links = connect();
  }

  private static RaftRpcRequestProto.Builder envelope() {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(Peers.id(2).toByteString())
        .setReplyId(Peers.id(1).toByteString())
        .setRaftGroupId(
            RaftGroupIdProto.newBuilder().setId(Peers.group(Cluster.ID).toByteString()));
  }

  /** Returns a configuration entry that lists the three members. */
  public LogEntryProto entry(long term, long index) {
    return Peers.entry(
        new LogPosition(term, index), cluster.config(1, RaftConfig.Start.NEW).peers());
  }

  public RequestVoteReplyProto askVote(long term) throws Exception {
    RequestVoteRequestProto request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(envelope())
            .setCandidateTerm(term)
            .setCandidateLastEntry(TermIndex.valueOf(1, 5).toProto())
            .build();
    return call(Frame.VOTE, request, RequestVoteReplyProto.parser());
  }

  /** Sends an append request that specifies no previous entry. */
  public AppendEntriesReplyProto append(long term, long commitIndex, LogEntryProto... entries)
      throws Exception {
    AppendEntriesRequestProto request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(envelope())
            .setLeaderTerm(term)
            .setLeaderCommit(commitIndex)
            .addAllEntries(List.of(entries))
            .build();
    return call(Frame.APPEND, request, AppendEntriesReplyProto.parser());
  }

  private <T> T call(byte kind, MessageLite request, Parser<T> parser) throws Exception {
    return Cluster.get(
        links.call(
            1, kind, Payload.of(request), Cluster.PATIENCE, body -> Payload.parse(body, parser)));
  }

  @Override
  public void close() {
    links.close();
    threads.close();
  }
}
