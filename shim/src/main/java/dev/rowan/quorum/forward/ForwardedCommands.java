package dev.rowan.quorum.forward;

import dev.rowan.proto.rowanpb.Reply;
import dev.rowan.store.request.QueuedCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The commands that a {@link CommandForwarder} has taken and not answered yet. Each is in one of
 * three states:
 *
 * <pre>
 *  add                send               arrived                 published
 * ─────► waiting ───────────► sent ────────────────► arrived ────────────────► answered
 *        │     ▲               │
 *        │     └─── putBack ───┤  it was not executed, or is safe to repeat
 *        │                     │
 *        ▼ takeOwn             ▼ lost
 *  this member's            answered: the outcome is unknown
 *  sequencer
 * </pre>
 *
 * <ul>
 *   <li>waiting: for a leader, or for room in a call
 *   <li>sent: in a call to the leader
 *   <li>arrived: the leader's reply is here, but this member has not applied the changes yet
 * </ul>
 *
 * <p>In any state a command may be answered because it timed out, because its client is gone or
 * because this member stops. Such commands are dropped at their next transition.
 *
 * <p>Any thread. Calls nothing that could wait.
 */
final class ForwardedCommands {
  /** Most calls in flight. While the leader answers one call, it can already work on the next. */
  static final int CALLS_MAX = 4;

  private final long memberId;
  private final WaitingCommands waiting;
  private final Set<SentCall> sent = new HashSet<>();
  private final Queue<ArrivedCall> arrived =
      new PriorityQueue<>(Comparator.comparingLong(call -> call.reply.getPosition()));
  private boolean closed;

  /** Replaced under the lock. */
  private volatile Leader leader = new Leader(0);

  /** The result of adding a command. */
  enum Added {
    WAITING,
    /** This member leads: its own sequencer executes the command. */
    LEADING,
    CLOSED
  }

  /** A leader; 0 while none is known. The mutable fields are guarded by the lock. */
  private static final class Leader {
    private final long id;
    private final long sinceNanos = System.nanoTime();
    private int calls;

    /** Whether a call to it failed. It gets no other until the next {@link #resume}. */
    private boolean paused;

    Leader(long id) {
      this.id = id;
    }
  }

  /** A call under way. */
  static final class SentCall {
    private final Leader to;
    private final List<QueuedCommand<?>> commands;

    private SentCall(Leader to, List<QueuedCommand<?>> commands) {
      this.to = to;
      this.commands = commands;
    }

    long leaderId() {
      return to.id;
    }

    List<QueuedCommand<?>> commands() {
      return commands;
    }
  }

  /** A call whose reply is here. */
  record ArrivedCall(List<QueuedCommand<?>> commands, Reply reply) {}

  /**
   * All commands at a moment.
   *
   * @param leaderId 0 while no leader is known
   * @param leaderSinceNanos when that became known, as {@link System#nanoTime}
   * @param sent arrived ones included
   */
  record Open(
      long leaderId,
      long leaderSinceNanos,
      List<QueuedCommand<?>> waiting,
      List<QueuedCommand<?>> sent) {}

  ForwardedCommands(long memberId, boolean fair) {
    this.memberId = memberId;
    waiting = new WaitingCommands(fair);
  }

  /** Sets the leader; 0 while none is known. */
  synchronized void leader(long id) {
    leader = new Leader(id);
  }

  /** Whether this member leads. */
  boolean leads() {
    return leader.id == memberId;
  }

  /**
   * @param rejected receives the commands for which there is no room
   */
  synchronized Added add(QueuedCommand<?> queued, List<QueuedCommand<?>> rejected) {
    if (leads()) {
      return Added.LEADING;
    }
    if (closed) {
      return Added.CLOSED;
    }
    rejected.addAll(waiting.add(queued));
    return Added.WAITING;
  }

  /**
   * Adds commands that this member's sequencer could not append, in front of all others.
   *
   * @return false if this member leads or stops: then they stay with the sequencer
   */
  synchronized boolean addBack(List<QueuedCommand<?>> commands) {
    if (leads() || closed) {
      return false;
    }
    waiting.putBack(commands);
    return true;
  }

  /** Takes the waiting commands if this member leads by now. */
  synchronized List<QueuedCommand<?>> takeOwn() {
    return leads() ? waiting.takeAll() : List.of();
  }

  /** The next call to send; null if nothing waits, or nothing can be sent now. */
  synchronized @Nullable SentCall send() {
    Leader to = leader;
    if (to.id == 0 || leads() || to.paused || to.calls >= CALLS_MAX) {
      return null;
    }
    List<QueuedCommand<?>> commands = waiting.takeForCall();
    if (commands.isEmpty()) {
      return null;
    }
    SentCall call = new SentCall(to, commands);
    sent.add(call);
    to.calls++;
    return call;
  }

  /** Returns false if this member stops: the commands are answered already. */
  synchronized boolean arrived(SentCall call, Reply reply) {
    end(call);
    return !closed && arrived.add(new ArrivedCall(call.commands, reply));
  }

  /**
   * Ends a call that failed, and pauses calls to its leader.
   *
   * @param again the commands that wait again, in front of all others
   */
  synchronized void putBack(SentCall call, List<QueuedCommand<?>> again) {
    end(call);
    call.to.paused = true;
    waiting.putBack(again);
  }

  private void end(SentCall call) {
    if (sent.remove(call)) {
      call.to.calls--;
    }
  }

  /** Allows calls to a paused leader again. */
  synchronized void resume() {
    leader.paused = false;
  }

  /** Takes the calls that can be answered once this member's index is at a position of the log. */
  synchronized List<ArrivedCall> published(long position) {
    List<ArrivedCall> ready = List.of();
    for (ArrivedCall next = arrived.peek();
        next != null && next.reply.getPosition() <= position;
        next = arrived.peek()) {
      ready = ready.isEmpty() ? new ArrayList<>() : ready;
      ready.add(next);
      arrived.remove();
    }
    return ready;
  }

  synchronized Open open() {
    List<QueuedCommand<?>> there = new ArrayList<>();
    sent.forEach(call -> there.addAll(call.commands));
    arrived.forEach(call -> there.addAll(call.commands));
    return new Open(leader.id, leader.sinceNanos, waiting.open(), there);
  }

  synchronized int size() {
    return waiting.size()
        + sent.stream().mapToInt(call -> call.commands.size()).sum()
        + arrived.stream().mapToInt(call -> call.commands.size()).sum();
  }

  /** Accepts no more commands. Returns those that the caller must answer. */
  synchronized Open close() {
    closed = true;
    return open();
  }
}
