package dev.rowan.raft.ratis;

import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.files.Peers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the leader's entries to one other member.
 *
 * <p>At most one append with entries is in flight. Further entries go with the next append, so a
 * busy quorum needs one fsync for many entries. One heartbeat may be in flight at the same time. It
 * carries the commit index, but no entries. A heartbeat is sent as soon as the commit index moves,
 * because the other member needs that index to answer its clients. A heartbeat also reaches a
 * member whose disk is slow.
 *
 * <p>While the member keeps up, any thread with a new entry or commit index sends it. Otherwise the
 * appender's own thread sends, because it may have to read files. No thread takes Ratis' lock: a
 * leader that steps down holds that lock while it waits for its appenders.
 */
final class Appender extends LogAppenderBase {
  private static final Logger WARNINGS = LoggerFactory.getLogger(Appender.class);

  /** Entries that a member may lack while it keeps up. Ratis has them in memory. */
  private static final long BEHIND_MAX = 64;

  private final PeerRpc rpc;
  private final long peerId;
  private final long heartbeatNanos;

  private final Semaphore wake = new Semaphore(0);

  /** Handlers of replies that have arrived. */
  private final Queue<Runnable> replies = new ConcurrentLinkedQueue<>();

  private volatile boolean started;
  private volatile long contactNanos = System.nanoTime();

  /** Guards the fields below. Only the appender's thread waits for it. */
  private final ReentrantLock lock = new ReentrantLock();

  /** Whether entries or the offer of a snapshot are in flight. */
  private boolean entriesUnderWay;

  /** Set from a failed call until the next answer. Only heartbeats are sent meanwhile. */
  private boolean unreachable;

  private boolean heartbeatUnderWay;
  private long heartbeatDueNanos = System.nanoTime();
  private long silentUntilNanos = System.nanoTime();
  private long commitSent = RaftLog.INVALID_LOG_INDEX;
  private long warnedIndex = RaftLog.INVALID_LOG_INDEX;

  Appender(
      Leadership leadership,
      LeaderState leader,
      FollowerInfo follower,
      PeerRpc rpc,
      Duration heartbeat) {
    super(leadership.division(), leader, follower);

    this.rpc = rpc;
    peerId = Peers.id(follower.getId());
    heartbeatNanos = heartbeat.toNanos();
  }

  PeerProgress progress() {
    Duration silence = Duration.ofNanos(System.nanoTime() - contactNanos);
    return new PeerProgress(peerId, getFollower().getMatchIndex(), silence);
  }

  @Override
  public long getCallId() {
    return CallId.get();
  }

  @Override
  public Comparator<Long> getCallIdComparator() {
    return CallId.getComparator();
  }

  @Override
  public void notifyLogAppender() {
    if (!started || lock.isHeldByCurrentThread() || !lock.tryLock()) {
      wake();
      return;
    }
    try {
      handleReplies();
      if (isNearlyCurrent()) {
        send();
      } else {
        wake();
      }
    } catch (IOException | RuntimeException | Error e) {
      failed(e);
    } finally {
      lock.unlock();
    }
  }

  private boolean isNearlyCurrent() {
    long next = getFollower().getNextIndex();
    return getRaftLog().getNextIndex() - next <= BEHIND_MAX && next > getRaftLog().getStartIndex();
  }

  /** Ratis' own signal is lost if the thread isn't waiting at that moment. */
  private void wake() {
    if (wake.availablePermits() == 0) {
      wake.release();
    }
  }

  @Override
  public void run() throws InterruptedException {
    try {
      rpc.syncVote();
      started = true;
      while (isRunning()) {
        var _ = wake.tryAcquire(work(), TimeUnit.NANOSECONDS);
      }
    } catch (IOException | RuntimeException | Error e) {
      failed(e);
    }
  }

  /** Runs the due work, and returns the nanoseconds until more work is due. */
  private long work() throws IOException {
    lock.lock();
    try {
      handleReplies();
      send();
      return waitNanos();
    } finally {
      lock.unlock();
    }
  }

  private void handleReplies() {
    for (Runnable reply = replies.poll(); reply != null; reply = replies.poll()) {
      reply.run();
    }
  }

  private void send() throws IOException {
    if (System.nanoTime() - silentUntilNanos >= 0) {
      sendEntries();
      sendHeartbeat();
    }
  }

  /** Stops the member. Ratis would start another appender, which would fail too. */
  private void failed(Throwable cause) {
    if (isRunning()) {
      rpc.failed(cause);
    }
  }

