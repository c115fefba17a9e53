package dev.rowan.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.files.Peers;
import dev.rowan.support.Memory;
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
 * Replicates the leader's entries to one other member.
 *
 * <p>At most one append with entries is in flight. Further entries are batched into the next
 * append, so that a busy quorum needs only one fsync for many entries. One heartbeat, which carries
 * the commit index but no entries, may be in flight at the same time. A heartbeat is sent as soon
 * as the commit index advances, because the other member needs that index to respond to its
 * clients. Heartbeats also get through to a member whose disk is slow.
 *
 * <p>While the member keeps up, a new entry or commit index is sent by whichever thread produced
 * it. Otherwise the appender's own thread does the sending, because it may have to read files. No
 * thread acquires Ratis' lock, because a leader that is stepping down holds that lock while it
 * waits for its appenders.
 */
final class Appender extends LogAppenderBase {
  private static final Logger WARNINGS = LoggerFactory.getLogger(Appender.class);

  /**
   * A member that lags by at most this many entries is considered to be keeping up. Ratis has these
   * recent entries in memory.
   */
  private static final long LAG_ENTRIES_MAX = 64;

  private final PeerRpc rpc;
  private final long peerId;
  private final long heartbeatNanos;

  private final Semaphore wake = new Semaphore(0);

  /** The handlers that are ready to run because their replies have arrived. */
  private final Queue<Runnable> replies = new ConcurrentLinkedQueue<>();

  private volatile boolean started;
  private volatile long contactNanos = System.nanoTime();

  /** Only the appender's thread blocks on this lock. */
  private final ReentrantLock lock = new ReentrantLock();

  /** Whether an append with entries, or a snapshot offer, is in flight. */
  @GuardedBy("lock")
  private boolean entriesInFlight;

  /**
   * Set when a call fails, and cleared by the next response. Only heartbeats are sent while it is
   * set.
   */
  @GuardedBy("lock")
  private boolean unreachable;

  @GuardedBy("lock")
  private boolean heartbeatInFlight;

  @GuardedBy("lock")
  private long heartbeatDueNanos = System.nanoTime();

  @GuardedBy("lock")
  private long pausedUntilNanos = System.nanoTime();

  @GuardedBy("lock")
  private long commitSent = RaftLog.INVALID_LOG_INDEX;

  @GuardedBy("lock")
  private long warnedIndex = RaftLog.INVALID_LOG_INDEX;

  Appender(
      RatisState leadership,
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
    return getRaftLog().getNextIndex() - next <= LAG_ENTRIES_MAX
        && next > getRaftLog().getStartIndex();
  }

  /**
   * Wakes the appender's thread. Ratis' own signal isn't used because it is lost if the thread
   * isn't currently waiting.
   */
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

  /** Runs the work that is due, and returns the number of nanoseconds until more work is due. */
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

  @GuardedBy("lock")
  private void send() throws IOException {
    if (System.nanoTime() - pausedUntilNanos >= 0) {
      sendEntries();
      sendHeartbeat();
    }
  }

  /**
   * Stops this member after a replication failure. Otherwise Ratis would start another appender,
   * which would fail too.
   */
  private void failed(Throwable cause) {
    if (isRunning()) {
      rpc.failed(cause);
    }
  }

  @GuardedBy("lock")
  private long waitNanos() {
    long now = System.nanoTime();
    long due = heartbeatInFlight ? heartbeatNanos : heartbeatDueNanos - now;
    return Math.max(due, pausedUntilNanos - now);
  }

