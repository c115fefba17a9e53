package dev.rowan.net.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Rejects oversized requests on a {@link LocalChannel} (C-9). {@link MessageSizeGuard} can't check
 * them, because that channel passes messages as objects rather than bytes.
 */
final class MessageSizeLimit implements ServerInterceptor {
  private final int messageBytesMax;

  MessageSizeLimit(int messageBytesMax) {
    this.messageBytesMax = messageBytesMax;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new Limited<>(call, next.startCall(call, headers));
  }

  /**
   * A listener that cancels the service's call when a message is rejected, and ignores all later
   * events.
   */
  private final class Limited<Q, R>
      extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, R> call;
    private boolean rejected;

    Limited(ServerCall<Q, R> call, ServerCall.Listener<Q> service) {
      super(service);
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      int bytes = message instanceof MessageLite lite ? lite.getSerializedSize() : 0;
      if (rejected) {
        return;
      }
      if (bytes <= messageBytesMax) {
        super.onMessage(message);
        return;
      }
      rejected = true;
      super.onCancel();
      call.close(Limits.tooLarge(bytes, messageBytesMax), new Metadata());
    }

    @Override
    public void onHalfClose() {
      if (!rejected) {
        super.onHalfClose();
      }
    }

    @Override
    public void onReady() {
      if (!rejected) {
        super.onReady();
      }
    }

    @Override
    public void onCancel() {
      if (!rejected) {
        super.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (!rejected) {
        super.onComplete();
      }
    }
  }
}
