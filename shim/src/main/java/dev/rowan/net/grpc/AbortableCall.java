package dev.rowan.net.grpc;

import dev.rowan.support.Throttle;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A call that may be closed without its service's involvement, after which the service sees it as
 * cancelled. That happens if a request is rejected, or if there is no memory to encode a response.
 * The latter must not throw, because responses are sent by threads that all clients depend on.
 *
 * <p>As with any call, the service must not send from two threads at once.
 */
final class AbortableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private static final Logger LOG = LoggerFactory.getLogger(AbortableCall.class);
  private static final Throttle WARNINGS = new Throttle(Duration.ofSeconds(10));

  private volatile boolean aborted;
  private volatile boolean closedByService;

  AbortableCall(ServerCall<Q, R> call) {
    super(call);
  }

  void abort(Status status) {
    if (!aborted) {
      aborted = true;
      delegate().close(status, new Metadata());
    }
  }

  boolean isAborted() {
    return aborted;
  }

  boolean isClosedByService() {
    return closedByService;
  }

  @Override
  public boolean isCancelled() {
    return aborted || super.isCancelled();
  }

  @Override
  public void sendHeaders(Metadata headers) {
    if (!aborted) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public void sendMessage(R message) {
    if (aborted) {
      return;
    }
    try {
      super.sendMessage(message);
    } catch (OutOfMemoryError e) {
      // gRPC has already closed the call.
      aborted = true;
      if (WARNINGS.tryAcquire()) {
        LOG.atWarn()
            .addKeyValue("method", getMethodDescriptor().getFullMethodName())
            .addKeyValue("reason", e.getMessage())
            .log("not enough memory to send a response; raise -XX:MaxDirectMemorySize");
      }
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!aborted) {
      closedByService = true;
      super.close(status, trailers);
    }
  }
}