  /** Returns whether the other member is waiting to be added to the cluster. */
  boolean isStaged() {
    return isRunning() && getLeaderState().isFollowerBootstrapping(getFollower());
  }

  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // The reply's handler also runs under the lock.
  private void sendEntries() throws IOException {
    long first = getFollower().getNextIndex();
    if (entriesInFlight || unreachable || first >= getRaftLog().getNextIndex()) {
      return;
    }
    TermIndex previous = getPrevious(first);
    boolean follows = previous != null || first == getFollower().getMatchIndex() + 1 || first == 0;
    long bytesMax = rpc.appendBytesMax(peerId);
    List<LogEntryProto> entries =
        follows ? readEntries(getRaftLog(), first, Memory.chunkBytes(bytesMax)) : List.of();
    if (entries.isEmpty()) {
      // An append must identify its previous entry. The entry before the start of the log is known
      // only if it is at the state machine's position. Otherwise the first entry can't be appended,
      // so the snapshot must cover it too.
      long start = getRaftLog().getStartIndex();
      offerSnapshot(getPrevious(start) == null ? start + 1 : start);
      return;
    }
    if (entries.getFirst().getSerializedSize() > bytesMax) {
      skipLarge(first);
      return;
    }
    entriesInFlight = true;
    long last = first + entries.size() - 1;
    onReply(
        append(entries, previous, last),
        reply -> {
          entriesInFlight = false;
          onAppendReply(reply, first, last);
        });
  }

  /** Sends a snapshot instead of an entry that is too large for the member. */
  @GuardedBy("lock")
  private void skipLarge(long index) {
    if (index != warnedIndex) {
      warnedIndex = index;
      WARNINGS
          .atWarn()
          .addKeyValue("member", getFollower().getId())
          .addKeyValue("entry", index)
          .log(
              "an entry is too large for a member, which will receive a copy of the store"
                  + " once the entry is committed. Give all members the same "
                  + "--max-request-bytes");
    }
    if (getServer().getInfo().getLastAppliedIndex() >= index) {
      offerSnapshot(index + 1);
    }
  }

  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // The reply's handler also runs under the lock.
  private void sendHeartbeat() {
    long first = getFollower().getNextIndex();
    long commitToSend = Math.min(getRaftLog().getLastCommittedIndex(), first - 1);
    boolean due = System.nanoTime() - heartbeatDueNanos >= 0;
    if (heartbeatInFlight || (!due && commitToSend <= commitSent)) {
      return;
    }
    heartbeatInFlight = true;
    heartbeatDueNanos = System.nanoTime() + heartbeatNanos;
    TermIndex previous = getPrevious(first);
    onReply(
        append(List.of(), previous, first - 1),
        reply -> {
          heartbeatInFlight = false;
          onAppendReply(reply, previous == null ? 0 : first, RaftLog.INVALID_LOG_INDEX);
        });
  }

  @GuardedBy("lock")
  private CompletableFuture<AppendEntriesReplyProto> append(
      List<LogEntryProto> entries, @Nullable TermIndex previous, long through) {
    commitSent = Math.max(commitSent, Math.min(getRaftLog().getLastCommittedIndex(), through));
    AppendEntriesRequestProto request = request(entries, previous);
    // Check that this appender is still running only after the request has been built. Ratis stops
    // its appenders before it accepts another leader's entries, so the request then can't contain
    // any such entries.
    return isRunning() ? rpc.append(peerId, request) : new CompletableFuture<>();
  }

  private AppendEntriesRequestProto request(
      List<LogEntryProto> entries, @Nullable TermIndex previous) {
    return getLeaderState()
        .newAppendEntriesRequestProto(getFollower(), entries, previous, CallId.getAndIncrement());
  }

  /** Runs a handler once the reply has arrived. The handler receives null if the call failed. */
  private <T> void onReply(CompletableFuture<T> call, Consumer<@Nullable T> handler) {
    var _ =
        call.whenComplete((reply, failure) -> {
          replies.add(() -> handler.accept(reply));
          notifyLogAppender();
        });
  }

