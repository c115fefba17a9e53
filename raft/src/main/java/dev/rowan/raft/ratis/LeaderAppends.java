package dev.rowan.raft.ratis;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.OtherStoreException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;

/**
 * Appends the leader's entries to this member's log, and acknowledges only entries that are on this
 * member's disk: the leader counts each acknowledgement towards the majority.
 *
 * <p>Ratis answers an append once the entries that it added are on the disk. It adds no entry
 * twice, so it answers a repeated append at once:
 *
 * <pre>
 * append 5..7    Ratis adds 5, 6, 7; the disk is slow, and the leader's call times out
 * append 5..7    Ratis adds nothing and answers "success"; here the answer waits for the first append
 * </pre>
 *
 * <p>The flush index alone isn't enough: while a truncation waits for the disk, it still counts the
 * entries that are to be cut off. Once all earlier appends are answered, no truncation waits.
 *
 * <p>One thread at a time, because Ratis checks the previous entry outside of the log's lock.
 */
final class LeaderAppends {
  private final Leadership leadership;
  private final Supplier<LogPosition> applied;
  private final Consumer<Throwable> failed;

  /** Completed once the disk has all entries that arrived so far, or rejected them. */
  private CompletableFuture<?> written = CompletableFuture.completedFuture(null);

  LeaderAppends(Leadership leadership, Supplier<LogPosition> applied, Consumer<Throwable> failed) {
    this.applied = applied;
    this.leadership = leadership;
    this.failed = failed;
  }

  /** Whether nothing waits for the disk. */
  boolean idle() {
    return written.isDone();
  }

  CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    checkOrigin(request);
    checkApplied(request);
    return request.getEntriesCount() == 0 ? heartbeat(request) : entries(withPrevious(request));
  }

  private CompletableFuture<AppendEntriesReplyProto> toRatis(AppendEntriesRequestProto request)
      throws IOException {
    return ((RaftServerAsynchronousProtocol) leadership.division()).appendEntriesAsync(request);
  }

  private CompletableFuture<AppendEntriesReplyProto> entries(AppendEntriesRequestProto request)
      throws IOException {
    long last = request.getEntries(request.getEntriesCount() - 1).getIndex();
    CompletableFuture<?> earlier = written;
    CompletableFuture<AppendEntriesReplyProto> reply = toRatis(request);
    written = CompletableFuture.allOf(earlier, reply).exceptionally(failure -> null);
    return reply.thenCompose(answer ->
        answer.getResult() == AppendResult.SUCCESS
            ? earlier.thenApply(done -> flushed(answer, last))
            : CompletableFuture.completedFuture(answer));
  }

  /** The leader sends the entries again if this fails. */
  private AppendEntriesReplyProto flushed(AppendEntriesReplyProto answer, long last) {
    if (leadership.log().getFlushIndex() < last) {
      throw new IllegalStateException("entry " + last + " is not on the disk yet");
    }
    return answer;
  }

  /**
   * A heartbeat is answered at once, however slow the disk is. Its success proves that this member
   * has the entry before; the match index shows whether the disk has it too.
   */
  private CompletableFuture<AppendEntriesReplyProto> heartbeat(AppendEntriesRequestProto request)
      throws IOException {
    if (!request.hasPreviousLog()) {
      // Ratis would commit its first entry, which was never compared with the leader's.
      return toRatis(request.toBuilder().setLeaderCommit(RaftLog.INVALID_LOG_INDEX).build());
    }
    long previous = request.getPreviousLog().getIndex();
    boolean flushed = idle() && previous <= leadership.log().getFlushIndex();
    return toRatis(request)
        .thenApply(answer ->
            flushed && answer.getResult() == AppendResult.SUCCESS
                ? answer.toBuilder().setMatchIndex(previous).build()
                : answer);
  }

  /**
   * Sets the request's previous entry. Ratis throws if that entry is missing or is a restored
   * state, unless this member's state ends there. A leader omits a previous entry that it has
   * deleted and that this member has acknowledged.
   */
  private AppendEntriesRequestProto withPrevious(AppendEntriesRequestProto request) {
    long previous = request.getEntries(0).getIndex() - 1;
    if (previous < 0) {
      long commit = Math.min(request.getLeaderCommit(), request.getEntriesCount() - 1);
      return request.toBuilder().setLeaderCommit(commit).build();
    }
    if (request.getPreviousLog().getTerm() > 0 || previous == stateIndex()) {
      return request;
    }
    TermIndex own = request.hasPreviousLog() ? null : leadership.log().getTermIndex(previous);
    TermIndex named = own == null ? TermIndex.valueOf(Long.MAX_VALUE, previous) : own;
    return request.toBuilder().setPreviousLog(named.toProto()).build();
  }

  private long stateIndex() {
    SnapshotInfo state = leadership.division().getStateMachine().getLatestSnapshot();
    return Math.max(leadership.log().getSnapshotIndex(), state == null ? -1 : state.getIndex());
  }

  /**
   * Detects a leader of another store. A restored state counts as the first entry, in term 0, and
   * an empty store begins with an entry of a later term.
   */
  private void checkOrigin(AppendEntriesRequestProto request) throws IOException {
    TermIndexProto previous = request.getPreviousLog();
    boolean beganEmpty =
        (previous.getIndex() == 0 && previous.getTerm() > 0)
            || (request.getEntriesCount() > 0 && request.getEntries(0).getIndex() == 0);
    if (beganEmpty && leadership.last().equals(new LogPosition(0, 0))) {
      IOException other =
          new IOException(
              "this member was restored from a snapshot, but the others have begun an empty store."
                  + " To keep the snapshot's data, stop all members, delete their data directories,"
                  + " and restore each from the same snapshot");
      failed.accept(other);
      throw other;
    }
  }

  /**
   * Detects a leader whose log lacks this member's applied entries. Ratis compares no entry that it
   * knows to be committed, and would follow that leader.
   */
  private void checkApplied(AppendEntriesRequestProto request) throws OtherStoreException {
    LogPosition own = applied.get();
    if (request.getLeaderTerm() < leadership.term()) {
      return;
    }
    boolean differs =
        request.hasPreviousLog()
            && contradicts(
                own, request.getPreviousLog().getTerm(), request.getPreviousLog().getIndex());
    for (LogEntryProto entry : request.getEntriesList()) {
      differs |= contradicts(own, entry.getTerm(), entry.getIndex());
    }
    if (differs) {
      OtherStoreException other =
          new OtherStoreException(
              "the leader's log lacks entry %d of term %d, which this member has applied"
                  .formatted(own.index(), own.term()));
      failed.accept(other);
      throw other;
    }
  }

  /** Terms never decrease along a log. */
  private static boolean contradicts(LogPosition own, long term, long index) {
    return index == own.index()
        ? term != own.term()
        : index < own.index() ? term > own.term() : term < own.term();
  }
}
