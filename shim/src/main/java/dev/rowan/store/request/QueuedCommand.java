package dev.rowan.store.request;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A command that waits for its place in the order, with the client that waits for its answer. */
public final class QueuedCommand<R> extends Queued {
  private static final Logger log = LoggerFactory.getLogger(QueuedCommand.class);

  private final Command<R> command;
  private final Caller caller;
  private final StreamObserver<R> reply;

  public QueuedCommand(
      Command<R> command,
      Caller caller,
      StreamObserver<R> reply,
      long deadlineNanos,
      CallTrace trace) {
    super(deadlineNanos, trace);
    this.command = command;
    this.caller = caller;
    this.reply = reply;
  }

  public Command<R> command() {
    return command;
  }

  public Caller caller() {
    return caller;
  }

  /** Whether nobody waits for the answer: it was given, or the client has cancelled the call. */
  @Override
  public boolean closed() {
    return claimed() || (reply instanceof ServerCallStreamObserver<R> call && call.isCancelled());
  }

  @Override
  public int sizeBytes() {
    return command.sizeBytes();
  }

  /** Gives the response, unless the command has timed out. */
  public void respond(R response) {
    if (claim()) {
      toClient(() -> Replies.answer(reply, response));
    }
  }

  private static void toClient(Runnable reply) {
    try {
      reply.run();
    } catch (RuntimeException e) {
      log.atDebug().setCause(e).log("a caller was gone before its answer");
    }
  }

  @Override
  protected void answerError(EtcdException error) {
    toClient(() -> reply.onError(error));
  }

  public static void failAll(Iterable<QueuedCommand<?>> commands, EtcdError error) {
    for (QueuedCommand<?> queued : commands) {
      queued.fail(error.exception());
    }
  }
}
