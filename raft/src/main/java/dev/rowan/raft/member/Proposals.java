package dev.rowan.raft.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.ratis.ProposalAppender;
import dev.rowan.raft.ratis.RatisState;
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
 * Tracks the proposals that this member makes as the leader. Each proposal is appended to the log
 * at most once, and is tracked until its outcome is known.
 *
 * <p>Terms never decrease along the log, and a proposal takes effect only in its own term ({@link
 * EntryHeader}). The first applied entry of a later term therefore decides the outcome of all
 * proposals from earlier terms:
 *
 * <pre>
 * term 4   this member appends 1, 2 and 3, and is then partitioned. 1 is applied here
 * term 5   the new leader's log contains 2, which is applied here, followed by that leader's
 *          first entry. So 3 is lost, and may be proposed again
 * </pre>
 *
 * <p>Any thread may propose and append. The applier and the Raft thread report the outcomes.
 */
final class Proposals implements AutoCloseable {
  private final RaftConfig.Limits limits;
  private final long timeoutNanos;
  private final RatisState leadership;
  private final ProposalAppender intake;
  private final Executor ratis;
  private final long session = ThreadLocalRandom.current().nextLong();
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicLong openBytes = new AtomicLong();

  /**
   * Proposals that can't be appended yet, either just after an election or during a leadership
   * transfer.
   */
  private final Deque<Proposal> waiting = new ConcurrentLinkedDeque<>();

  /** Appended proposals whose outcome isn't known yet, in log order. */
  @GuardedBy("itself")
  private final Deque<Appended> appended = new ArrayDeque<>();

  @GuardedBy("this")
  private long sequence;

  private volatile boolean closed;

  private record Proposal(
      CompletableFuture<LogPosition> outcome, long deadlineNanos, ByteString entry) {
    boolean isExpired() {
      return deadlineNanos - System.nanoTime() <= 0;
    }
  }

  private record Appended(EntryHeader header, Proposal proposal) {}

  /**
   * @param ratis an executor that may block on Ratis' lock
   */
  Proposals(RaftConfig config, RatisState leadership, ProposalAppender intake, Executor ratis) {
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
          "a proposal of %s bytes exceeds the limit of %s"
              .formatted(entry.size(), limits.entryBytesMax()));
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
    if (proposals > limits.pendingMax() || (proposals > 1 && bytes > limits.pendingBytesMax())) {
      outcome.completeExceptionally(new RaftException.Busy("too many proposals are pending"));
    } else {
      waiting.add(new Proposal(outcome, System.nanoTime() + timeoutNanos, entry));
      appendWaiting();
    }
    return outcome;
  }

  private RaftException notAppended() {
    return closed
        ? new RaftException.Stopped()
        : new RaftException.NotProposed("this member is not the leader");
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

  /**
   * Appends a proposal, and returns false if it wasn't added to the log. The applier may report the
   * outcome before this method returns.
   */
  @GuardedBy("this")
  private boolean append(Proposal proposal) {
    Appended entry =
        new Appended(new EntryHeader(session, ++sequence, leadership.term()), proposal);
    synchronized (appended) {
      appended.add(entry);
    }
    if (intake.append(entry.header, proposal.entry) != ProposalAppender.Appended.NOT_LEADING) {
      return true;
    }
    synchronized (appended) {
      // If the entry is no longer queued, its outcome has already been reported.
      return !appended.removeLastOccurrence(entry);
    }
  }

  /**
   * Resolves the proposals whose outcome is decided by an applied entry. Called by the applier
   * after each entry.
   *
   * @param header the entry's header, or null for Ratis' internal entries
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
                "another leader was elected, and its log doesn't contain the entry"));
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
   * Reports an unknown outcome for every appended proposal, because the installed snapshot may
   * contain any of them.
   */
  void installed() {
    failAsUnknown(any -> true);
  }

  /** Fails expired proposals, and schedules the queued ones to be appended. Never blocks. */
  void check() {
    failAsUnknown(first -> first.proposal.isExpired());
    failWaiting(proposal -> proposal.isExpired() || !leadership.leads());
    if (!waiting.isEmpty()) {
      ratis.execute(this::appendWaiting);
    }
  }

  private void failAsUnknown(Predicate<Appended> due) {
    for (Appended next = take(due); next != null; next = take(due)) {
      next.proposal.outcome.completeExceptionally(
          new RaftException.UnknownOutcome("the outcome of the proposal is unknown"));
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
