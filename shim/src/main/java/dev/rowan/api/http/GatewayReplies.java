package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the replies of a gateway call into an HTTP response. A single reply becomes the whole
 * body, and each message of a stream becomes one line. While the client isn't reading, no further
 * messages are requested from the call.
 *
 * <p>gRPC may call this class on any thread. The work runs on the connection's event loop in the
 * order of those calls, except that large messages are printed on another thread.
 */
final class GatewayReplies extends ClientCall.Listener<Message> {
  private static final Logger log = LoggerFactory.getLogger(GatewayReplies.class);

  /**
   * The maximum size, in bytes, of a message that is converted to JSON directly on the event loop.
   */
  private static final int INLINE_BYTES_MAX = GatewayExchange.INLINE_BYTES_MAX;

  /**
   * The number of stream messages to prefetch. Requesting messages one at a time would slow down
   * bursts.
   */
  private static final int PREFETCH_MAX = 8;

  /**
   * The number of messages requested from a unary call. Like gRPC's stubs, this class requests two
   * so that an erroneous second reply is detected.
   */
  private static final int UNARY_REQUEST_COUNT = 2;

  /**
   * The transitions are NEW → OPEN ⇄ PRINTING, and finally DONE once the call has completed, failed
   * or been abandoned.
   */
  private enum State {
    NEW,
    OPEN,

    /**
     * Another thread is converting a large message to JSON. Later messages stay queued until it
     * finishes.
     */
    PRINTING,
    DONE
  }

  /** A reply message and, if the message is large, its memory reservation. */
  private record Reply(Message message, @Nullable JsonResponse large) {}

  private record Printed(ByteString json, @Nullable JsonResponse large) {}

  private static final ByteString EMPTY = ByteString.copyFromUtf8("{}");
  private static final ByteString RESULT = ByteString.copyFromUtf8("{\"result\":");
  private static final ByteString RESULT_END = ByteString.copyFromUtf8("}");

  private final ClientCall<Message, Message> call;
  private final boolean streaming;
  private final Responder responder;
  private final Gateway gateway;
  private final GatewayExchange exchange;
  private final Deque<Reply> received = new ArrayDeque<>();
  private State state = State.NEW;
  private boolean lineSent;
  private @Nullable Printed unaryReply;
  private @Nullable Status closed;

  /**
   * Creates the listener for the replies of a call.
   *
   * @param streaming whether the server sends a stream of replies
   */
  GatewayReplies(
      ClientCall<Message, Message> call,
      boolean streaming,
      Responder responder,
      Gateway gateway,
      GatewayExchange exchange) {
    this.call = call;
    this.streaming = streaming;
    this.responder = responder;
    this.gateway = gateway;
    this.exchange = exchange;
  }

  void start(Metadata headers) {
    state = State.OPEN;
    call.start(this, headers);
    call.request(streaming ? PREFETCH_MAX : UNARY_REQUEST_COUNT);
  }

  boolean done() {
    return state == State.DONE;
  }

  @Override
  public void onMessage(Message message) {
    responder.loop().execute(() -> enqueue(message));
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    responder.loop().execute(() -> close(status));
  }

  @Override
  public void onReady() {
    responder.loop().execute(exchange::ready);
  }

  private void enqueue(Message message) {
    if (state == State.DONE) {
      return;
    }
    try {
      boolean large = message.getSerializedSize() > INLINE_BYTES_MAX;
      received.add(new Reply(message, large ? new JsonResponse(message, gateway.memory()) : null));
    } catch (StatusRuntimeException noMemory) {
      fail(noMemory.getStatus());
      return;
    }
    drain();
  }

  private void close(Status status) {
    closed = status;
    drain();
  }

  /** Sends the queued replies for as long as the connection is writable. */
  void drain() {
    while (state == State.OPEN && !received.isEmpty() && responder.writable()) {
      Reply reply = received.remove();
      JsonResponse large = reply.large;
      if (large == null) {
        emit(new Printed(ByteString.copyFromUtf8(Json.print(reply.message)), null));
      } else {
        state = State.PRINTING;
        gateway.threads().execute(() -> printOffEventLoop(large));
      }
    }
    if (state == State.OPEN && received.isEmpty() && closed != null) {
      finish(closed);
    }
  }

  private void printOffEventLoop(JsonResponse large) {
    Status failure;
    try {
      Printed printed = new Printed(large.print(), large);
      responder.loop().execute(() -> printed(printed));
      return;
    } catch (StatusRuntimeException noMemory) {
      failure = noMemory.getStatus();
    } catch (RuntimeException | Error e) {
      log.atError().setCause(e).log("failed to convert a response to JSON");
      failure = Status.INTERNAL.withDescription("rowan: internal error");
    }
    large.release();
    Status status = failure;
    responder.loop().execute(() -> fail(status));
  }

  private void printed(Printed printed) {
    if (state == State.PRINTING) {
      state = State.OPEN;
      emit(printed);
      drain();
    } else {
      release(printed.large);
    }
  }

  private void emit(Printed printed) {
    if (!streaming) {
      unaryReply = printed;
      return;
    }
    lineSent = true;
    responder.line(RESULT.concat(printed.json).concat(RESULT_END));
    releaseWhenWritten(printed.large);
    call.request(1);
  }

  private void releaseWhenWritten(@Nullable JsonResponse large) {
    if (large != null) {
      responder.whenWritten(large::release);
    }
  }

  private static void release(@Nullable JsonResponse large) {
    if (large != null) {
      large.release();
    }
  }

  private void finish(Status status) {
    state = State.DONE;
    Printed last = unaryReply;
    unaryReply = null;
    exchange.responseCompleted();
    if (!status.isOk()) {
      respondWithError(status);
    } else if (streaming) {
      responder.end();
    } else {
      responder.respond(Gateway.success(last == null ? EMPTY : last.json));
    }
    if (last != null) {
      releaseWhenWritten(last.large);
    }
  }

  private void respondWithError(Status status) {
    if (lineSent) {
      responder.line(ByteString.copyFromUtf8(Gateway.errorLine(status)));
      responder.end();
    } else {
      // As in etcd, only an error from the service itself is formatted as a line of the stream.
      responder.respond(
          streaming && closed != null ? Gateway.streamError(status) : Gateway.error(status));
    }
  }

  /** Cancels the call and completes the response with an error that the gateway itself detected. */
  void fail(Status status) {
    if (state != State.DONE) {
      abandon();
      exchange.responseCompleted();
      respondWithError(status);
    }
  }

  /** Cancels the call without sending a response. */
  void abandon() {
    boolean running = state == State.OPEN || state == State.PRINTING;
    state = State.DONE;
    received.forEach(reply -> release(reply.large));
    received.clear();
    if (unaryReply != null) {
      release(unaryReply.large);
    }
    if (running) {
      call.cancel("the HTTP request has already finished", null);
    }
  }
}
