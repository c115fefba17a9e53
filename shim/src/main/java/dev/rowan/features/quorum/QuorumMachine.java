package dev.rowan.features.quorum;

import com.google.common.base.Stopwatch;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.sqlite.MemberFile;
import dev.rowan.features.quorum.members.MemberList;
import dev.rowan.features.quorum.members.Membership;
import dev.rowan.proto.rowanpb.Entry;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.proto.rowanpb.Note;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.OtherStoreException;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the entries of the quorum's log to this member's file. A batch is appended only if it was
 * built on the file's current head. Every member reaches the same decision, so their files stay
 * identical.
 *
 * <p>Raft's applier thread delivers the entries. Any thread may wait for an entry to be applied.
 */
final class QuorumMachine implements RaftStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumMachine.class);

  private final MemberFile file;
  private final Membership membership;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition advanced = lock.newCondition();

  /** Signalled when another member's batch is appended. */
  private final Condition foreignBatchAppended = lock.newCondition();

  /**
   * The token of the batch that this member is proposing. The local sequencer isn't notified of its
   * own batch.
   */
  private volatile long ownToken;

  @GuardedBy("lock")
  private final BatchOutcomes outcomes;

  @GuardedBy("lock")
  private final RecentBatches recent = new RecentBatches();

  /**
   * The position of the last applied entry. The applier thread writes it under the lock, and other
   * threads read it under the lock.
   */
  private LogPosition applied = LogPosition.NONE;

  /** The last log position that was recorded in the file. Used by the applier thread. */
  private LogPosition stored = LogPosition.NONE;

  /**
   * The index of the last Raft configuration entry, or -1 if unknown ({@link #configuredIndex}).
   * Used by the applier thread.
   */
  private long configured = -1;

  /**
   * The token that distinguishes this cluster from another one started with the same flags ({@code
   * Note.birth}). Written by the applier thread.
   */
  private volatile long birth;

  private final BatchParts parts = new BatchParts();

  @GuardedBy("lock")
  private Head head;

  @GuardedBy("lock")
  private long installs;

  private volatile boolean installing;

  /** Receives the duration of each commit to the file, on the applier thread. */
  private volatile LongConsumer commitObserver = nanos -> {};

  QuorumMachine(MemberFile file, Membership membership) throws LogException {
    this.file = file;
    this.membership = membership;
    head = file.head();
    outcomes = new BatchOutcomes(head);
  }

  @Override
  public LogPosition applied() throws IOException {
    try {
      SeededMember.adopt(file);
      file.sync();
      Note note = Note.parseFrom(file.note());
      load(note);
      stored = note.hasApplied() ? position(note) : LogPosition.NONE;
    } catch (LogException e) {
      throw new IOException(e.getMessage(), e);
    }
    advanceTo(stored);
    return stored;
  }

  private void load(Note note) throws InvalidProtocolBufferException {
    membership.load(note.getMembers());
    configured = note.hasConfigured() ? note.getConfigured() : -1;
    birth = note.getBirth();
  }

  @Override
  public long configuredIndex() {
    return configured;
  }

  @Override
  public ByteString soleMemberEntry(long memberId) {
    return Membership.removeAllExceptEntry(memberId);
  }

  @Override
  public void checkSuccessor(Path copy) throws IOException {
    try {
      long other = Note.parseFrom(MemberFile.noteOf(copy)).getBirth();
      if (birth != 0 && other != 0 && other != birth) {
        throw new OtherStoreException(
            "the other members created a different store with the same flags");
      }
    } catch (LogException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  static LogPosition position(Note note) {
    return new LogPosition(note.getApplied().getTerm(), note.getApplied().getIndex());
  }

  @Override
  public void apply(LogPosition position, ByteString bytes) throws IOException {
    Entry entry = Entry.parseFrom(bytes);
    switch (entry.getKindCase()) {
      case BATCH -> {
        Batch batch = parts.add(entry.getBatch(), applied);
        if (batch != null) {
          append(position, batch);
        }
      }
      case MEMBER_CHANGE -> change(position, entry.getMemberChange());
      case KIND_NOT_SET ->
          throw new IOException(
              "entry " + position.index() + " of the log was written by a newer version of Rowan");
    }
    advanceTo(position);
  }

  /**
   * Appends a batch to the file. If a batch is delivered twice, the first delivery advances the
   * head, so the second is rejected.
   */
  private void append(LogPosition position, Batch batch) throws IOException {
    if (file.append(batch, note(position))) {
      stored = position;
      parts.clear();
      appended(batch, file.head());
    } else {
      checkNotDiverged(position, batch.expectedPosition(), batch.expectedToken());
    }
  }

  @Override
  public void store() throws IOException {
    try {
      Stopwatch stopwatch = Stopwatch.createStarted();
      file.write();
      commitObserver.accept(stopwatch.elapsed().toNanos());
    } catch (LogException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Applies a membership change. Discards any incomplete batch, so that the position stored in the
   * file can advance past that batch's entries.
   */
  private void change(LogPosition position, MemberChange change) throws IOException {
    parts.clear();
    try {
      if (change.hasBegin() && !membership.view().initialized()) {
        if (change.getHeadPosition() > 0) {
          checkNotDiverged(position, change.getHeadPosition(), change.getHeadToken());
        }
        birth = change.getToken();
      }
      membership.apply(change);
      file.note(note(position));
      stored = position;
    } catch (LogException | IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private void checkNotDiverged(LogPosition entry, long position, long token) throws IOException {
    lock.lock();
    try {
      outcomes.checkNotDiverged(entry, position, token);
    } finally {
      lock.unlock();
    }
  }

  private void appended(Batch batch, Head now) {
    lock.lock();
    try {
      head = now;
      recent.add(batch);
      outcomes.appended(now);
      if (now.token() != ownToken) {
        foreignBatchAppended.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void configured(LogPosition position, List<Peer> peers) {
    configured = position.index();
    advanceTo(position);
  }

  @Override
  public void skipped(LogPosition position) {
    advanceTo(position);
  }

  private void advanceTo(LogPosition position) {
    lock.lock();
    try {
      applied = position;
      advanced.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private ByteString note(LogPosition position) {
    Note.Builder note = Note.newBuilder().setBirth(birth);
    if (configured >= 0) {
      note.setConfigured(configured);
    }
    return note.setApplied(
            Note.Applied.newBuilder().setTerm(position.term()).setIndex(position.index()))
        .setMembers(membership.toBytes())
        .build()
        .toByteString();
  }

  @Override
  public LogPosition persist() throws IOException {
    try {
      LogPosition settled = parts.resumePosition(applied);
      if (settled.index() > stored.index()) {
        file.note(note(settled));
        stored = settled;
      }
      file.sync();
      return stored;
    } catch (LogException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public long snapshotBytes() throws IOException {
    try {
      return file.copyBytes();
    } catch (LogException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public LogPosition snapshot(Path to) throws IOException {
    try {
      file.copyTo(to);
      return position(Note.parseFrom(MemberFile.noteOf(to)));
    } catch (LogException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public void install(Path from, LogPosition position) throws IOException {
    installing = true;
    try {
      file.replace(from);
      Note note = Note.parseFrom(file.note());
      LogPosition found = position(note);
      if (!found.equals(position)) {
        throw new IOException("the received snapshot is at " + found + ", not at " + position);
      }
      load(note);
      stored = found;
      parts.clear();
      installed(file.head());
    } catch (LogException | InvalidProtocolBufferException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      installing = false;
    }
    advanceTo(position);
  }

  /** Returns whether this member is currently installing a snapshot from another member. */
  boolean installing() {
    return installing;
  }

  /** Sets the observer of the file's commit durations. The observer runs on the applier thread. */
  void setCommitObserver(LongConsumer nanos) {
    commitObserver = nanos;
  }

  private void installed(Head now) {
    LOG.atInfo()
        .addKeyValue("revision", now.revision())
        .log("replaced this member's store with a copy of the leader's");
    lock.lock();
    try {
      installs++;
      head = now;
      outcomes.replaced(now);
      recent.clear();
      foreignBatchAppended.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Writes the applied entries to the file, so that the next startup has less to replay, and closes
   * the file.
   */
  void close() {
    try {
      file.write();
    } catch (LogException e) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log(
              "could not flush the latest writes to this member's file; they are still in "
                  + "Raft's log");
    }
    file.close();
  }

  /** Returns the number of snapshots that this member has installed. */
  long installs() {
    lock.lock();
    try {
      return installs;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the member list as of the last entry that this member applied. */
  MemberList members() {
    return membership.view();
  }

  /** Returns the current head of this member's file. */
  Head head() {
    lock.lock();
    try {
      return head;
    } finally {
      lock.unlock();
    }
  }

  /** Deletes rows from this member's file. */
  void prune(long[] ids) throws LogException {
    file.prune(ids);
    pruned(ids);
  }

  /** Moves rows from this member's file into its history. */
  int move(long[] ids, long[] ends) throws LogException {
    int moved = file.move(ids, ends);
    pruned(ids);
    return moved;
  }

  private void pruned(long[] ids) {
    lock.lock();
    try {
      recent.pruned(RowId.newestRevision(ids));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the changes since the caller's last known head, or null if they aren't cached and must
   * be read from the file.
   */
  @Nullable Changes recentSince(Head known, int rowsMax) {
    lock.lock();
    try {
      if (known.equals(head)) {
        return new Changes(head, List.of(), List.of(), false);
      }
      // If the known head has the current position but a different token, it belongs to another
      // store.
      return known.position() == head.position() ? null : recent.since(known, head, rowsMax);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the outcome of a batch whose entry has been applied. */
  BatchOutcomes.Outcome outcome(Batch batch) {
    lock.lock();
    try {
      return outcomes.of(batch);
    } finally {
      lock.unlock();
    }
  }

  /** Waits until this member has applied the given index. Returns false if the wait times out. */
  boolean awaitApplied(long index, Duration atMost) throws InterruptedException {
    long left = atMost.toNanos();
    lock.lockInterruptibly();
    try {
      while (applied.index() < index && left > 0) {
        left = advanced.awaitNanos(left);
      }
      return applied.index() >= index;
    } finally {
      lock.unlock();
    }
  }

  /** Records the token of the batch that this member is about to propose. */
  void setOwnToken(long token) {
    ownToken = token;
  }

  /**
   * Waits until another member's batch has advanced the head past the given position.
   *
   * @return the position of the head; unchanged if no such batch arrived in time
   */
  long awaitForeignBatch(long position, Duration atMost) throws InterruptedException {
    long left = atMost.toNanos();
    lock.lockInterruptibly();
    try {
      while ((head.position() <= position || head.token() == ownToken) && left > 0) {
        left = foreignBatchAppended.awaitNanos(left);
      }
      return head.token() == ownToken ? position : head.position();
    } finally {
      lock.unlock();
    }
  }

  MemberFile file() {
    return file;
  }
}