  private long waitNanos() {
    long now = System.nanoTime();
    long due = heartbeatUnderWay ? heartbeatNanos : heartbeatDueNanos - now;
    return Math.max(due, silentUntilNanos - now);
  }

  /** Whether the member waits to be added. */
  boolean isStaged() {
    return isRunning() && getLeaderState().isFollowerBootstrapping(getFollower());
  }

  private void sendEntries() throws IOException {
    long first = getFollower().getNextIndex();
    if (entriesUnderWay || unreachable || first >= getRaftLog().getNextIndex()) {
      return;
    }
    TermIndex previous = getPrevious(first);
    boolean follows = previous != null || first == getFollower().getMatchIndex() + 1 || first == 0;
    long bytesMax = rpc.appendBytesMax(peerId);
    List<LogEntryProto> entries = follows ? readEntries(getRaftLog(), first, bytesMax) : List.of();
    if (entries.isEmpty()) {
      // A member whose log ends right before this one's can be compared only with the state.
      long start = getRaftLog().getStartIndex();
      offerSnapshot(getPrevious(start) == null ? start + 1 : start);
      return;
    }
    if (entries.getFirst().getSerializedSize() > bytesMax) {
      skipLarge(first);
      return;
    }
    entriesUnderWay = true;
    long last = first + entries.size() - 1;
    onReply(
        append(entries, previous, last),
        reply -> {
          entriesUnderWay = false;
          answered(reply, first, last);
        });
  }

  /** Sends a snapshot in place of an entry that is too large for the member. */
  private void skipLarge(long index) {
    if (index != warnedIndex) {
      warnedIndex = index;
      WARNINGS
          .atWarn()
          .addKeyValue("member", getFollower().getId())
          .addKeyValue("entry", index)
          .log(
              "an entry is too large for a member, which gets a copy of the store once the entry"
                  + " is committed. Give all members the same --max-request-bytes");
    }
    if (getServer().getInfo().getLastAppliedIndex() >= index) {
      offerSnapshot(index + 1);
    }
  }

  private void sendHeartbeat() {
    long first = getFollower().getNextIndex();
    long news = Math.min(getRaftLog().getLastCommittedIndex(), first - 1);
    boolean due = System.nanoTime() - heartbeatDueNanos >= 0;
    if (heartbeatUnderWay || (!due && news <= commitSent)) {
      return;
    }
    heartbeatUnderWay = true;
    heartbeatDueNanos = System.nanoTime() + heartbeatNanos;
    TermIndex previous = getPrevious(first);
    onReply(
        append(List.of(), previous, first - 1),
        reply -> {
          heartbeatUnderWay = false;
          answered(reply, previous == null ? 0 : first, RaftLog.INVALID_LOG_INDEX);
        });
  }

  private CompletableFuture<AppendEntriesReplyProto> append(
      List<LogEntryProto> entries, @Nullable TermIndex previous, long through) {
    commitSent = Math.max(commitSent, Math.min(getRaftLog().getLastCommittedIndex(), through));
    AppendEntriesRequestProto request = request(entries, previous);
    // Check this last, because Ratis stops its appenders before another leader's entries can be in
    // the log.
    return isRunning() ? rpc.append(peerId, request) : new CompletableFuture<>();
  }

  private AppendEntriesRequestProto request(
      List<LogEntryProto> entries, @Nullable TermIndex previous) {
    return getLeaderState()
        .newAppendEntriesRequestProto(getFollower(), entries, previous, CallId.getAndIncrement());
  }

  /** Runs a handler once the reply is there. It gets null if the call failed. */
  private <T> void onReply(CompletableFuture<T> call, Consumer<@Nullable T> handler) {
    var _ =
        call.whenComplete((reply, failure) -> {
          replies.add(() -> handler.accept(reply));
          notifyLogAppender();
        });
  }

  /**
   * Handles the answer to entries, or to a heartbeat.
   *
   * @param first the entry after the request's previous entry
   * @param last the last entry that was sent; -1 for a heartbeat
   */
  private void answered(@Nullable AppendEntriesReplyProto reply, long first, long last) {
    if (reply == null) {
      markUnreachable();
      return;
    }
    recordContact();
    switch (reply.getResult()) {
      case SUCCESS -> advanceMatchIndex(last >= 0 ? last : durable(first - 1, reply));
      case INCONSISTENCY -> {
        if (!entriesUnderWay) {
          rewindNextIndex(first, reply.getNextIndex());
        }
      }
      case NOT_LEADER, UNRECOGNIZED -> deposed(reply.getTerm());
    }
  }

