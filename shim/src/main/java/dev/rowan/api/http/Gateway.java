package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rowan.base.memory.MemoryPool;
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
import java.util.concurrent.Semaphore;

/**
 * The JSON gateway (H-5, H-6). It translates an HTTP request into a call on a gRPC channel, so that
 * the same checks apply as for gRPC clients. Thread-safe.
 */
public final class Gateway {
  /** The prefix of all gateway paths. */
  static final String PREFIX = "/v3/";

  static final ByteString LINE_END = ByteString.copyFromUtf8("\n");

  /** The headers sent with every successful response. */
  static final List<BufferedResponse.Header> HEADERS =
      List.of(
          new BufferedResponse.Header("Content-Type", "application/json"),
          new BufferedResponse.Header("Grpc-Metadata-Content-Type", "application/grpc"));

  /**
   * The ratio of the maximum body size to the maximum gRPC message size. JSON is larger than
   * protobuf: base64 adds a third, and small fields have even more overhead.
   */
  private static final int JSON_FACTOR = 4;

  /**
   * The number of large bodies that are parsed at once, whose objects are larger than their text.
   */
  private static final int CONCURRENT_PARSES_MAX = 4;

  private final Channel channel;
  private final int messageBytesMax;
  private final Executor threads;
  private final Duration messageTimeMax;
  private final MemoryPool memory;
  private final Semaphore parses = new Semaphore(CONCURRENT_PARSES_MAX);

  /**
   * Creates a gateway to the services of a channel.
   *
   * @param channel may respond on any thread, even from within {@code start}
   * @param messageBytesMax the size of the largest message that gRPC accepts
   * @param threads the executor that parses and prints large JSON messages
   */
  public Gateway(Channel channel, int messageBytesMax, MemoryPool memory, Executor threads) {
    this(channel, messageBytesMax, memory, threads, HttpConnection.BODY_TIMEOUT);
  }

  /** Creates a gateway with a custom time limit for receiving each message of a stream. */
  Gateway(
      Channel channel,
      int messageBytesMax,
      MemoryPool memory,
      Executor threads,
      Duration messageTimeMax) {
    this.channel = channel;
    this.messageBytesMax = messageBytesMax;
    this.memory = memory;
    this.threads = threads;
    this.messageTimeMax = messageTimeMax;
  }

  /** Loads the API's method descriptors in advance, so that the first request isn't delayed. */
  public static void prepare() {
    var _ = GatewayMethods.BY_PATH;
  }

  MemoryPool memory() {
    return memory;
  }

  /** Parses a large body on another thread, once few enough others are being parsed. */
  void parse(Runnable parsing) {
    threads.execute(() -> {
      parses.acquireUninterruptibly();
      try {
        parsing.run();
      } finally {
        parses.release();
      }
    });
  }

  boolean serves(String path) {
    return GatewayMethods.BY_PATH.containsKey(path);
  }

  /** Returns whether the method at a path accepts a stream of request messages. */
  boolean isClientStreaming(String path) {
    MethodDescriptor<Message, Message> method = GatewayMethods.BY_PATH.get(path);
    return method != null && !method.getType().clientSendsOneMessage();
  }

  /** Returns the maximum size of a message in JSON, in bytes. */
  int bodyBytesMax() {
    return (int) Math.min(Integer.MAX_VALUE - 8L, (long) JSON_FACTOR * messageBytesMax);
  }

  /** Starts serving a request whose path is under {@link #PREFIX}. */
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

  /** Returns the time limit for receiving one complete message of a stream. */
  Duration messageTimeMax() {
    return messageTimeMax;
  }

  Executor threads() {
    return threads;
  }

  /** Returns the response for a failed call. */
  static BufferedResponse error(Status status) {
    BufferedResponse answer =
        BufferedResponse.of(
            httpStatus(status.getCode()), "application/json", Json.print(proto(status)));
    return status.getCode() == Status.Code.UNAUTHENTICATED
        ? answer.with("WWW-Authenticate", String.valueOf(status.getDescription()))
        : answer;
  }

  /** Returns the line that terminates a streamed response with an error. */
  static String errorLine(Status status) {
    return "{\"error\":" + Json.print(proto(status)) + "}";
  }

  /** Returns the response for a stream that failed before its first line was sent. */
  static BufferedResponse streamError(Status status) {
    return BufferedResponse.of(
        httpStatus(status.getCode()), "application/json", errorLine(status) + "\n");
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

  /** Returns the response for a successful call that has a single reply. */
  static BufferedResponse success(ByteString json) {
    return new BufferedResponse(HttpResponseStatus.OK, HEADERS, json);
  }

  /** Encodes one line of a streamed response for sending. */
  static ByteBuf line(ByteString json) {
    return Unpooled.wrappedBuffer(json.concat(LINE_END).asReadOnlyByteBuffer());
  }
}
