package dev.rowan.raft.transport;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.transport.PeerRoute.Lane;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the calls that arrive on one connection, in order. Raft's calls run on the Raft thread,
 * and the application's calls run on a thread that may block.
 */
final class IncomingCalls extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingCalls.class);

  /** A caller that doesn't identify itself within this time is disconnected. */
  private static final Duration HELLO_MAX = Duration.ofSeconds(10);

  /**
   * The limits, in bytes, on a caller's unread replies. Above the high watermark, this member stops
   * reading calls from the connection.
   */
  private static final WriteBufferWaterMark WRITE_BUFFER_LIMITS =
      new WriteBufferWaterMark(4 << 20, 16 << 20);

  private final Shared shared;
  private final EventExecutor applicationExecutor;

  /**
   * The id of the expected caller if this member opened the connection as a reverse connection, or
   * 0 if it accepted the connection.
   */
  private final long expected;

  /** The caller's id, or 0 until the caller has identified itself. */
  private volatile long from;

  private volatile RaftMetrics.@Nullable PeerTraffic peerMeasures;

  /** Used by the Raft thread. */
  private boolean secure;

  /** The state that all connections of a member share. */
  record Shared(
      RaftConfig config,
      int frameBytesMax,
      RaftMetrics measures,
      PeerLinks links,
      PeerService service) {}

  IncomingCalls(Shared shared, EventExecutor applicationExecutor, long expected) {
    this.shared = shared;
    this.applicationExecutor = applicationExecutor;
    this.expected = expected;
  }

  /**
   * Asks the caller to open a reverse connection. Does nothing unless the caller is {@code peerId}.
   */
  void askToCallBack(ChannelHandlerContext context, long peerId, Lane lane) {
    if (from == peerId && expected == 0) {
      send(context, Frame.UNREACHED, 0, Payload.ofLongs(Frame.number(lane)));
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    secure = PeerHandshakes.isSecure(context.channel());
    context.channel().config().setWriteBufferWaterMark(WRITE_BUFFER_LIMITS);
    var _ =
        context
            .executor()
            .schedule(
                () -> closeIfUnidentified(context), HELLO_MAX.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void closeIfUnidentified(ChannelHandlerContext context) {
    if (from == 0 && !context.isRemoved()) {
      var _ = context.close();
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
    RaftMetrics.PeerTraffic peer = peerMeasures;
    if (peer != null) {
      peer.received(Integer.BYTES + frame.readableBytes());
    }
    if (from != 0 && !admitted()) {
      var _ = context.close();
      return;
    }
    boolean application =
        from != 0 && frame.isReadable() && frame.getByte(frame.readerIndex()) == Frame.CALL;
    if (!application) {
      call(context, frame);
      return;
    }
    ByteBuf kept = frame.retain();
    applicationExecutor.execute(() -> {
      try {
        call(context, kept);
      } catch (RuntimeException e) {
        exceptionCaught(context, e);
      } finally {
        kept.release();
      }
    });
  }

  private boolean admitted() {
    return secure || shared.links().admitsPlain();
  }

  private void call(ChannelHandlerContext context, ByteBuf frame) {
    byte kind = frame.readByte();
    long call = frame.readLong();
    if (from == 0) {
      // A member that was refused may already have sent calls, which are not a second hello.
      if (context.channel().isActive()) {
        handleHello(context, kind, call, frame);
      }
      return;
    }
    answer(context, call, handle(kind, frame));
  }

  private void answer(ChannelHandlerContext context, long call, CompletableFuture<Payload> reply) {
    var _ =
        reply.whenComplete((body, thrown) -> {
          if (thrown != null) {
            send(context, Frame.ERROR, call, PeerError.of(thrown).payload());
          } else if (body.size() > Frame.bodyBytesMax(shared.frameBytesMax())) {
            sendInParts(context, call, body);
          } else {
            send(context, Frame.REPLY, call, body);
          }
        });
  }

  private CompletableFuture<Payload> handle(byte kind, ByteBuf body) {
    try {
      return shared.service().call(kind, from, body);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      recordReceiveFailure();
      return CompletableFuture.failedFuture(e);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void recordReceiveFailure() {
    RaftMetrics.PeerTraffic peer = peerMeasures;
    if (peer != null) {
      peer.receiveFailed();
    }
  }

  private void handleHello(ChannelHandlerContext context, byte kind, long call, ByteBuf body) {
    if (kind == Frame.DISCOVER
        && body.readableBytes() >= Long.BYTES
        && body.readLong() == Frame.MAGIC) {
      answer(context, call, handle(kind, body));
      return;
    }
    boolean callsBack = kind == Frame.CALL_BACK && expected == 0;
    if ((kind != Frame.HELLO && !callsBack)
        || body.readableBytes() < (callsBack ? 5 : 4) * Long.BYTES
        || body.readLong() != Frame.MAGIC) {
      LOG.atWarn()
          .addKeyValue("connection", context.channel())
          .log("another program connected to the port for members");
      var _ = context.close();
      return;
    }
    long cluster = body.readLong();
    long caller = body.readLong();
    long called = body.readLong();
    long clusterId = shared.config().clusterId();
    long memberId = shared.config().memberId();
    boolean known = caller != 0 && (expected == 0 || caller == expected);
    if (cluster != clusterId || called != memberId || !known) {
      reject(
          context,
          call,
          "refused a member of another cluster or address",
          "this is member %016x of cluster %016x, not member %016x of cluster %016x"
              .formatted(memberId, clusterId, called, cluster));
    } else if (!admitted()) {
      reject(
          context,
          call,
          "refused a member without TLS",
          "all members' peer URLs require TLS, but this connection doesn't use it");
    } else if (!body.isReadable()) {
      reject(context, call, "refused a member with an old version", Frame.TOO_OLD);
    } else if (!callsBack) {
      from = caller;
      peerMeasures = shared.measures().of(caller);
      shared.links().onHello(caller, body.readLong());
      send(context, Frame.REPLY, call, Payload.ofLongs(shared.config().limits().entryBytesMax()));
    } else if (!shared
        .links()
        .adoptCallBack(caller, Frame.lane(body.readLong()), context.channel(), this)) {
      var _ = context.close();
    }
  }

  private void reject(ChannelHandlerContext context, long call, String event, String why) {
    LOG.atWarn().addKeyValue("error", why).log(event);
    send(context, Frame.ERROR, call, new PeerError(PeerError.Code.REFUSED, why).payload());
    var _ = context.close();
  }

  private void send(ChannelHandlerContext context, byte kind, long call, Payload body) {
    if (context.channel().isActive()) {
      ByteBuf frame = Frame.encode(context.alloc(), kind, call, body);
      RaftMetrics.PeerTraffic peer = peerMeasures;
      if (peer != null) {
        peer.sent(frame.readableBytes());
      }
      var _ = context.writeAndFlush(frame, context.voidPromise());
    }
  }

  /** Sends a reply in parts, because the other side rejects larger frames. */
  private void sendInParts(ChannelHandlerContext context, long call, Payload body) {
    ByteBuf whole = Unpooled.buffer(body.size());
    body.write(whole);
    int max = Frame.bodyBytesMax(shared.frameBytesMax());
    context
        .channel()
        .eventLoop()
        .execute(() -> {
          while (whole.isReadable()) {
            int size = Math.min(max, whole.readableBytes());
            ByteBuffer part = whole.nioBuffer(whole.readerIndex(), size);
            whole.skipBytes(size);
            byte kind = whole.isReadable() ? Frame.PART : Frame.REPLY;
            send(context, kind, call, Payload.ofBytes(part));
          }
        });
  }

  /** Stops reading calls while the caller isn't reading its replies. */
  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    context.channel().config().setAutoRead(context.channel().isWritable());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException)) {
      recordReceiveFailure();
    }
    // Failed handshakes are already logged by PeerTls.
    if (!(cause.getCause() instanceof SSLHandshakeException)) {
      LOG.atWarn()
          .addKeyValue("connection", context.channel())
          .addKeyValue("error", rootOf(cause).toString())
          .log("a connection from another member failed");
    }
    var _ = context.close();
  }

  /**
   * Returns the root cause, because the JDK reports an abandoned handshake only as "Unexpected
   * exception".
   */
  private static Throwable rootOf(Throwable thrown) {
    Throwable cause = thrown.getCause();
    return cause == null ? thrown : rootOf(cause);
  }
}
