package dev.rowan.it;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A bidirectional gRPC stream. Responses are queued in order until the caller retrieves them. One
 * thread may send while another receives.
 */
public final class StreamSession<Q, R> implements AutoCloseable {
  /** The timeout for a response, which is long enough even for a busy machine. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);

  private final BlockingQueue<Received<R>> received = new LinkedBlockingQueue<>();
  private final ClientCallStreamObserver<Q> requests;

  private StreamSession(Channel channel, MethodDescriptor<Q, R> method, CallOptions options) {
    requests =
        (ClientCallStreamObserver<Q>)
            ClientCalls.asyncBidiStreamingCall(channel.newCall(method, options), new Receiver());
  }

  /** An item from the stream: a message, or the stream's end. */
  public sealed interface Received<R> {
    /** A response message. */
    record Response<R>(R message) implements Received<R> {}

    /** The end of the stream. The status is OK if the server completed the stream normally. */
    record End<R>(Status status) implements Received<R> {}
  }

  /** Opens a stream. Also works for methods with a single request or a single response. */
  public static <Q, R> StreamSession<Q, R> open(Channel channel, MethodDescriptor<Q, R> method) {
    return new StreamSession<>(channel, method, CallOptions.DEFAULT);
  }

  /** Sends a request. */
  public void send(Q request) {
    requests.onNext(request);
  }

  /** Closes the sending side. Responses may still arrive. */
  public void halfClose() {
    requests.onCompleted();
  }

  /** Cancels the stream. */
  public void cancel() {
    requests.cancel("the client is done", null);
  }

  /** Waits for the next response or the end of the stream. Fails after a timeout. */
  public Received<R> next() {
    return poll(RESPONSE_TIMEOUT)
        .orElseThrow(() -> new IllegalStateException("nothing came in " + RESPONSE_TIMEOUT));
  }

  /** Waits for the next response or the end of the stream. Returns empty after the timeout. */
  public Optional<Received<R>> poll(Duration atMost) {
    try {
      return Optional.ofNullable(received.poll(atMost.toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    cancel();
  }

  private final class Receiver implements StreamObserver<R> {
    @Override
    public void onNext(R message) {
      received.add(new Received.Response<>(message));
    }

    @Override
    public void onError(Throwable failure) {
      received.add(new Received.End<>(Status.fromThrowable(failure)));
    }

    @Override
    public void onCompleted() {
      received.add(new Received.End<>(Status.OK));
    }
  }
}
