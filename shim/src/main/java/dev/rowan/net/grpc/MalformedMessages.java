package dev.rowan.net.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.InputStream;

/**
 * Rejects invalid Protobuf messages in the same way as etcd. By default, gRPC for Java would return
 * UNKNOWN and log a stack trace for each such message.
 */
final class MalformedMessages {
  private static final String TEXT = "grpc: error unmarshalling request: ";

  private MalformedMessages() {}

  /** A placeholder for a message that can't be parsed. */
  private record Malformed(Status answer) {
    static Malformed of(Throwable e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      boolean text = String.valueOf(cause.getMessage()).contains("UTF-8");
      return new Malformed(
          Status.INTERNAL.withDescription(
              TEXT
                  + (text
                      ? "string field contains invalid UTF-8"
                      : "proto: cannot parse invalid wire-format data")));
    }
  }

  private record Lenient<Q>(Marshaller<Q> strict) implements Marshaller<Object> {
    @Override
    @SuppressWarnings("unchecked")
    public InputStream stream(Object message) {
      return strict.stream((Q) message);
    }

    @Override
    public Object parse(InputStream stream) {
      try {
        return strict.parse(stream);
      } catch (RuntimeException e) {
        if (e.getCause() instanceof InvalidProtocolBufferException) {
          return Malformed.of(e);
        }
        throw e;
      }
    }
  }

  /** Wraps a method so that it rejects malformed messages. */
  static <Q, R> ServerMethodDefinition<Object, R> rejecting(ServerMethodDefinition<Q, R> method) {
    MethodDescriptor<Q, R> descriptor = method.getMethodDescriptor();
    Marshaller<Object> lenient = new Lenient<>(descriptor.getRequestMarshaller());
    return ServerMethodDefinition.create(
        descriptor.toBuilder(lenient, descriptor.getResponseMarshaller()).build(),
        rejecting(method.getServerCallHandler()));
  }

  /** The cast is safe because only the request types differ, and a call never handles requests. */
  @SuppressWarnings("unchecked")
  private static <Q, R> ServerCallHandler<Object, R> rejecting(ServerCallHandler<Q, R> handler) {
    return (call, headers) -> {
      var abortable = new AbortableCall<>((ServerCall<Q, R>) (ServerCall<?, R>) call);
      return new Rejecting<>(abortable, handler.startCall(abortable, headers));
    };
  }

  private static final class Rejecting<Q> extends ServerCall.Listener<Object> {
    private final AbortableCall<Q, ?> call;
    private final ServerCall.Listener<Q> listener;
    private boolean cancelled;

    Rejecting(AbortableCall<Q, ?> call, ServerCall.Listener<Q> listener) {
      this.call = call;
      this.listener = listener;
    }

    @Override
    @SuppressWarnings("unchecked")
    public void onMessage(Object message) {
      if (message instanceof Malformed malformed) {
        call.abort(malformed.answer());
        onCancel();
      } else if (!call.isAborted()) {
        listener.onMessage((Q) message);
      }
    }

    @Override
    public void onHalfClose() {
      if (!call.isAborted()) {
        listener.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      if (!cancelled) {
        cancelled = true;
        listener.onCancel();
      }
    }

    /** gRPC also reports an aborted call as complete, but its service must clean up. */
    @Override
    public void onComplete() {
      if (call.isClosedByService() && !cancelled) {
        listener.onComplete();
      } else {
        onCancel();
      }
    }

    @Override
    public void onReady() {
      if (!call.isAborted()) {
        listener.onReady();
      }
    }
  }
}
