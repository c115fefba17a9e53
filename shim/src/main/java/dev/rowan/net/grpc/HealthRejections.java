package dev.rowan.net.grpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/** Answers health checks of unknown services with the error text of Go's library. */
final class HealthRejections implements ServerInterceptor {
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            boolean unknown = status.getCode() == Status.Code.NOT_FOUND;
            super.close(unknown ? status.withDescription("unknown service") : status, trailers);
          }
        },
        headers);
  }
}