  /**
   * Handles the response to an append or a heartbeat.
   *
   * @param first the index of the first entry that was sent or, for a heartbeat, the index after
   *     the request's previous entry
   * @param last the index of the last entry that was sent, or -1 for a heartbeat
   */
  @GuardedBy("lock")
  private void onAppendReply(@Nullable AppendEntriesReplyProto reply, long first, long last) {
    if (reply == null) {
      markUnreachable();
      return;
    }
    recordContact();
    switch (reply.getResult()) {
      case SUCCESS -> advanceMatchIndex(last >= 0 ? last : durableIndex(first - 1, reply));
      case INCONSISTENCY -> {
        if (!entriesInFlight) {
          rewindNextIndex(first, reply.getNextIndex());
        }
      }
      case NOT_LEADER, UNRECOGNIZED -> deposed(reply.getTerm());
    }
  }

  /**
   * Returns the highest index that a heartbeat response shows to be on the other member's disk. The
   * result is capped at {@code index}, which that member has at least in memory. While it is still
   * syncing, it reports only its commit index, which is a safe lower bound.
   */
  private static long durableIndex(long index, AppendEntriesReplyProto reply) {
    return Math.min(index, Math.max(reply.getMatchIndex(), reply.getFollowerCommit()));
  }

  private void advanceMatchIndex(long index) {
    getFollower().updateNextIndex(index + 1);
    if (getFollower().updateMatchIndex(index)) {
      getLeaderState().onFollowerSuccessAppendEntries(getFollower());
    }
  }

  @GuardedBy("lock")
  private void rewindNextIndex(long first, long wanted) {
    FollowerInfo follower = getFollower();
    if (first == follower.getMatchIndex() + 1 && wanted < first) {
      // The member no longer has entries that it acknowledged, so it must have lost its data.
      follower.setSnapshotIndex(RaftLog.INVALID_LOG_INDEX);
    }
    follower.setNextIndex(getNextIndexForInconsistency(first, wanted));
    commitSent = RaftLog.INVALID_LOG_INDEX;
  }

  /**
   * Tells the member to fetch a snapshot.
   *
   * @param start the index of the first entry that the member can receive without a snapshot
   */
  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // The reply's handler also runs under the lock.
  private void offerSnapshot(long start) {
    entriesInFlight = true;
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
          entriesInFlight = false;
          onSnapshotOfferReply(reply, start);
        });
  }

  @GuardedBy("lock")
  private void onSnapshotOfferReply(@Nullable InstallSnapshotReplyProto reply, long start) {
    if (reply == null) {
      markUnreachable();
      return;
    }
    recordContact();
    switch (reply.getResult()) {
      // The match index stays unchanged until an append has compared the member's entries with the
      // leader's.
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

  @GuardedBy("lock")
  private void recordContact() {
    unreachable = false;
    contactNanos = System.nanoTime();
    getFollower().updateLastRpcResponseTime();
  }

  @GuardedBy("lock")
  private void markUnreachable() {
    unreachable = true;
    pause();
  }

  @GuardedBy("lock")
  private void deposed(long term) {
    var _ = getLeaderState().onFollowerTerm(getFollower(), term);
    pause();
  }

  /** Stops sending to the member for one heartbeat interval. */
  @GuardedBy("lock")
  private void pause() {
    commitSent = RaftLog.INVALID_LOG_INDEX;
    pausedUntilNanos = System.nanoTime() + heartbeatNanos;
  }

  /**
   * Reads as many entries as fit into one append. Returns an empty list if the first entry has been
   * deleted.
   */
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

  /**
   * Reads an entry, or returns null if it has been deleted. Throws if its file is missing or
   * damaged.
   */
  private static @Nullable LogEntryProto entry(RaftLog log, long index) throws IOException {
    try {
      LogEntryProto entry = log.get(index);
      if (entry != null || index < log.getStartIndex()) {
        return entry;
      }
      throw new IOException("entry " + index + " is missing from its file");
    } catch (IOException e) {
      if (index < log.getStartIndex()) {
        return null;
      }
      throw new IOException("Raft's log is damaged at entry " + index + ": " + e.getMessage(), e);
    }
  }
}
