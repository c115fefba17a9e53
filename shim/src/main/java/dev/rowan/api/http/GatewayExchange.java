package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rowan.net.grpc.Limits;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The request side of a gateway call. It converts the JSON objects in the body to messages and
 * sends them, while {@link GatewayReplies} handles the response side. Runs on the connection's
 * event loop, except that large objects are parsed on another thread.
 */
abstract sealed class GatewayExchange implements Exchange permits MessageExchange, StreamExchange {
  private static final Logger log = LoggerFactory.getLogger(GatewayExchange.class);

  /**
   * The maximum number of JSON bytes that are parsed directly on the event loop. Parsing this much
   * takes a few hundred microseconds.
   */
  static final int INLINE_BYTES_MAX = 64 * 1024;

  final Gateway gateway;
  final CallHeaders headers;
  final Responder responder;
  final JsonObjects objects;
  final ClientCall<Message, Message> call;
  final GatewayReplies replies;
  private final MethodDescriptor<Message, Message> method;
  private @Nullable ScheduledFuture<?> timeout;

  GatewayExchange(
      Gateway gateway,
      MethodDescriptor<Message, Message> method,
      CallHeaders headers,
      Responder responder) {
    this.gateway = gateway;
    this.method = method;
    this.headers = headers;
    this.responder = responder;
    objects = new JsonObjects(gateway.bodyBytesMax(), gateway.memory());
    call = gateway.channel().newCall(method, CallOptions.DEFAULT);
    boolean lines = !method.getType().serverSendsOneMessage();
    replies = new GatewayReplies(call, lines, responder, gateway, this);
  }

  /** Starts serving a request whose body has not arrived yet. */
  static GatewayExchange start(
      Gateway gateway,
      MethodDescriptor<Message, Message> method,
      CallHeaders headers,
      Responder responder) {
    GatewayExchange exchange =
        method.getType().clientSendsOneMessage()
            ? new MessageExchange(gateway, method, headers, responder)
            : new StreamExchange(gateway, method, headers, responder);
    if (headers.timeout() != null) {
      exchange.timeout = exchange.failAfter(headers.timeout(), "context deadline exceeded");
    }
    return exchange;
  }

  final ScheduledFuture<?> failAfter(Duration time, String text) {
    Status status = Status.DEADLINE_EXCEEDED.withDescription(text);
    return responder
        .loop()
        .schedule(() -> replies.fail(status), time.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Parses a JSON object and passes the message to {@link #send}. A small object is parsed
   * immediately, and a large one asynchronously.
   */
  final void parse(ByteString json) throws StatusException {
    if (json.size() <= INLINE_BYTES_MAX) {
      sendIfWithinLimit(Json.parse(json, prototype()));
    } else {
      gateway.parse(() -> parseOffEventLoop(json));
    }
  }

  private void parseOffEventLoop(ByteString json) {
    Runnable next;
    try {
      Message message = Json.parse(json, prototype());
      next =
          () -> {
            sendIfWithinLimit(message);
            ready();
          };
    } catch (StatusException e) {
      next = () -> replies.fail(e.getStatus());
    } catch (RuntimeException | Error e) {
      log.atError().setCause(e).log("failed to parse a request body");
      next = () -> replies.fail(Status.INTERNAL.withDescription("rowan: internal error"));
    }
    responder.loop().execute(next);
  }

  private void sendIfWithinLimit(Message message) {
    int bytes = message.getSerializedSize();
    if (bytes > gateway.messageBytesMax()) {
      replies.fail(Limits.tooLarge(bytes, gateway.messageBytesMax()));
    } else if (!replies.done()) {
      send(message);
    }
  }

  /** Returns the default request message, which is used if the body contains no JSON object. */
  final Message prototype() {
    return (Message) ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype();
  }

  abstract void send(Message message);

  /** Called when the gRPC service is ready to accept another message. */
  abstract void ready();

  /** Called when the response is complete. Discards any remaining part of the request body. */
  void responseCompleted() {
    objects.clear();
    cancel(timeout);
  }

  static void cancel(@Nullable ScheduledFuture<?> timer) {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  @Override
  public final void writable() {
    replies.drain();
  }

  @Override
  public final void connectionClosed() {
    responseCompleted();
    replies.abandon();
  }
}
