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
 * Appends the leader's entries to this member's log. Entries are acknowledged only once they are on
 * this member's disk, because the leader counts each acknowledgement towards the majority.
 *
 * <p>Ratis responds to an append once the entries that it added are on disk. It never adds an entry
 * twice, so it responds to a repeated append immediately:
 *
 * <pre>
 * append 5..7    Ratis adds 5, 6, 7; the disk is slow, and the leader's call times out
 * append 5..7    Ratis adds nothing and returns "success"; this class delays that response until
 *                the first append has finished
 * </pre>
 *
 * <p>Checking the flush index alone isn't enough, because while a truncation is pending, that index
 * still includes the entries that are about to be removed. Once all earlier appends have completed,
 * no truncation is pending.
 *
 * <p>Only one thread may call this class at a time, because Ratis checks the previous entry without
 * holding the log's lock.
 */
final class LeaderAppends {
  private final RatisState leadership;
  private final Supplier<LogPosition> applied;
  private final Consumer<Throwable> failed;

  /** Completes once all entries received so far have been either written to disk or rejected. */
  private CompletableFuture<?> written = CompletableFuture.completedFuture(null);

  LeaderAppends(RatisState leadership, Supplier<LogPosition> applied, Consumer<Throwable> failed) {
    this.applied = applied;
    this.leadership = leadership;
    this.failed = failed;
  }

  /** Returns whether no append is waiting for the disk. */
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

  /**
   * Checks that the entries have been flushed. If they haven't, the call fails and the leader
   * resends them.
   */
  private AppendEntriesReplyProto flushed(AppendEntriesReplyProto answer, long last) {
    if (leadership.log().getFlushIndex() < last) {
      throw new IllegalStateException("entry " + last + " is not on disk yet");
    }
    return answer;
  }

  /**
   * Responds to a heartbeat immediately, however slow the disk is. A successful response proves
   * that this member has the request's previous entry, and the match index shows whether that entry
   * is on disk too.
   */
  private CompletableFuture<AppendEntriesReplyProto> heartbeat(AppendEntriesRequestProto request)
      throws IOException {
    if (!request.hasPreviousLog()) {
      // Drop the commit index. Without a previous entry to check, Ratis would commit this member's
      // first entry without comparing it with the leader's.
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
   * Fills in the term and index of the entry that precedes the request's entries. A leader omits
   * them if this member has acknowledged that entry and the leader has deleted it.
   *
   * <p>Without this step, Ratis would throw if the previous entry is omitted or has term 0, which
   * marks the position of a restored store. Ratis accepts such a request only if this member's
   * latest snapshot ends at exactly that index.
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
   * Detects that this member was restored from a snapshot, whereas the leader started with an empty
   * store. The term of the first entry distinguishes the two cases: it is 0 only for a restored
   * state.
   */
  private void checkOrigin(AppendEntriesRequestProto request) throws IOException {
    TermIndexProto previous = request.getPreviousLog();
    boolean startedEmpty =
        (previous.getIndex() == 0 && previous.getTerm() > 0)
            || (request.getEntriesCount() > 0 && request.getEntries(0).getIndex() == 0);
    if (startedEmpty && leadership.last().equals(new LogPosition(0, 0))) {
      IOException other =
          new IOException(
              "this member was restored from a snapshot, but the other members have "
                  + "initialized an empty store. To keep the snapshot's data, stop all members,"
                  + " delete their data directories, and restore each from the same snapshot");
      failed.accept(other);
      throw other;
    }
  }

  /**
   * Detects a leader whose log is missing entries that this member has applied. Ratis would follow
   * such a leader, because it never compares entries known to be committed.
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
              ("the leader's log is missing entry %s of term %s, which this member has "
                      + "applied")
                  .formatted(own.index(), own.term()));
      failed.accept(other);
      throw other;
    }
  }

  /**
   * Returns whether an entry conflicts with this member's position, given that terms never decrease
   * along a log.
   */
  private static boolean contradicts(LogPosition own, long term, long index) {
    return index == own.index()
        ? term != own.term()
        : index < own.index() ? term > own.term() : term < own.term();
  }
}