  /**
   * How much of the log up to an entry is on the other member's disk, from its answer to a
   * heartbeat. The member has the entry, but perhaps only in memory. Its commit index needs no
   * proof, and is all that members of version 0.1 send.
   */
  private static long durable(long index, AppendEntriesReplyProto reply) {
    return Math.min(index, Math.max(reply.getMatchIndex(), reply.getFollowerCommit()));
  }

  private void advanceMatchIndex(long index) {
    getFollower().updateNextIndex(index + 1);
    if (getFollower().updateMatchIndex(index)) {
      getLeaderState().onFollowerSuccessAppendEntries(getFollower());
    }
  }

  private void rewindNextIndex(long first, long wanted) {
    FollowerInfo follower = getFollower();
    if (first == follower.getMatchIndex() + 1 && wanted < first) {
      // The member has lost its disk.
      follower.setSnapshotIndex(RaftLog.INVALID_LOG_INDEX);
    }
    follower.setNextIndex(getNextIndexForInconsistency(first, wanted));
    commitSent = RaftLog.INVALID_LOG_INDEX;
  }

  /**
   * @param start the first entry that the member can get without a snapshot
   */
  private void offerSnapshot(long start) {
    entriesUnderWay = true;
    RaftConfiguration members = getServer().getRaftConf();
    AppendEntriesRequestProto envelope = request(List.of(), null);
    InstallSnapshotRequestProto.Builder offer =
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(envelope.getServerRequest())
            .setLeaderTerm(envelope.getLeaderTerm())
            .setLastRaftConfigurationLogEntryProto(
                LogProtoUtils.toLogEntryProto(members, null, members.getLogEntryIndex()));
    offer.getNotificationBuilder().getFirstAvailableTermIndexBuilder().setIndex(start);
    onReply(
        rpc.offer(peerId, offer.build()),
        reply -> {
          entriesUnderWay = false;
          offered(reply, start);
        });
  }

  private void offered(@Nullable InstallSnapshotReplyProto reply, long start) {
    if (reply == null) {
      markUnreachable();
      return;
    }
    recordContact();
    switch (reply.getResult()) {
      // The member's own entries count once an append has compared them.
      case ALREADY_INSTALLED -> getFollower().setNextIndex(reply.getSnapshotIndex() + 1);
      case SNAPSHOT_INSTALLED -> {
        getFollower().setSnapshotIndex(reply.getSnapshotIndex());
        getLeaderState().onFollowerSuccessAppendEntries(getFollower());
        if (reply.getSnapshotIndex() + 1 < start) {
          pause();
        }
      }
      case NOT_LEADER -> deposed(reply.getTerm());
      default -> pause();
    }
  }

  private void recordContact() {
    unreachable = false;
    contactNanos = System.nanoTime();
    getFollower().updateLastRpcResponseTime();
  }

  private void markUnreachable() {
    unreachable = true;
    pause();
  }

  private void deposed(long term) {
    var _ = getLeaderState().onFollowerTerm(getFollower(), term);
    pause();
  }

  /** Sends nothing to the member for one heartbeat. */
  private void pause() {
    commitSent = RaftLog.INVALID_LOG_INDEX;
    silentUntilNanos = System.nanoTime() + heartbeatNanos;
  }

  /** Reads as many entries as fit into an append; none if the first one was deleted. */
  private static List<LogEntryProto> readEntries(RaftLog log, long first, long bytesMax)
      throws IOException {
    List<LogEntryProto> entries = new ArrayList<>();
    long bytes = 0;
    for (long index = first, end = log.getNextIndex(); index < end; index++) {
      LogEntryProto entry = entry(log, index);
      bytes += entry == null ? 0 : entry.getSerializedSize() + Long.BYTES;
      if (entry == null || (bytes > bytesMax && !entries.isEmpty())) {
        break;
      }
      entries.add(entry);
    }
    return entries;
  }

  /** Returns null if the entry was deleted. Fails if its file is missing or damaged. */
  private static @Nullable LogEntryProto entry(RaftLog log, long index) throws IOException {
    try {
      LogEntryProto entry = log.get(index);
      if (entry != null || index < log.getStartIndex()) {
        return entry;
      }
      throw new IOException("entry " + index + " is missing in its file");
    } catch (IOException e) {
      if (index < log.getStartIndex()) {
        return null;
      }
      throw new IOException("Raft's log is damaged at entry " + index + ": " + e.getMessage(), e);
    }
  }
}
