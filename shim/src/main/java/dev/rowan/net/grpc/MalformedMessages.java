package dev.rowan.net.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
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

  private static <Q, R> ServerCallHandler<Object, R> rejecting(ServerCallHandler<Q, R> handler) {
    return (call, headers) -> {
      Rejectable<Q, R> rejectable = new Rejectable<>(call);
      return new Rejecting<>(rejectable, handler.startCall(rejectable, headers));
    };
  }

  /**
   * Wraps a call so that the service sees it as cancelled after a malformed message was rejected.
   */
  private static final class Rejectable<Q, R>
      extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
    private volatile boolean rejected;

    /**
     * The cast is safe because only the request types differ, and a call never handles requests.
     */
    @SuppressWarnings("unchecked")
    Rejectable(ServerCall<Object, R> call) {
      super((ServerCall<Q, R>) (ServerCall<?, R>) call);
    }

    void reject(Status answer) {
      rejected = true;
      delegate().close(answer, new Metadata());
    }

    @Override
    public boolean isCancelled() {
      return rejected || super.isCancelled();
    }

    @Override
    public void sendHeaders(Metadata headers) {
      if (!rejected) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(R message) {
      if (!rejected) {
        super.sendMessage(message);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!rejected) {
        super.close(status, trailers);
      }
    }
  }

  private static final class Rejecting<Q> extends ServerCall.Listener<Object> {
    private final Rejectable<Q, ?> call;
    private final ServerCall.Listener<Q> listener;

    Rejecting(Rejectable<Q, ?> call, ServerCall.Listener<Q> listener) {
      this.call = call;
      this.listener = listener;
    }

    @Override
    @SuppressWarnings("unchecked")
    public void onMessage(Object message) {
      if (message instanceof Malformed malformed) {
        call.reject(malformed.answer());
        listener.onCancel();
      } else if (!call.rejected) {
        listener.onMessage((Q) message);
      }
    }

    @Override
    public void onHalfClose() {
      if (!call.rejected) {
        listener.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      if (!call.rejected) {
        listener.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (!call.rejected) {
        listener.onComplete();
      }
    }

    @Override
    public void onReady() {
      if (!call.rejected) {
        listener.onReady();
      }
    }
  }
}
