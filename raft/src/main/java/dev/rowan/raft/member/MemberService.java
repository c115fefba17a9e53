package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.proto.raftpb.AppendRequest;
import dev.rowan.proto.raftpb.ElectReply;
import dev.rowan.proto.raftpb.ElectRequest;
import dev.rowan.proto.raftpb.Reply;
import dev.rowan.proto.raftpb.Request;
import dev.rowan.proto.raftpb.SnapshotRequest;
import dev.rowan.proto.raftpb.VoteRequest;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.consensus.Leader;
import dev.rowan.raft.consensus.Raft;
import dev.rowan.raft.consensus.ReadRound;
import dev.rowan.raft.files.SnapshotFiles;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerService;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Answers the calls of other members while this one runs. Called by the Raft thread, and by others
 * for the application's calls.
 */
final class MemberService implements PeerService {
  private final Executor thread;
  private final long clusterId;
  private final RaftRunner runner;
  private final Raft raft;
  private final Leadership leadership;
  private final ProposalStreams streams;
  private final ReadIndex reads;
  private final MemberChanges changes;
  private final SnapshotFiles snapshots;
  private final EarlyElection earlyElection;
  private final PeerCalls application;
  private long heardNanos = System.nanoTime();

  /**
   * @param thread the Raft thread
   */
  MemberService(
      Executor thread,
      long clusterId,
      RaftRunner runner,
      ReadIndex reads,
      MemberChanges changes,
      SnapshotFiles snapshots,
      EarlyElection earlyElection,
      PeerCalls application) {
    this.thread = thread;
    this.clusterId = clusterId;
    this.runner = runner;
    raft = runner.raft();
    leadership = runner.leadership();
    this.reads = reads;
    this.changes = changes;
    this.snapshots = snapshots;
    this.earlyElection = earlyElection;
    this.application = application;
    streams = new ProposalStreams(raft);
  }

  @Override
  public @Nullable CompletableFuture<Payload> call(
      byte kind, long from, ByteBuf body, Refusal refusal) throws IOException {
    return switch (kind) {
      case Frame.VOTE -> vote(from, Payload.parse(body, VoteRequest.parser()));
      case Frame.APPEND -> append(from, Payload.parse(body, AppendRequest.parser()));
      case Frame.SNAPSHOT_NOTICE -> offer(from, Payload.parse(body, SnapshotRequest.parser()));
      case Frame.ELECT -> elect(Payload.parse(body, ElectRequest.parser()));
      case Frame.STREAM ->
          oneWay(streams.begin(body.readLong(), body.readLong(), body.readLong()), refusal);
      case Frame.PROPOSE -> oneWay(streams.accept(bytes(body)), refusal);
      case Frame.READ_INDEX -> reads.lead(reader(from, body)).thenApply(Payload::ofLongs);
      case Frame.CONFIRM -> longs(reads.confirm(body.readLong(), from));
      case Frame.CHANGE -> changes.lead(MemberChanges.Change.read(body));
      case Frame.PING -> CompletableFuture.completedFuture(Payload.EMPTY);
      // A leader that was deposed may not know of the member yet.
      case Frame.MEMBER ->
          reads
              .lead(ReadRound.Reader.UNKNOWN)
              .thenApply(index -> Payload.ofLongs(removed(from) ? 1 : 0));
      case Frame.LEADERLESS -> longs(earlyElection.withoutLeader(body.readLong(), body.readLong()));
      case Frame.SNAPSHOT_OPEN -> snapshots.open(from).thenApplyAsync(this::withMembers, thread);
      case Frame.SNAPSHOT_READ -> snapshots.read(from, body.readLong(), body.readLong());
      case Frame.CALL ->
          application
              .call(from, bytes(body))
              .thenApply(reply -> Payload.ofBytes(reply.asReadOnlyByteBuffer()));
      case Frame.DISCOVER -> CompletableFuture.completedFuture(describe());
      default ->
          throw new PeerError(PeerError.Code.FAILED, "this version of Rowan doesn't know the call");
    };
  }

  /** Members of version 0.1 send no term. */
  private static ReadRound.Reader reader(long from, ByteBuf body) {
    return body.isReadable()
        ? new ReadRound.Reader(from, body.readLong())
        : ReadRound.Reader.UNKNOWN;
  }

  private Payload withMembers(SnapshotFiles.Opened opened) {
    return opened.reply().then(Payload.of(raft.membersAt(opened.position().index())));
  }

  private boolean removed(long peerId) {
    Leader leader = raft.leader();
    return leader != null && leader.removed(peerId);
  }

  private static ByteString bytes(ByteBuf body) {
    return ByteString.copyFrom(body.nioBuffer());
  }

  private static CompletableFuture<Payload> longs(long value) {
    return CompletableFuture.completedFuture(Payload.ofLongs(value));
  }

  private static @Nullable CompletableFuture<Payload> oneWay(boolean taken, Refusal refusal) {
    if (!taken) {
      refusal.send();
    }
    return null;
  }

  private CompletableFuture<Payload> vote(long from, VoteRequest request) {
    Request caller = request.getRequest();
    return runner
        .step(() -> raft.vote(from, request))
        .thenApply(answer ->
            Payload.of(
                answer.toBuilder()
                    .setReply(PeerMessenger.reply(caller, answer.getReply()))
                    .build()));
  }

  private CompletableFuture<Payload> append(long from, AppendRequest request) {
    heardNanos = System.nanoTime();
    // Not the whole request, which would stay in memory until the disk has its entries.
    Request caller = request.getRequest();
    return runner
        .step(() -> raft.append(from, request))
        .thenApply(answer ->
            Payload.of(
                answer.toBuilder()
                    .setReply(PeerMessenger.reply(caller, answer.getReply()))
                    .build()));
  }

  private CompletableFuture<Payload> offer(long from, SnapshotRequest request) {
    heardNanos = System.nanoTime();
    var answer = runner.step(() -> raft.offer(from, request));
    return CompletableFuture.completedFuture(
        Payload.of(
            answer.toBuilder()
                .setReply(PeerMessenger.reply(request.getRequest(), answer.getReply()))
                .build()));
  }

  private CompletableFuture<Payload> elect(ElectRequest request) {
    Reply result = Reply.newBuilder().setSuccess(runner.step(() -> raft.elect(request))).build();
    return CompletableFuture.completedFuture(
        Payload.of(
            ElectReply.newBuilder()
                .setReply(PeerMessenger.reply(request.getRequest(), result))
                .build()));
  }

  private Payload describe() throws PeerError {
    ByteString description = application.describe();
    if (description.size() > PeerCalls.DESCRIPTION_BYTES_MAX) {
      throw new PeerError(PeerError.Code.FAILED, "the member's description is too long");
    }
    return Payload.ofLongs(clusterId, leadership.memberId())
        .then(Payload.ofBytes(description.asReadOnlyByteBuffer()));
  }

  /** When a leader last sent something, as {@link System#nanoTime}. */
  long heardNanos() {
    return heardNanos;
  }
}
