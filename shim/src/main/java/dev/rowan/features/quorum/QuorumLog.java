package dev.rowan.features.quorum;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.sqlite.FileReads;
import dev.rowan.dialects.sqlite.MemberFile;
import dev.rowan.dialects.sqlite.MemberHistory;
import dev.rowan.features.quorum.members.Membership;
import dev.rowan.proto.rowanpb.Entry;
import dev.rowan.proto.rowanpb.Note;
import dev.rowan.raft.LeadershipListener;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.RaftStatus;
import dev.rowan.raft.member.RaftMembers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A revision log that is shared by the members of a quorum. Each member has a full copy in a SQLite
 * file.
 *
 * <pre>
 * append   On the leader, proposes the batch as one or more entries. Once a majority has them on
 *          disk, every member applies them in the same order: the batch is appended if the head
 *          is the one that it expects, and rejected otherwise. Unavailable on other members.
 * head     Obtains Raft's read index, and reads this member's file once that index is applied.
 * rows     Reads this member's file.
 * </pre>
 *
 * <p>Pruning and defragmentation affect only this member's file.
 */
public final class QuorumLog implements SharedLog {
  /**
   * The maximum number of entries of one batch that are in flight at a time. This is far below
   * Raft's limit on pending proposals.
   */
  private static final int PARTS_IN_FLIGHT_MAX = 4;

  private final MemberFile file;
  private final FileReads reads;
  private final QuorumMachine machine;
  private final RaftMember member;
  private final Duration timeout;
  private final int partBytesMax;
  private final long memberId;

  /**
   * The last position that {@link #awaitAppend} returned. Accessed only by the single thread that
   * calls that method.
   */
  private long notifiedPosition;

  private volatile boolean closed;

  private QuorumLog(MemberFile file, QuorumMachine machine, RaftMember member, RaftConfig config) {
    this.file = file;
    this.reads = new FileReads(file);
    this.machine = machine;
    this.member = member;
    this.timeout = config.timing().proposal();
    this.memberId = config.memberId();
    this.partBytesMax = config.limits().entryBytesMax() / 2;
    this.notifiedPosition = machine.head().position();
  }

