package dev.rowan.net.grpc;

import dev.rowan.base.etcd.EtcdError;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * An interceptor that rejects new calls and closes open streams while a condition is false.
 * Thread-safe.
 */
public final class CallGate implements ServerInterceptor {
  /**
   * The number of consecutive checks without a leader after which streams are closed. etcd uses the
   * same value.
   */
  private static final int LEADERLESS_MAX = 3;

  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private final Predicate<Metadata> applies;
  private final BooleanSupplier open;
  private final EtcdError rejection;
  private final int failedChecksMax;
  private final Set<Stream<?, ?>> streams = ConcurrentHashMap.newKeySet();

  /**
   * The number of consecutive failed checks. Accessed only by the thread that calls {@link #check}.
   */
  private int failedChecks;

  private CallGate(
      Predicate<Metadata> applies, BooleanSupplier open, EtcdError rejection, int failedChecksMax) {
    this.applies = applies;
    this.open = open;
    this.rejection = rejection;
    this.failedChecksMax = failedChecksMax;
  }

  /**
   * Returns a gate that rejects require-leader calls while there is no leader (C-7). These calls
   * have {@code hasleader: true} in their metadata. Open streams are closed only after three
   * consecutive checks without a leader, because closing them forces their clients to start over.
   * There is one check per election timeout.
   */
  public static CallGate requiringLeader(BooleanSupplier leaderKnown) {
    return new CallGate(CallGate::requiresLeader, leaderKnown, EtcdError.NO_LEADER, LEADERLESS_MAX);
  }

  /**
   * Returns a gate that rejects all calls while the condition is false, and closes open streams at
   * the next check.
   */
  public static CallGate forAllCalls(BooleanSupplier open, EtcdError rejection) {
    return new CallGate(_ -> true, open, rejection, 1);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!applies.test(headers)) {
      return next.startCall(call, headers);
    }
    if (!open.getAsBoolean()) {
      call.close(rejection.status(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
      return next.startCall(call, headers);
    }
    Stream<Q, R> stream = new Stream<>(call);
    streams.add(stream);
    return new GateListener<>(stream, next.startCall(stream, headers));
  }

  private static boolean requiresLeader(Metadata headers) {
    Iterable<String> values = headers.getAll(HAS_LEADER);
    Iterator<String> each = values == null ? null : values.iterator();
    return each != null && each.hasNext() && each.next().equals("true");
  }

  /**
   * Checks the condition, and closes the open streams if it has been false for long enough. Called
   * periodically by a single thread.
   */
  public void check() {
    failedChecks = open.getAsBoolean() ? 0 : failedChecks + 1;
    if (failedChecks >= failedChecksMax) {
      streams.forEach(Stream::end);
    }
  }

  /** A stream that the gate can safely close while its service is still sending. */
  private final class Stream<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private boolean closed;
    private volatile boolean ended;

    Stream(ServerCall<Q, R> call) {
      super(call);
    }

    synchronized void end() {
      streams.remove(this);
      if (!closed) {
        closed = true;
        ended = true;
        super.close(rejection.status(), new Metadata());
      }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!ended) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      if (!ended) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      streams.remove(this);
      if (!ended) {
        closed = true;
        super.close(status, trailers);
      }
    }

    @Override
    public boolean isCancelled() {
      return ended || super.isCancelled();
    }
  }

  /** A listener that notifies the service of a cancellation when the gate closes the stream. */
  private final class GateListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final Stream<Q, ?> stream;

    GateListener(Stream<Q, ?> stream, ServerCall.Listener<Q> listener) {
      super(listener);
      this.stream = stream;
    }

    @Override
    public void onCancel() {
      streams.remove(stream);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      streams.remove(stream);
      if (stream.ended) {
        super.onCancel();
      } else {
        super.onComplete();
      }
    }
  }
}
