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
 * The replies to a call of the gateway, turned into an HTTP answer: one message as the whole of it,
 * or a line for each message of a stream. While the client does not read, the call is asked for no
 * more messages. gRPC calls this class on any thread. The work is done on the connection's event
 * loop, in the order of those calls, except that another thread prints large messages.
 */
final class GatewayReplies extends ClientCall.Listener<Message> {
  private static final Logger log = LoggerFactory.getLogger(GatewayReplies.class);

  /** Bytes of a message that an event loop turns into JSON itself. */
  private static final int IN_PLACE_BYTES_MAX = GatewayExchange.IN_PLACE_BYTES_MAX;

  /** Messages of a stream that are requested ahead, so that a burst need not wait for each. */
  private static final int AHEAD_MAX = 8;

  /** Requested of a call with one reply, as gRPC's stubs do: a second reply would be an error. */
  private static final int OF_ONE = 2;

  /** NEW → OPEN ⇄ PRINTING, and finally DONE: answered, failed or abandoned. */
  private enum State {
    NEW,
    OPEN,

    /** Another thread turns a large message into JSON. Those behind it wait. */
    PRINTING,
    DONE
  }

  /** A message, and its share of the memory if it is large. */
  private record Reply(Message message, @Nullable JsonAnswer large) {}

  private record Printed(ByteString json, @Nullable JsonAnswer large) {}

  private static final ByteString EMPTY = ByteString.copyFromUtf8("{}");
  private static final ByteString RESULT = ByteString.copyFromUtf8("{\"result\":");
  private static final ByteString RESULT_END = ByteString.copyFromUtf8("}");

  private final ClientCall<Message, Message> call;
  private final boolean lines;
  private final Responder responder;
  private final Gateway gateway;
  private final GatewayExchange exchange;
  private final Deque<Reply> received = new ArrayDeque<>();
  private State state = State.NEW;
  private boolean lineSent;
  private @Nullable Printed whole;
  private @Nullable Status closed;

  /**
   * Prepares for the replies of a call.
   *
   * @param lines whether the server sends a stream
   */
  GatewayReplies(
      ClientCall<Message, Message> call,
      boolean lines,
      Responder responder,
      Gateway gateway,
      GatewayExchange exchange) {
    this.call = call;
    this.lines = lines;
    this.responder = responder;
    this.gateway = gateway;
    this.exchange = exchange;
  }

  void start(Metadata headers) {
    state = State.OPEN;
    call.start(this, headers);
    call.request(lines ? AHEAD_MAX : OF_ONE);
  }

  boolean done() {
    return state == State.DONE;
  }

  @Override
  public void onMessage(Message message) {
    responder.loop().execute(() -> take(message));
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    responder.loop().execute(() -> close(status));
  }

  @Override
  public void onReady() {
    responder.loop().execute(exchange::ready);
  }

  private void take(Message message) {
    if (state == State.DONE) {
      return;
    }
    try {
      boolean large = message.getSerializedSize() > IN_PLACE_BYTES_MAX;
      received.add(new Reply(message, large ? new JsonAnswer(message, gateway.answers()) : null));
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

  /** Sends what was received, as far as the client reads it. */
  void drain() {
    while (state == State.OPEN && !received.isEmpty() && responder.writable()) {
      Reply reply = received.remove();
      JsonAnswer large = reply.large;
      if (large == null) {
        emit(new Printed(ByteString.copyFromUtf8(Json.print(reply.message)), null));
      } else {
        state = State.PRINTING;
        gateway.threads().execute(() -> printElsewhere(large));
      }
    }
    if (state == State.OPEN && received.isEmpty() && closed != null) {
      finish(closed);
    }
  }

  private void printElsewhere(JsonAnswer large) {
    Status failure;
    try {
      Printed printed = new Printed(large.print(), large);
      responder.loop().execute(() -> printed(printed));
      return;
    } catch (StatusRuntimeException noMemory) {
      failure = noMemory.getStatus();
    } catch (RuntimeException | Error e) {
      log.atError().setCause(e).log("an answer could not be written");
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
    if (!lines) {
      whole = printed;
      return;
    }
    lineSent = true;
    responder.line(RESULT.concat(printed.json).concat(RESULT_END));
    releaseWhenWritten(printed.large);
    call.request(1);
  }

  private void releaseWhenWritten(@Nullable JsonAnswer large) {
    if (large != null) {
      responder.whenWritten(large::release);
    }
  }

  private static void release(@Nullable JsonAnswer large) {
    if (large != null) {
      large.release();
    }
  }

  private void finish(Status status) {
    state = State.DONE;
    Printed last = whole;
    whole = null;
    exchange.answered();
    if (!status.isOk()) {
      answer(status);
    } else if (lines) {
      responder.end();
    } else {
      responder.whole(Gateway.success(last == null ? EMPTY : last.json));
    }
    if (last != null) {
      releaseWhenWritten(last.large);
    }
  }

  private void answer(Status status) {
    if (lineSent) {
      responder.line(ByteString.copyFromUtf8(Gateway.errorLine(status)));
      responder.end();
    } else {
      // Only what the service itself rejects looks like a line of its stream, as in etcd.
      responder.whole(
          lines && closed != null ? Gateway.streamError(status) : Gateway.error(status));
    }
  }

  /** Ends the call, and the answer with an error that the gateway itself found. */
  void fail(Status status) {
    if (state != State.DONE) {
      abandon();
      exchange.answered();
      answer(status);
    }
  }

  /** Ends the call without an answer. */
  void abandon() {
    boolean running = state == State.OPEN || state == State.PRINTING;
    state = State.DONE;
    received.forEach(reply -> release(reply.large));
    received.clear();
    if (whole != null) {
      release(whole.large);
    }
    if (running) {
      call.cancel("the HTTP request is over", null);
    }
  }
}
