package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The JSON gateway (H-5, H-6). It turns an HTTP request into a call over a channel, so that the
 * same checks apply as for gRPC. Safe for any thread.
 */
public final class Gateway {
  /** Prefix of all paths. */
  static final String PREFIX = "/v3/";

  static final ByteString LINE_END = ByteString.copyFromUtf8("\n");

  /** Headers of every successful answer. */
  static final List<Answer.Header> HEADERS =
      List.of(
          new Answer.Header("Content-Type", "application/json"),
          new Answer.Header("Grpc-Metadata-Content-Type", "application/grpc"));

  /**
   * A body may have this many times the bytes of a message. Base64 takes a third more than bytes,
   * and small fields more than that.
   */
  private static final int JSON_FACTOR = 4;

  private final Channel channel;
  private final int messageBytesMax;
  private final Executor threads;
  private final Duration messageTimeMax;
  private final BodyBudget bodies = BodyBudget.ofHeap();
  private final BodyBudget answers = BodyBudget.forAnswers();

  /**
   * Creates a gateway to the services of a channel.
   *
   * @param channel may answer on any thread, even within {@code start}
   * @param messageBytesMax size of the largest message that gRPC accepts
   * @param threads parse and print large JSON
   */
  public Gateway(Channel channel, int messageBytesMax, Executor threads) {
    this(channel, messageBytesMax, threads, HttpConnection.BODY_MAX);
  }

  /** Creates a gateway with another time limit for a message of a stream. */
  Gateway(Channel channel, int messageBytesMax, Executor threads, Duration messageTimeMax) {
    this.channel = channel;
    this.messageBytesMax = messageBytesMax;
    this.threads = threads;
    this.messageTimeMax = messageTimeMax;
  }

  /** Reads the methods of the API, so that the first request doesn't wait for it. */
  public static void prepare() {
    var _ = GatewayMethods.BY_PATH;
  }

  BodyBudget bodies() {
    return bodies;
  }

  BodyBudget answers() {
    return answers;
  }

  boolean serves(String path) {
    return GatewayMethods.BY_PATH.containsKey(path);
  }

  /** Whether the method of a path takes a stream of messages. */
  boolean takesStream(String path) {
    MethodDescriptor<Message, Message> method = GatewayMethods.BY_PATH.get(path);
    return method != null && !method.getType().clientSendsOneMessage();
  }

  /** Size of the largest message in JSON. */
  int bodyBytesMax() {
    return (int) Math.min(Integer.MAX_VALUE - 8L, (long) JSON_FACTOR * messageBytesMax);
  }

  /** Begins to serve a request under {@link #PREFIX}. */
  Exchange exchange(String httpMethod, String path, HttpHeaders headers, Responder responder) {
    MethodDescriptor<Message, Message> method = GatewayMethods.BY_PATH.get(path);
    if (method == null) {
      return PageExchange.of(error(Status.NOT_FOUND.withDescription("Not Found")), responder);
    }
    if (!httpMethod.equals("POST")) {
      return PageExchange.of(
          error(Status.UNIMPLEMENTED.withDescription("Method Not Allowed")), responder);
    }
    try {
      return GatewayExchange.start(this, method, CallHeaders.of(headers), responder);
    } catch (StatusException e) {
      return PageExchange.of(error(e.getStatus()), responder);
    }
  }

  Channel channel() {
    return channel;
  }

  int messageBytesMax() {
    return messageBytesMax;
  }

  /** Time for a message of a stream to arrive completely. */
  Duration messageTimeMax() {
    return messageTimeMax;
  }

  Executor threads() {
    return threads;
  }

  /** The answer to a failed call. */
  static Answer error(Status status) {
    Answer answer =
        Answer.of(httpStatus(status.getCode()), "application/json", Json.print(proto(status)));
    return status.getCode() == Status.Code.UNAUTHENTICATED
        ? answer.with("WWW-Authenticate", String.valueOf(status.getDescription()))
        : answer;
  }

  /** The line that ends a streamed answer with an error. */
  static String errorLine(Status status) {
    return "{\"error\":" + Json.print(proto(status)) + "}";
  }

  /** The answer to a stream that failed before its first line. */
  static Answer streamError(Status status) {
    return Answer.of(httpStatus(status.getCode()), "application/json", errorLine(status) + "\n");
  }

  private static com.google.rpc.Status proto(Status status) {
    String text = status.getDescription();
    return com.google.rpc.Status.newBuilder()
        .setCode(status.getCode().value())
        .setMessage(text == null ? "" : text)
        .build();
  }

  private static HttpResponseStatus httpStatus(Status.Code code) {
    return switch (code) {
      case OK -> HttpResponseStatus.OK;
      case CANCELLED -> HttpResponseStatus.valueOf(499);
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> HttpResponseStatus.BAD_REQUEST;
      case UNAUTHENTICATED -> HttpResponseStatus.UNAUTHORIZED;
      case PERMISSION_DENIED -> HttpResponseStatus.FORBIDDEN;
      case NOT_FOUND -> HttpResponseStatus.NOT_FOUND;
      case ALREADY_EXISTS, ABORTED -> HttpResponseStatus.CONFLICT;
      case RESOURCE_EXHAUSTED -> HttpResponseStatus.TOO_MANY_REQUESTS;
      case UNKNOWN, INTERNAL, DATA_LOSS -> HttpResponseStatus.INTERNAL_SERVER_ERROR;
      case UNIMPLEMENTED -> HttpResponseStatus.NOT_IMPLEMENTED;
      case UNAVAILABLE -> HttpResponseStatus.SERVICE_UNAVAILABLE;
      case DEADLINE_EXCEEDED -> HttpResponseStatus.GATEWAY_TIMEOUT;
    };
  }

  /** The answer to a successful call with one reply. */
  static Answer success(ByteString json) {
    return new Answer(HttpResponseStatus.OK, HEADERS, json);
  }

  /** A line of a streamed answer, as it is sent. */
  static ByteBuf line(ByteString json) {
    return Unpooled.wrappedBuffer(json.concat(LINE_END).asReadOnlyByteBuffer());
  }
}
