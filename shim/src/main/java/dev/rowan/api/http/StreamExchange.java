package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.ScheduledFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call with a stream of request messages. The call starts immediately. Each JSON object in the
 * body is sent once it is complete and the service is ready. Reading pauses while an object is
 * waiting to be sent.
 */
final class StreamExchange extends GatewayExchange {
  /**
   * The progress of sending the request body to the service.
   *
   * <pre>
   *         large object             parsed
   * SENDING ────────────► PARSING ───────────► SENDING
   *    │ the body has ended, and all its objects have been sent
   *    ▼
   *  SENT
   * </pre>
   */
  private enum State {
    SENDING,

    /** Another thread is parsing an object. Later objects wait until it finishes. */
    PARSING,
    SENT
  }

  private State state = State.SENDING;

  /** The timer that fails the call if a partially received object isn't completed in time. */
  private @Nullable ScheduledFuture<?> messageDeadline;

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
        cancel(messageDeadline);
        messageDeadline = null;
        state = State.PARSING;
        parse(object);
      } else if (objects.ended()) {
        state = State.SENT;
        call.halfClose();
      } else {
        awaitRest();
        responder.requestNextChunk();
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
    if (messageDeadline == null && objects.inObject()) {
      messageDeadline =
          failAfter(
              gateway.messageTimeMax(),
              "timed out waiting for the rest of a message in the request body");
    }
  }

  @Override
  void responseCompleted() {
    super.responseCompleted();
    cancel(messageDeadline);
  }
}
