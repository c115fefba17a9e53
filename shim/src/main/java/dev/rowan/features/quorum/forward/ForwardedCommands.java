package dev.rowan.features.quorum.forward;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.proto.rowanpb.Reply;
import dev.rowan.store.host.Clock;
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
 * The commands that a {@link CommandForwarder} has accepted but not yet responded to. Each command
 * is in one of three states:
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
 *   <li>waiting: queued until there is a leader and room in a call
 *   <li>sent: part of a call to the leader that is in flight
 *   <li>arrived: the leader's reply has arrived, but this member hasn't applied the changes yet
 * </ul>
 *
 * <p>In any state, a command may be completed early because it timed out, its client disconnected,
 * or this member is stopping. Such commands are dropped at their next transition.
 *
 * <p>Thread-safe. Never calls anything that could block.
 */
final class ForwardedCommands {
  /**
   * The maximum number of calls in flight. With several calls, the leader can work on the next one
   * while it replies to the previous one.
   */
  static final int CALLS_MAX = 4;

  private final long memberId;
  private final Clock clock;

  @GuardedBy("this")
  private final WaitingCommands waiting;

  @GuardedBy("this")
  private final Set<SentCall> sent = new HashSet<>();

  @GuardedBy("this")
  private final Queue<ArrivedCall> arrived =
      new PriorityQueue<>(Comparator.comparingLong(call -> call.reply.getPosition()));

  @GuardedBy("this")
  private boolean closed;

  /** The current leader. Written only while holding the lock. */
  private volatile Leader leader;

  /** The result of adding a command. */
  enum Added {
    WAITING,
    /** This member is the leader, so its own sequencer executes the command. */
    LEADING,
    CLOSED
  }

  /**
   * Counts the calls in flight to one leader, and records whether further calls are paused. The id
   * is 0 while no leader is known. Only the synchronized methods of the enclosing class use its
   * mutable fields.
   */
  private static final class Leader {
    private final long id;
    private final long sinceNanos;
    private int calls;

    /**
     * Whether a call to this leader has failed. If so, no further calls are sent until the next
     * {@link #resume}.
     */
    private boolean paused;

    Leader(long id, long sinceNanos) {
      this.sinceNanos = sinceNanos;
      this.id = id;
    }
  }

  /** A call that is in flight. */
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

  /** A call whose reply has arrived. */
  record ArrivedCall(List<QueuedCommand<?>> commands, Reply reply) {}

  /**
   * A snapshot of all pending commands.
   *
   * @param leaderId the leader's id, or 0 if no leader is known
   * @param leaderSinceNanos the {@link Clock#nanoTime} at which {@code leaderId} was set
   * @param sent the commands that were sent, including those whose reply has arrived
   */
  record Outstanding(
      long leaderId,
      long leaderSinceNanos,
      List<QueuedCommand<?>> waiting,
      List<QueuedCommand<?>> sent) {}

  ForwardedCommands(long memberId, boolean fair, MemoryPool memory, Clock clock) {
    this.clock = clock;
    leader = new Leader(0, clock.nanoTime());
    this.memberId = memberId;
    waiting = new WaitingCommands(fair, memory);
  }

  /** Sets the leader's id, or 0 if no leader is known. */
  synchronized void leader(long id) {
    leader = new Leader(id, clock.nanoTime());
  }

  /** Returns whether this member is the leader. */
  boolean leads() {
    return leader.id == memberId;
  }

  /**
   * Queues a command, unless this member is the leader or is stopping.
   *
   * @param rejected receives the commands that don't fit in the queue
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
   * Requeues commands that this member's sequencer couldn't append. They go to the front of the
   * queue.
   *
   * @return false if this member is the leader or is stopping, in which case the sequencer keeps
   *     the commands
   */
  synchronized boolean addBack(List<QueuedCommand<?>> commands) {
    if (leads() || closed) {
      return false;
    }
    waiting.putBack(commands);
    return true;
  }

  /** Removes and returns the queued commands if this member has become the leader. */
  synchronized List<QueuedCommand<?>> takeOwn() {
    return leads() ? waiting.takeAll() : List.of();
  }

  /**
   * Returns the next call to send, or null if no commands are queued or no call can be sent right
   * now.
   */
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

  /**
   * Records the reply to a call. Returns false if this member is stopping, in which case the
   * commands have already failed.
   */
  synchronized boolean arrived(SentCall call, Reply reply) {
    removeSent(call);
    return !closed && arrived.add(new ArrivedCall(call.commands, reply));
  }

  /**
   * Records that a call failed, and pauses further calls to its leader.
   *
   * @param toRetry the commands to retry, which go to the front of the queue
   */
  synchronized void putBack(SentCall call, List<QueuedCommand<?>> toRetry) {
    removeSent(call);
    call.to.paused = true;
    waiting.putBack(toRetry);
  }

  @GuardedBy("this")
  private void removeSent(SentCall call) {
    if (sent.remove(call)) {
      call.to.calls--;
    }
  }

  /** Resumes calls to the leader if they were paused. */
  synchronized void resume() {
    leader.paused = false;
  }

  /**
   * Removes and returns the calls whose changes are now visible, because this member's index has
   * reached the given log position.
   */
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

  synchronized Outstanding pending() {
    List<QueuedCommand<?>> inFlight = new ArrayList<>();
    sent.forEach(call -> inFlight.addAll(call.commands));
    arrived.forEach(call -> inFlight.addAll(call.commands));
    return new Outstanding(leader.id, leader.sinceNanos, waiting.pending(), inFlight);
  }

  synchronized int size() {
    return waiting.size()
        + sent.stream().mapToInt(call -> call.commands.size()).sum()
        + arrived.stream().mapToInt(call -> call.commands.size()).sum();
  }

  /**
   * Stops accepting commands, and returns the pending commands, which the caller must respond to.
   */
  synchronized Outstanding close() {
    closed = true;
    return pending();
  }
}
