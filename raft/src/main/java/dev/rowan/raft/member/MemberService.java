package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.files.SnapshotFiles;
import dev.rowan.raft.ratis.Members;
import dev.rowan.raft.ratis.Ratis;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerService;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Handles calls from other members while this member is running. Called by the Raft thread, except
 * that the application's calls arrive on other threads.
 */
final class MemberService implements PeerService {
  private final long clusterId;
  private final Executor ratisThread;
  private final Ratis ratis;
  private final RatisState leadership;
  private final ProposalStreams streams;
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
      ProposalStreams streams,
      ReadIndex reads,
      EarlyElection earlyElection,
      PeerCalls application)
      throws IOException {
    admission = new Admission(around, leadership, ratis);
    clusterId = around.config().clusterId();
    ratisThread = around.threads().ratis();
    snapshots = around.snapshots();
    this.ratis = ratis;
    this.leadership = leadership;
    this.streams = streams;
    this.reads = reads;
    this.earlyElection = earlyElection;
    this.application = application;
  }

  @Override
  public @Nullable CompletableFuture<Payload> call(
      byte kind, long from, ByteBuf body, Rejection rejection) throws IOException {
    // Accept MEMBER calls even from removed members, because older versions use that call to find
    // out that they have been removed.
    if (kind != Frame.DISCOVER && kind != Frame.MEMBER) {
      admission.check(from);
    }
    return switch (kind) {
      case Frame.VOTE, Frame.ELECT -> ratis.handleMessage(kind, from, body);
      case Frame.APPEND, Frame.SNAPSHOT_NOTICE -> {
        leaderContactNanos = System.nanoTime();
        yield ratis.handleMessage(kind, from, body);
      }
      case Frame.STREAM -> stream(body.readLong(), body.readLong(), body.readLong(), rejection);
      case Frame.PROPOSE -> propose(ByteBuffer.wrap(ByteBufUtil.getBytes(body)), rejection);
      case Frame.READ_INDEX -> reads.indexAsLeader(reader(from, body)).thenApply(Payload::ofLongs);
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

  /** Parses a read index request. Members running version 0.1 don't send their term. */
  private static ReadRound.Reader reader(long from, ByteBuf body) {
    return body.isReadable()
        ? new ReadRound.Reader(from, body.readLong())
        : ReadRound.Reader.UNKNOWN;
  }

  private Payload withMembers(SnapshotFiles.Opened opened) {
    LogEntryProto members = ratis.membersAt(opened.position().index());
    return members == null ? opened.reply() : opened.reply().then(Payload.of(members));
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

  private @Nullable CompletableFuture<Payload> stream(
      long session, long term, long firstSequence, Rejection rejection) {
    return oneWay(() -> streams.begin(session, term, firstSequence), rejection);
  }

  private @Nullable CompletableFuture<Payload> propose(ByteBuffer bytes, Rejection rejection) {
    EntryHeader header = EntryHeader.readFrom(bytes);
    return oneWay(() -> streams.accept(header, EntryHeader.rest(bytes)), rejection);
  }

  private @Nullable CompletableFuture<Payload> oneWay(BooleanSupplier taken, Rejection rejection) {
    ratisThread.execute(() -> {
      if (!taken.getAsBoolean()) {
        rejection.send();
      }
    });
    return null;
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
