package dev.rowan.telemetry.tracing;

import io.grpc.Grpc;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The span of a call, with a child span for each stage. gRPC ends the span when the call completes.
 */
final class TracedCall extends ServerStreamTracer implements CallTrace {
  private static final AttributeKey<String> CODE =
      AttributeKey.stringKey("rpc.response.status_code");
  private static final AttributeKey<String> ADDRESS = AttributeKey.stringKey("server.address");
  private static final AttributeKey<Long> PORT = AttributeKey.longKey("server.port");

  private final Tracer tracer;
  private final Span call;
  private @Nullable Span stage;
  private boolean finished;

  TracedCall(Tracer tracer, Span call) {
    this.tracer = tracer;
    this.call = call;
  }

  @Override
  public io.grpc.Context filterContext(io.grpc.Context context) {
    return context.withValue(KEY, this);
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> info) {
    if (info.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR) instanceof InetSocketAddress at) {
      call.setAttribute(ADDRESS, at.getHostString());
      call.setAttribute(PORT, (long) at.getPort());
    }
  }

  @Override
  public synchronized void enter(Stage next) {
    leave();
    if (finished) {
      return;
    }
    stage = tracer.spanBuilder(next.spanName()).setParent(Context.root().with(call)).startSpan();
  }

  @Override
  public synchronized void leave() {
    if (stage != null) {
      stage.end();
      stage = null;
    }
  }

  @Override
  public void within(Runnable part) {
    io.grpc.Context.current().withValue(KEY, this).run(part);
  }

  /**
   * Ends the span. gRPC also invokes this method when the client cancels a call that is still
   * running or queued.
   */
  @Override
  public synchronized void streamClosed(Status status) {
    leave();
    finished = true;
    call.setAttribute(CODE, status.getCode().name());
    switch (status.getCode()) {
      case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS ->
          call.setStatus(StatusCode.ERROR, message(status));
      default -> {}
    }
    call.end();
  }

  private static String message(Status status) {
    return status.getDescription() == null ? "" : status.getDescription();
  }
}
