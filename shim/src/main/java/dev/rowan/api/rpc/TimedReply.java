package dev.rowan.api.rpc;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.store.commit.TimedCall;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.stub.StreamObserver;
import java.util.Set;

/** The reply to a unary call whose response a reader's thread makes. Ends the call by itself. */
final class TimedReply<R> extends TimedCall implements Readers.Reply<R> {
  private final StreamObserver<R> reply;
  private final long timeoutNanos;
  private final Set<TimedReply<?>> waiting;

  /** Makes a reply that is in {@code waiting} until it is given. */
  TimedReply(
      StreamObserver<R> reply, long timeoutNanos, CallTrace trace, Set<TimedReply<?>> waiting) {
    super(System.nanoTime() + timeoutNanos, trace);
    this.reply = reply;
    this.timeoutNanos = timeoutNanos;
    this.waiting = waiting;
    waiting.add(this);
  }

  @Override
  public void progress() {
    extend(System.nanoTime() + timeoutNanos);
  }

  /** Gives the call back to its caller, who answers it. Returns false if it is answered already. */
  boolean withdraw() {
    waiting.remove(this);
    return claim();
  }

  @Override
  public void onNext(R response) {
    if (withdraw()) {
      reply.onNext(response);
      reply.onCompleted();
    }
  }

  @Override
  public void onError(Throwable error) {
    if (withdraw()) {
      reply.onError(error);
    }
  }

  @Override
  protected void answerError(EtcdException error) {
    waiting.remove(this);
    reply.onError(error);
  }

  /** Does nothing: the response has ended the call. */
  @Override
  public void onCompleted() {}
}