  /**
   * Opens this member's file and joins the quorum. Doesn't wait for a leader to be known.
   *
   * @param path the data file, which is created along with its directory if it is missing
   * @param membership the member list, which is stored with the log
   */
  public static QuorumLog open(
      Path path,
      RaftConfig config,
      Membership membership,
      LeadershipListener listener,
      PeerCalls calls)
      throws LogException, RaftException {
    MemberFile file = MemberFile.open(path, config.clusterId());
    try {
      QuorumMachine machine = new QuorumMachine(file, membership);
      RaftMember member = RaftMembers.open(config, machine, listener, calls);
      return new QuorumLog(file, machine, member, config);
    } catch (LogException | RaftException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  public long memberId() {
    return memberId;
  }

  /** Returns the local Raft member. */
  public RaftMember member() {
    return member;
  }

  /** Returns the state machine that applies the log's entries to the file. */
  QuorumMachine machine() {
    return machine;
  }

  /** Reads the {@link Note} from a data file that isn't open. Creates the file if it is missing. */
  static Note noteIn(Path path, long clusterId) throws LogException, IOException {
    try (MemberFile file = MemberFile.open(path, clusterId)) {
      SeededMember.adopt(file);
      return Note.parseFrom(file.note());
    }
  }

  /** Returns the number of snapshots that this member has installed since the log was opened. */
  public long installs() {
    return machine.installs();
  }

  /** {@inheritDoc} The term is read twice, because a status isn't an atomic snapshot. */
  @Override
  public long leaderTerm() {
    RaftStatus status = member.status();
    return status.leader() && member.status().term() == status.term() ? status.term() : NOT_LEADING;
  }

  @Override
  public boolean local() {
    return true;
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the log is closed");
    }
  }

  @Override
  public Head head() throws LogException {
    checkOpen();
    String operation = "asking the quorum for the latest revision";
    try {
      long index = await(member.readIndex(), operation);
      if (!machine.awaitApplied(index, timeout)) {
        throw new LogException.Unavailable(
            "this member is behind", new TimeoutException("entry " + index + " is not applied"));
      }
      return machine.head();
    } catch (LogException.UnknownOutcome e) {
      throw new LogException.Unavailable(String.valueOf(e.getMessage()), e);
    } catch (InterruptedException e) {
      throw new LogException.Unavailable(operation, interrupted(operation, e));
    }
  }

  @Override
  public void append(Batch batch) throws LogException {
    checkOpen();
    switch (machine.outcome(batch)) {
      case APPENDED -> {
        return;
      }
      case FORGOTTEN -> throw forgotten(batch);
      case REFUSED -> propose(batch);
    }
  }

  private void propose(Batch batch) throws LogException {
    Head now = machine.head();
    if (now.position() > batch.expectedPosition()) {
      throw conflict(batch, now);
    }
    machine.setOwnToken(batch.token());
    Deque<CompletableFuture<LogPosition>> entries = new ArrayDeque<>();
    // Each part is released once it has been proposed, because a batch can fill much of the heap.
    var parts = new ArrayDeque<>(BatchCodec.encode(batch, partBytesMax));
    while (!parts.isEmpty()) {
      if (entries.size() == PARTS_IN_FLIGHT_MAX) {
        LogPosition _ = await(entries.remove(), "appending");
      }
      entries.add(
          member.propose(Entry.newBuilder().setBatch(parts.remove()).build().toByteString()));
    }
    while (!entries.isEmpty()) {
      LogPosition _ = await(entries.remove(), "appending");
    }
    switch (machine.outcome(batch)) {
      case APPENDED -> {}
      // The outcome is unknown if this member has just installed a snapshot, which may or may not
      // include the batch.
      case FORGOTTEN ->
          throw new LogException.UnknownOutcome(
              "appending: the outcome is no longer known", forgotten(batch));
      case REFUSED -> throw rejected(batch);
    }
  }

  /**
   * Returns the error for a rejected batch. Either another batch was appended first, or the entries
   * of another large batch were interleaved with this batch's entries.
   */
  private LogException rejected(Batch batch) {
    Head now = machine.head();
    return now.position() > batch.expectedPosition()
        ? conflict(batch, now)
        : new LogException.Unavailable(
            "appending: another batch was interleaved with this one",
            new IllegalStateException("refused"));
  }

  private static LogException.Conflict conflict(Batch batch, Head now) {
    return new LogException.Conflict(
        "the head is at position " + now.position() + ", expected " + batch.expectedPosition());
  }

  private static LogException.Pruned forgotten(Batch batch) {
    return new LogException.Pruned(
        "the outcome of a batch for position " + batch.expectedPosition() + " is no longer known");
  }

  private <T> T await(CompletableFuture<T> asked, String operation) throws LogException {
    try {
      return asked.get(2 * timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      throw interrupted(operation, e);
    } catch (TimeoutException e) {
      throw new LogException.UnknownOutcome(operation + ": no response", e);
    } catch (ExecutionException e) {
      throw translated(operation, e.getCause());
    }
  }

  private static LogException translated(String operation, @Nullable Throwable cause) {
    return switch (cause) {
      case RaftException.UnknownOutcome e ->
          new LogException.UnknownOutcome(operation + ": " + e.getMessage(), e);
      case RaftException e -> new LogException.Unavailable(operation + ": " + e.getMessage(), e);
      case RuntimeException e -> throw e;
      case null, default -> throw new IllegalStateException(operation, cause);
    };
  }

  /** Returns the error for an interrupted wait. The sequencer is interrupted only at shutdown. */
  private static LogException interrupted(String operation, InterruptedException e) {
    Thread.currentThread().interrupt();
    return new LogException.UnknownOutcome(operation + ": interrupted", e);
  }

  @Override
  public long awaitAppend(Duration atMost) throws InterruptedException {
    long position = machine.awaitForeignBatch(notifiedPosition, atMost);
    if (closed || position <= notifiedPosition) {
      return NO_NOTIFICATION;
    }
    notifiedPosition = position;
    return position;
  }

  @Override
  public Head load(LoadVisitor visitor) throws LogException {
    return reads.readOnce(log -> log.load(visitor));
  }

  @Override
  public Changes changesSince(Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws LogException {
    Changes recent = machine.recentSince(known, rowsMax);
    if (recent != null) {
      return recent;
    }
    return overflow == null
        ? reads.read(log -> log.changesSince(known, rowsMax))
        : reads.readOnce(log -> log.changesSince(known, rowsMax, overflow));
  }

  @Override
  public @Nullable List<@Nullable LogRow> rows(long[] ids, long bytesMax) throws LogException {
    return reads
        .read(RowId.newestRevision(ids), log -> Optional.ofNullable(log.rows(ids, bytesMax)))
        .orElse(null);
  }

  @Override
  public List<@Nullable BareRow> bareRows(long[] ids) throws LogException {
    return reads.read(RowId.newestRevision(ids), log -> log.bareRows(ids));
  }

  @Override
  public void scan(long throughId, ScanVisitor visitor) throws LogException {
    var _ =
        reads.readOnce(log -> {
          log.scan(throughId, visitor);
          return true;
        });
  }

  @Override
  public void scanUnpruned(ScanVisitor visitor) throws LogException {
    var _ =
        reads.readOnce(log -> {
          log.scanUnpruned(visitor);
          return true;
        });
  }

  @Override
  public void prune(long[] ids) throws LogException {
    machine.prune(ids);
  }

  @Override
  public void readAhead(long[] ids) throws LogException {
    var _ =
        reads.read(
            RowId.newestRevision(ids),
            log -> {
              log.readAhead(ids);
              return true;
            });
  }

  /** {@inheritDoc} Each member has its own history. */
  @Override
  public History keepHistory(List<ByteString> excluded) throws LogException {
    file.keepHistory(excluded);
    return new MemberHistory(file, machine::move);
  }

  @Override
  public @Nullable History history() {
    return file.log().history() == null ? null : new MemberHistory(file, machine::move);
  }

  @Override
  public boolean idle() throws LogException {
    file.idle();
    // Return true so that the sequencer calls this method again, because Raft may write to the file
    // without the sequencer noticing.
    return true;
  }

  @Override
  public boolean defragment() throws LogException {
    return file.defragment();
  }

  @Override
  public LogSize size() throws LogException {
    return reads.read(RevisionLog::size);
  }

  @Override
  public void interrupt() {
    file.log().interrupt();
  }

  @Override
  public void close() {
    closed = true;
    member.close();
    machine.close();
  }
}
