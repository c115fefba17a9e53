package dev.rowan.it.conformance;

import com.google.protobuf.Message;
import dev.rowan.it.StreamSession;
import dev.rowan.it.StreamSession.Received;
import java.time.Duration;

/**
 * An in-flight call with a single request. The call may block, or stream many responses. A response
 * is added to the transcript only when the test case reads it. Not thread-safe.
 */
public final class PendingCall<Q extends Message, R extends Message> {
  /** A call that gets no response within this time is considered blocked. */
  private static final Duration BLOCKED_TIMEOUT = Duration.ofMillis(150);

  private final StreamSession<Q, R> session;
  private final Side side;
  private final String request;

  PendingCall(StreamSession<Q, R> session, Q request, Side side) {
    this.session = session;
    this.side = side;
    this.request = side.text(request);
    session.send(request);
    session.halfClose();
  }

  /** Waits for the next response or the end of the stream, and records it. */
  public void next() {
    side.recordStep(request, text(session.next()));
  }

  /** Waits briefly for a response and records it, or records "waits" if none arrives. */
  public void waits() {
    side.recordStep(request, session.poll(BLOCKED_TIMEOUT).map(this::text).orElse("waits"));
  }

  /** Cancels the call. */
  public void cancel() {
    session.cancel();
  }

  private String text(Received<R> received) {
    return switch (received) {
      case Received.Response<R>(R answer) -> side.text(answer);
      case Received.End<R>(var status) -> "end: " + side.text(status);
    };
  }
}
