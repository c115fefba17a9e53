package dev.rowan.features.quorum.forward;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.features.quorum.forward.ForwardedCommands.ArrivedCall;
import dev.rowan.features.quorum.forward.ForwardedCommands.SentCall;
import dev.rowan.proto.rowanpb.Answer;
import dev.rowan.proto.rowanpb.Call;
import dev.rowan.proto.rowanpb.Reply;
import dev.rowan.raft.RaftException;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.CommandQueue;
import dev.rowan.store.request.Forwarding;
import dev.rowan.store.request.QueuedCommand;
import dev.rowan.telemetry.tracing.CallTrace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the commands of this member's clients to the leader. Responds to each command only after
 * this member has applied its changes, so that a client can read its own writes from this member.
 * The exception is lease renewals, which get their response immediately. {@link ForwardedCommands}
 * tracks the state of each command, as in this example:
 *
 * <pre>
 * waiting    put a, put b, grant c      all three go into one call
 * sent       at the leader: one batch, at log position 8
 * arrived    reply: a at revision 12, b at 13, c rejected; position 8. This member's index is at 7
 * answered   the index is published at 8
 * </pre>
 *
 * <p>A command is executed at most once. It is resent to the next leader, until it times out, in
 * three cases:
 *
 * <ul>
 *   <li>It never reached the leader.
 *   <li>It reached a member that isn't the leader.
 *   <li>This member accepted it while leading, but lost leadership before the append.
 * </ul>
 *
 * <p>If a command's outcome is unknown, it is resent only if it is safe to repeat. Otherwise the
 * client gets an error that reports the unknown outcome.
 *
 * <p>Only a few calls are in flight at a time, and further commands are queued behind them. As a
 * result, the leader's batches are large under load, while a lone command is sent immediately.
 *
 * <p>Thread-safe and non-blocking. Responses are sent to clients without holding a lock.
 */
final class CommandForwarder implements Forwarding {
  private static final Logger log = LoggerFactory.getLogger(CommandForwarder.class);

  /** The extra time added to a call's timeout, so that its commands expire before the call does. */
  private static final Duration CALL_TIMEOUT_MARGIN = Duration.ofSeconds(1);

  private final CommandQueue sequencer;
  private final Identity identity;
  private final PeerClient carrier;
  private final long requestTimeoutNanos;
  private final ForwardedCommands commands;

  CommandForwarder(
      long memberId,
      CommandQueue sequencer,
      Identity identity,
      PeerClient carrier,
      Duration requestTimeout) {
    this.sequencer = sequencer;
    this.identity = identity;
    this.carrier = carrier;
    this.requestTimeoutNanos = requestTimeout.toNanos();
    commands =
        new ForwardedCommands(memberId, sequencer.isFair(), sequencer.memory(), sequencer.clock());
  }

  /** Sets the leader's id, or 0 if no leader is known. */
  void leader(long id) {
    commands.leader(id);
    dispatchWaiting();
  }

  @Override
  public boolean appendsLocally() {
    return commands.leads();
  }

  @Override
  public boolean tryForward(QueuedCommand<?> queued) {
    if (commands.leads() || !CommandCodec.runsOnLeader(queued.command())) {
      return false;
    }
    queued.trace().enter(CallTrace.Stage.ASK_LEADER);
    List<QueuedCommand<?>> rejected = new ArrayList<>();
    return switch (commands.add(queued, rejected)) {
      case LEADING -> false;
      case WAITING -> {
        QueuedCommand.failAll(rejected, EtcdError.TOO_MANY_REQUESTS);
        send();
        yield true;
      }
      case CLOSED -> {
        queued.fail(EtcdError.STOPPED.exception());
        yield true;
      }
    };
  }

  /**
   * Forwards a batch's commands to the new leader after this member failed to append the batch. The
   * exception is lease and token revocations that this member initiated. They fail, because the new
   * leader issues its own.
   */
  @Override
  public void forwardUnappended(List<QueuedCommand<?>> batch) {
    if (commands.leads()) {
      return;
    }
    List<QueuedCommand<?>> forwarded = new ArrayList<>();
    List<QueuedCommand<?>> own = new ArrayList<>();
    for (QueuedCommand<?> queued : batch) {
      (CommandCodec.runsOnLeader(queued.command()) ? forwarded : own).add(queued);
    }
    forwarded.forEach(queued -> queued.trace().enter(CallTrace.Stage.ASK_LEADER));
    if (commands.addBack(forwarded)) {
      batch.clear();
      QueuedCommand.failAll(own, EtcdError.NOT_LEADER);
      send();
    }
  }

  /**
   * Forwards the queued commands, or passes them to the local sequencer if this member has become
   * the leader.
   */
  private void dispatchWaiting() {
    commands.takeOwn().forEach(sequencer::queue);
    send();
  }

  private void send() {
    for (SentCall next = commands.send(); next != null; next = commands.send()) {
      send(next);
    }
  }

  private void send(SentCall call) {
    CompletableFuture<ByteString> reply;
    try {
      reply = carry(call);
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("requests could not be forwarded to the leader");
      commands.putBack(call, List.of());
      QueuedCommand.failAll(call.commands(), EtcdError.INTERNAL);
      return;
    }
    var _ =
        reply.whenComplete((bytes, thrown) -> {
          if (thrown == null) {
            handleReply(call, bytes);
          } else if (RaftException.NotDone.isCauseOf(thrown)) {
            requeue(call);
          } else {
            handleUnknownOutcome(call, thrown);
          }
        });
  }

