package dev.rowan.net.grpc;

import com.google.protobuf.MessageLite;
import dev.rowan.base.memory.Sized;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/**
 * Counts a large response towards its connection's memory usage as soon as a service returns it.
 * Drops the response if the connection is being closed for using too much memory.
 */
final class ResponseGuard implements ServerInterceptor {
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ConnectionMemory memory = call.getAttributes().get(ConnectionMemory.KEY);
    if (memory == null) {
      return next.startCall(call, headers);
    }
    if (memory.isCut()) {
      call.close(Status.RESOURCE_EXHAUSTED, new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return next.startCall(new Counting<>(call, memory), headers);
  }

  private static final class Counting<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final ConnectionMemory memory;
    private long unflushedBytes;

    Counting(ServerCall<Q, A> call, ConnectionMemory memory) {
      super(call);
      this.memory = memory;
    }

    @Override
    public void sendMessage(A message) {
      if (memory.isCut()) {
        return;
      }
      int bytes =
          switch (message) {
            case MessageLite known -> known.getSerializedSize();
            case Sized known -> known.size();
            default -> 0;
          };
      if (bytes >= ConnectionMemory.LARGE_BYTES) {
        memory.addPending(bytes);
        unflushedBytes += bytes;
      }
      // gRPC flushes the only response of a call when the call is closed.
      boolean awaitsClose = false;
      try {
        super.sendMessage(message);
        awaitsClose = getMethodDescriptor().getType().serverSendsOneMessage();
      } finally {
        if (!awaitsClose) {
          flushed();
        }
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      try {
        super.close(status, trailers);
      } finally {
        flushed();
      }
    }

    private void flushed() {
      if (unflushedBytes > 0) {
        memory.flushed(unflushedBytes);
        unflushedBytes = 0;
      }
    }
  }
}
