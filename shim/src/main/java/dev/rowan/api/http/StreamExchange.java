package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.ScheduledFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call that takes a stream of messages. The call begins at once. Each JSON object of the body is
 * sent when it is complete and the service has room for it. Until then no more of the body is read.
 */
final class StreamExchange extends GatewayExchange {
  /**
   * How far the body is.
   *
   * <pre>
   *         large object             parsed
   * SENDING ────────────► PARSING ───────────► SENDING
   *    │ the body ended, and all its objects are sent
   *    ▼
   *  SENT
   * </pre>
   */
  private enum State {
    SENDING,

    /** Another thread parses an object. Those behind it wait. */
    PARSING,
    SENT
  }

  private State state = State.SENDING;

  /** Ends the call if the object that has begun is not completed in time. */
  private @Nullable ScheduledFuture<?> incomplete;

  StreamExchange(
      Gateway gateway,
      MethodDescriptor<Message, Message> method,
      CallHeaders headers,
      Responder responder) {
    super(gateway, method, headers, responder);
    replies.start(headers.metadata());
  }

  @Override
  public void body(ByteBuf piece) {
    if (!replies.done()) {
      try {
        objects.add(piece);
        sendComplete();
      } catch (StatusException e) {
        replies.fail(e.getStatus());
      }
    }
  }

  @Override
  public void bodyEnd() {
    objects.end();
    ready();
  }

  @Override
  void ready() {
    try {
      sendComplete();
    } catch (StatusException e) {
      replies.fail(e.getStatus());
    }
  }

  private void sendComplete() throws StatusException {
    while (state == State.SENDING && !replies.done() && call.isReady()) {
      ByteString object = objects.next();
      if (object != null) {
        cancel(incomplete);
        incomplete = null;
        state = State.PARSING;
        parse(object);
      } else if (objects.ended()) {
        state = State.SENT;
        call.halfClose();
      } else {
        awaitRest();
        responder.more();
        return;
      }
    }
  }

  @Override
  void send(Message message) {
    state = State.SENDING;
    call.sendMessage(message);
  }

  private void awaitRest() {
    if (incomplete == null && objects.inObject()) {
      incomplete =
          failAfter(
              gateway.messageTimeMax(), "a message of the request's body was not complete in time");
    }
  }

  @Override
  void answered() {
    super.answered();
    cancel(incomplete);
  }
}
