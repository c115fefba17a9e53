package dev.rowan.it.conformance;

import com.google.protobuf.Message;
import dev.rowan.it.StreamSession;
import dev.rowan.it.StreamSession.Received;
import java.time.Duration;

/**
 * A running call with one request. The call may block, or stream many responses. A response is
 * recorded only when the script takes it. Not thread-safe.
 */
public final class Pending<Q extends Message, R extends Message> {
  /** A call without a response for this long counts as blocked. */
  private static final Duration WAITS = Duration.ofMillis(150);

  private final StreamSession<Q, R> session;
  private final Side side;
  private final String request;

  Pending(StreamSession<Q, R> session, Q request, Side side) {
    this.session = session;
    this.side = side;
    this.request = side.text(request);
    session.send(request);
    session.halfClose();
  }

  /** Waits for the next response or the end of the stream, and records it. */
  public void next() {
    side.note(request, text(session.next()));
  }

  /** Records "waits" if nothing arrives for a moment. Otherwise records the response. */
  public void waits() {
    side.note(request, session.poll(WAITS).map(this::text).orElse("waits"));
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
