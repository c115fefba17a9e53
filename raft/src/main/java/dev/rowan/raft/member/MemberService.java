package dev.rowan.raft.member;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.files.SnapshotFiles;
import dev.rowan.raft.ratis.Members;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerService;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Handles calls from other members while this member is running. Called by the Raft thread, except
 * that the application's calls arrive on other threads.
 */
final class MemberService implements PeerService {
  private final long clusterId;
  private final Ratis ratis;
  private final RatisState leadership;
  private final ReadIndex reads;
  private final SnapshotFiles snapshots;
  private final EarlyElection earlyElection;
  private final PeerCalls application;
  private final Admission admission;
  private long leaderContactNanos = System.nanoTime();

  MemberService(
      Ratis.Dependencies around,
      Ratis ratis,
      RatisState leadership,
      ReadIndex reads,
      EarlyElection earlyElection,
      PeerCalls application)
      throws IOException {
    admission = new Admission(around, leadership, ratis);
    clusterId = around.config().clusterId();
    snapshots = around.snapshots();
    this.ratis = ratis;
    this.leadership = leadership;
    this.reads = reads;
    this.earlyElection = earlyElection;
    this.application = application;
  }

  @Override
  public CompletableFuture<Payload> call(byte kind, long from, ByteBuf body) throws IOException {
    // Anyone may ask for this member's identity, or whether it is still a member itself.
    if (kind != Frame.DISCOVER && kind != Frame.MEMBER) {
      admission.check(from);
    }
    return switch (kind) {
      case Frame.VOTE, Frame.ELECT -> ratis.handleMessage(kind, from, body);
      case Frame.APPEND, Frame.SNAPSHOT_NOTICE -> {
        leaderContactNanos = System.nanoTime();
        yield ratis.handleMessage(kind, from, body);
      }
      case Frame.READ_INDEX ->
          reads
              .indexAsLeader(new ReadRound.Reader(from, body.readLong()))
              .thenApply(Payload::ofLongs);
      case Frame.CONFIRM -> completedWith(reads.confirm(body.readLong(), from));
      case Frame.PING -> CompletableFuture.completedFuture(Payload.EMPTY);
      // Confirm leadership first, because a deposed leader's member list may be outdated.
      case Frame.MEMBER ->
          reads
              .indexAsLeader(ReadRound.Reader.UNKNOWN)
              .thenApply(index -> Payload.ofLongs(isRemoved(from) ? 1 : 0));
      case Frame.LEADERLESS ->
          completedWith(earlyElection.withoutLeader(body.readLong(), body.readLong()));
      case Frame.SNAPSHOT_OPEN -> snapshots.open(from).thenApply(this::withMembers);
      case Frame.SNAPSHOT_READ -> snapshots.read(from, body.readLong(), body.readLong());
      case Frame.CALL ->
          application
              .call(from, ByteString.copyFrom(body.nioBuffer()))
              .thenApply(reply -> Payload.ofBytes(reply.asReadOnlyByteBuffer()));
      case Frame.DISCOVER -> CompletableFuture.completedFuture(describe());
      default ->
          throw new PeerError(
              PeerError.Code.FAILED, "this version of Rowan doesn't support the call");
    };
  }

  private Payload withMembers(SnapshotFiles.Opened opened) {
    LogEntryProto members = requireNonNull(ratis.membersAt(opened.position().index()));
    return opened.reply().then(Payload.of(members));
  }

  /**
   * Returns whether a member has been removed, meaning that the latest membership is committed and
   * excludes it. A member that is currently being added doesn't count as removed.
   */
  private boolean isRemoved(long peerId) {
    Members members = leadership.members();
    return leadership.isReadyLeader()
        && members.index() <= leadership.commitIndex()
        && !members.member(peerId)
        && ratis.progress().stream().noneMatch(other -> other.peerId() == peerId);
  }

  private static CompletableFuture<Payload> completedWith(long value) {
    return CompletableFuture.completedFuture(Payload.ofLongs(value));
  }

  private Payload describe() throws PeerError {
    ByteString description = application.describe();
    if (description.size() > PeerCalls.DESCRIPTION_BYTES_MAX) {
      throw new PeerError(PeerError.Code.FAILED, "the member's description is too long");
    }
    return Payload.ofLongs(clusterId, leadership.memberId())
        .then(Payload.ofBytes(description.asReadOnlyByteBuffer()));
  }

  /** Returns the {@link System#nanoTime} at which the last message from a leader arrived. */
  long leaderContactNanos() {
    return leaderContactNanos;
  }
}
