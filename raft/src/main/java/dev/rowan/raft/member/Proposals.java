package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.ratis.Intake;
import dev.rowan.raft.ratis.Leadership;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * This member's proposals while it leads. Each is appended to the log at most once, and stays here
 * until its outcome is known.
 *
 * <p>Terms never decrease along the log, and a proposal counts only in its own term ({@link
 * EntryHeader}). So the first applied entry of a later term decides all proposals of earlier ones:
 *
 * <pre>
 * term 4   this member appends 1, 2 and 3 and is cut off. 1 is applied here
 * term 5   another one leads. Its log has 2, which is applied here, and then its first entry:
 *          3 is lost, and may be proposed again
 * </pre>
 *
 * <p>Any thread proposes and appends. The applier and the Raft thread report the outcomes.
 */
final class Proposals implements AutoCloseable {
  private final RaftConfig.Limits limits;
  private final long timeoutNanos;
  private final Leadership leadership;
  private final Intake intake;
  private final Executor ratis;
  private final long session = ThreadLocalRandom.current().nextLong();
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicLong openBytes = new AtomicLong();

  /** Proposals that can't be appended yet: just after an election, or during a transfer. */
  private final Deque<Proposal> waiting = new ConcurrentLinkedDeque<>();

  /** Appended proposals whose outcome isn't known, in the order of the log. Guarded by itself. */
  private final Deque<Appended> appended = new ArrayDeque<>();

  /** Guarded by this object, which is locked while an entry is appended. */
  private long sequence;

  private volatile boolean closed;

  private record Proposal(
      CompletableFuture<LogPosition> outcome, long deadlineNanos, ByteString entry) {
    boolean late() {
      return deadlineNanos - System.nanoTime() <= 0;
    }
  }

  private record Appended(EntryHeader header, Proposal proposal) {}

  /**
   * @param ratis an executor that may block on Ratis' lock
   */
  Proposals(RaftConfig config, Leadership leadership, Intake intake, Executor ratis) {
    limits = config.limits();
    timeoutNanos = config.timing().proposal().toNanos();
    this.leadership = leadership;
    this.intake = intake;
    this.ratis = ratis;
  }

  /** See {@link RaftMember#propose}. */
  CompletableFuture<LogPosition> propose(ByteString entry) {
    if (entry.size() > limits.entryBytesMax()) {
      throw new IllegalArgumentException(
          "a proposal of %d bytes; at most %d".formatted(entry.size(), limits.entryBytesMax()));
    }
    if (closed || !leadership.leads()) {
      return CompletableFuture.failedFuture(notAppended());
    }
    int proposals = open.incrementAndGet();
    long bytes = openBytes.addAndGet(entry.size());
    CompletableFuture<LogPosition> outcome = new CompletableFuture<>();
    var _ =
        outcome.whenComplete((position, failure) -> {
          open.decrementAndGet();
          openBytes.addAndGet(-entry.size());
        });
    if (proposals > limits.waitingMax() || (proposals > 1 && bytes > limits.waitingBytesMax())) {
      outcome.completeExceptionally(new RaftException.Busy("too many proposals wait for the log"));
    } else {
      waiting.add(new Proposal(outcome, System.nanoTime() + timeoutNanos, entry));
      appendWaiting();
    }
    return outcome;
  }

  private RaftException notAppended() {
    return closed
        ? new RaftException.Stopped()
        : new RaftException.NotProposed("this member doesn't lead");
  }

  private void appendWaiting() {
    synchronized (this) {
      Proposal next = waiting.poll();
      while (next != null && !closed && append(next)) {
        next = waiting.poll();
      }
      if (next != null) {
        waiting.addFirst(next);
      }
    }
    if (closed) {
      close();
    }
  }

  /** Returns false if the log doesn't have the entry. The applier may report it before that. */
  private boolean append(Proposal proposal) {
    Appended entry =
        new Appended(new EntryHeader(session, ++sequence, leadership.term()), proposal);
    synchronized (appended) {
      appended.add(entry);
    }
    if (intake.append(entry.header, proposal.entry) != Intake.Appended.NOT_LEADING) {
      return true;
    }
    synchronized (appended) {
      // If the entry is no longer queued, its outcome was reported already.
      return !appended.removeLastOccurrence(entry);
    }
  }

  /**
   * Reports an entry that was applied. Called by the applier after each one.
   *
   * @param header null for Ratis' own entries
   */
  void applied(LogPosition position, @Nullable EntryHeader header) {
    Predicate<Appended> decided =
        first -> first.header.term() < position.term() || first.header.equals(header);
    for (Appended next = take(decided); next != null; next = take(decided)) {
      if (next.header.term() == position.term()) {
        next.proposal.outcome.complete(position);
      } else {
        next.proposal.outcome.completeExceptionally(
            new RaftException.NotProposed(
                "another leader was elected, and its log lacks the entry"));
      }
    }
  }

  private @Nullable Appended take(Predicate<Appended> due) {
    synchronized (appended) {
      Appended first = appended.peek();
      return first != null && due.test(first) ? appended.remove() : null;
    }
  }

  /**
   * Fails the open proposals as unknown, because the installed snapshot may contain any of them.
   */
  void installed() {
    failAsUnknown(any -> true);
  }

  /** Fails expired proposals, and appends those that wait. Never waits. */
  void check() {
    failAsUnknown(first -> first.proposal.late());
    failWaiting(proposal -> proposal.late() || !leadership.leads());
    if (!waiting.isEmpty()) {
      ratis.execute(this::appendWaiting);
    }
  }

  private void failAsUnknown(Predicate<Appended> due) {
    for (Appended next = take(due); next != null; next = take(due)) {
      next.proposal.outcome.completeExceptionally(
          new RaftException.UnknownOutcome("the outcome of the proposal isn't known"));
    }
  }

  private void failWaiting(Predicate<Proposal> due) {
    for (Proposal proposal : List.copyOf(waiting)) {
      if (due.test(proposal) && waiting.remove(proposal)) {
        proposal.outcome.completeExceptionally(notAppended());
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    failWaiting(any -> true);
    failAsUnknown(any -> true);
  }
}