  private CompletableFuture<ByteString> carry(SentCall call) {
    long now = sequencer.clock().nanoTime();
    long longest = 0;
    Call.Builder message = Call.newBuilder();
    for (QueuedCommand<?> queued : call.commands()) {
      long left = Math.max(0, Duration.ofNanos(queued.deadlineNanos() - now).toMillis());
      longest = Math.max(longest, left);
      message.addCommands(
          CommandCodec.encode(queued.command(), queued.caller()).toBuilder().setMillisLeft(left));
    }
    return carrier.carry(
        call.leaderId(),
        message.build().toByteString(),
        Duration.ofMillis(longest).plus(CALL_TIMEOUT_MARGIN));
  }

  private void handleReply(SentCall call, ByteString bytes) {
    Reply reply;
    try {
      reply = Reply.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      handleUnknownOutcome(call, e);
      return;
    }
    if (reply.getNotLeading()) {
      requeue(call);
    } else if (reply.getAnswersCount() != call.commands().size()) {
      handleUnknownOutcome(
          call,
          new InvalidProtocolBufferException(
              "the number of responses differs from the number of commands"));
    } else if (commands.arrived(call, reply)) {
      answerRenewals(call.commands(), reply);
      catchUpTo(reply.getPosition());
    }
  }

  /**
   * Responds to lease renewals without waiting for this member to catch up with the leader. Waiting
   * is unnecessary because a renewal changes no key, and a long wait could make the client give up
   * its lease.
   */
  private void answerRenewals(List<QueuedCommand<?>> sent, Reply reply) {
    for (int i = 0; i < sent.size(); i++) {
      if (sent.get(i).command() instanceof Command.LeaseKeepAlive) {
        answer(sent.get(i), reply.getAnswers(i), ResponseCodec.ownHeader(identity));
      }
    }
  }

  /**
   * Asks the sequencer to read the leader's new batches. The sequencer's thread then responds to
   * the clients.
   */
  private void catchUpTo(long position) {
    var _ =
        sequencer
            .sync(position, false)
            .whenComplete((reached, rejection) -> {
              if (rejection == null) {
                published(reached);
              }
              send();
            });
  }

  @Override
  public void published(long position) {
    commands.published(position).forEach(this::answer);
  }

  private void answer(ArrivedCall call) {
    ByteString ownHeader = ResponseCodec.ownHeader(identity);
    for (int i = 0; i < call.commands().size(); i++) {
      answer(call.commands().get(i), call.reply().getAnswers(i), ownHeader);
    }
  }

  @SuppressWarnings("unchecked") // The codec parses the response type that matches the command.
  private <R> void answer(QueuedCommand<R> queued, Answer answer, ByteString ownHeader) {
    try {
      Object outcome = ResponseCodec.decode(answer, queued.command(), identity, ownHeader);
      if (outcome instanceof EtcdException rejection) {
        queued.reject(rejection);
      } else {
        queued.respond((R) outcome);
      }
    } catch (InvalidProtocolBufferException e) {
      log.atError().setCause(e).log("cannot decode a response from the leader");
      queued.fail(EtcdError.INTERNAL.exception());
    }
  }

  private void requeue(SentCall call) {
    commands.putBack(call, call.commands());
    dispatchWaiting();
  }

  private void handleUnknownOutcome(SentCall call, Throwable thrown) {
    List<QueuedCommand<?>> again = new ArrayList<>();
    List<QueuedCommand<?>> lost = new ArrayList<>();
    for (QueuedCommand<?> queued : call.commands()) {
      (Command.isIdempotent(queued.command()) ? again : lost).add(queued);
    }
    commands.putBack(call, again);
    lost.removeIf(QueuedCommand::closed);
    if (!lost.isEmpty()) {
      log.atWarn()
          .addKeyValue("requests", lost.size())
          .addKeyValue("leader", Long.toHexString(call.leaderId()))
          .addKeyValue("error", thrown.getMessage())
          .log("lost contact with the leader; it is unknown whether it executed these requests");
      QueuedCommand.failAll(lost, EtcdError.TIMED_OUT_LEADER_FAILED);
    }
    dispatchWaiting();
  }

  @Override
  public long rejectLate(long nowNanos) {
    commands.resume();
    ForwardedCommands.Outstanding open = commands.pending();
    for (QueuedCommand<?> queued : open.waiting()) {
      rejectLate(queued, nowNanos, open, EtcdError.NO_LEADER_IN_TIME);
    }
    for (QueuedCommand<?> queued : open.sent()) {
      rejectLate(queued, nowNanos, open, EtcdError.TIMED_OUT_CONNECTION_LOST);
    }
    dispatchWaiting();
    // Schedule the next deadline check soon, because sending is paused after a failed call and only
    // that check resumes it.
    return Deadlines.PRECISION.toNanos();
  }

  /**
   * Rejects a request whose deadline has passed, with the error that etcd returns for the same
   * cause (C-10).
   *
   * @param leaderless the error to return if no leader is known
   */
  private void rejectLate(
      QueuedCommand<?> queued,
      long nowNanos,
      ForwardedCommands.Outstanding open,
      EtcdError leaderless) {
    if (queued.deadlineNanos() - nowNanos > 0) {
      return;
    }
    long takenNanos = queued.deadlineNanos() - requestTimeoutNanos;
    boolean ledThroughout = open.leaderSinceNanos() - takenNanos <= 0;
    EtcdError errorWithLeader =
        ledThroughout ? EtcdError.TIMED_OUT : EtcdError.TIMED_OUT_LEADER_FAILED;
    queued.fail((open.leaderId() == 0 ? leaderless : errorWithLeader).exception());
  }

  @Override
  public int pendingCount() {
    return commands.size();
  }

  @Override
  public void close() {
    ForwardedCommands.Outstanding open = commands.close();
    QueuedCommand.failAll(open.waiting(), EtcdError.STOPPED);
    QueuedCommand.failAll(open.sent(), EtcdError.STOPPED);
  }
}
