package dev.rowan.store.request;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A command that is queued for the sequencer, together with the client call that is waiting for its
 * response.
 */
public final class QueuedCommand<R> extends QueuedWork {
  private static final Logger log = LoggerFactory.getLogger(QueuedCommand.class);

  private final Command<R> command;
  private final Caller caller;
  private final StreamObserver<R> reply;
  private final Sender sender;
  private final int sizeBytes;

  /**
   * When the command was first postponed, or null if it never was. Accessed only by the
   * synchronized methods of {@link PostponedCommands}.
   */
  private @Nullable Long postponedNanos;

  /** The origin of a command. */
  public sealed interface Sender {
    /** The command was forwarded by a follower, which retries it after a temporary rejection. */
    record Follower() implements Sender {}

    /**
     * The command came from a client of this instance, or from the instance itself.
     *
     * @param refused called when the fair quota policy refuses the command and it won't be retried
     */
    record Local(PostponedCommands postponed, Consumer<EtcdException> refused) implements Sender {}
  }

  public QueuedCommand(
      Command<R> command,
      Caller caller,
      StreamObserver<R> reply,
      long deadlineNanos,
      CallTrace trace,
      Sender sender) {
    super(deadlineNanos, trace);
    this.command = command;
    this.caller = caller;
    this.reply = reply;
    this.sender = sender;
    this.sizeBytes = command.sizeBytes();
  }

  public Command<R> command() {
    return command;
  }

  public Caller caller() {
    return caller;
  }

  /**
   * Returns true if the response has already been sent, or if the client has cancelled the call.
   */
  @Override
  public boolean closed() {
    return claimed() || (reply instanceof ServerCallStreamObserver<R> call && call.isCancelled());
  }

  @Override
  public int sizeBytes() {
    return sizeBytes;
  }

  @Override
  @Nullable ByteString key() {
    if (command instanceof Command.Put(var put)) {
      return put.getKey();
    }
    if (command instanceof Command.DeleteRange(var deletion)) {
      return deletion.getKey();
    }
    return command instanceof Command.Txn(var txn) ? firstKey(txn) : null;
  }

  private static @Nullable ByteString firstKey(TxnRequest txn) {
    ByteString key = firstKey(txn.getSuccessList());
    return key == null ? firstKey(txn.getFailureList()) : key;
  }

  private static @Nullable ByteString firstKey(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      ByteString key =
          switch (op.getRequestCase()) {
            case REQUEST_PUT -> op.getRequestPut().getKey();
            case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange().getKey();
            case REQUEST_TXN -> firstKey(op.getRequestTxn());
            case REQUEST_RANGE, REQUEST_NOT_SET -> null;
          };
      if (key != null) {
        return key;
      }
    }
    return null;
  }

  @Override
  boolean isForwarded() {
    return sender instanceof Sender.Follower;
  }

  /**
   * Fails the command with a rejection from the applier, or postpones the command if the rejection
   * is temporary.
   */
  public void reject(EtcdException rejection) {
    if (!rejection.detail().isEmpty()
        && sender instanceof Sender.Local(var postponed, var refused)) {
      if (rejection.isTemporary() && postponed.add(this)) {
        return;
      }
      refused.accept(rejection);
    }
    fail(rejection);
  }

  /**
   * Returns how long the command has been postponed, measured from the first call to this method.
   */
  Duration postponedFor(long nowNanos) {
    if (postponedNanos == null) {
      postponedNanos = nowNanos;
    }
    return Duration.ofNanos(nowNanos - postponedNanos);
  }

  void restart(long deadlineNanos) {
    extend(deadlineNanos);
  }

  /** Sends the response, unless the command has timed out. */
  public void respond(R response) {
    if (claim()) {
      toClient(() -> Replies.respond(reply, response));
    }
  }

  private static void toClient(Runnable reply) {
    try {
      reply.run();
    } catch (RuntimeException e) {
      log.atDebug().setCause(e).log("the client disconnected before the response was sent");
    }
  }

  @Override
  protected void respondWithError(EtcdException error) {
    toClient(() -> reply.onError(error));
  }

  public static void failAll(Iterable<QueuedCommand<?>> commands, EtcdError error) {
    for (QueuedCommand<?> queued : commands) {
      queued.fail(error.exception());
    }
  }
}
