package dev.rowan.raft.transport;

import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMeasures;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts connections of other members. Any thread. */
public final class PeerServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);

  /** Time that a caller has to identify itself before it is disconnected. */
  private static final Duration HELLO_MAX = Duration.ofSeconds(10);

  /** Unread replies of a caller, in bytes: above the second number its calls aren't read. */
  private static final WriteBufferWaterMark UNREAD = new WriteBufferWaterMark(4 << 20, 16 << 20);

  private final long clusterId;
  private final long memberId;
  private final int frameBytesMax;
  private final @Nullable PeerTls tls;
  private final PeerThreads threads;
  private final RaftMeasures measures;
  private final LongConsumer greeted;
  private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final Channel listening;

  private volatile PeerService service = refusing("the member is starting");

  private PeerServer(
      RaftConfig config,
      int frameBytesMax,
      PeerThreads threads,
      RaftMeasures measures,
      LongConsumer greeted)
      throws IOException {
    this.measures = measures;
    this.greeted = greeted;
    clusterId = config.clusterId();
    memberId = config.memberId();
    tls = config.tls();
    this.frameBytesMax = frameBytesMax;
    this.threads = threads;
    var bound =
        new ServerBootstrap()
            .group(threads.raft())
            .channel(
                Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNREAD)
            .childHandler(new Connections())
            .bind(config.listen())
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException(String.valueOf(bound.cause().getMessage()), bound.cause());
    }
    listening = bound.channel();
  }

  /**
   * Opens the address. Calls are refused until {@link #serve}.
   *
   * @param greeted called with the id of each member that connects
   */
  public static PeerServer open(
      RaftConfig config,
      int frameBytesMax,
      PeerThreads threads,
      RaftMeasures measures,
      LongConsumer greeted)
      throws RaftException.AddressUnusable {
    try {
      return new PeerServer(config, frameBytesMax, threads, measures, greeted);
    } catch (IOException e) {
      throw new RaftException.AddressUnusable(
          "cannot listen for members on " + config.listen() + ": " + e.getMessage(), e);
    }
  }

  private static PeerService refusing(String why) {
    return (kind, from, body, refusal) -> {
      if (kind == Frame.STREAM || kind == Frame.PROPOSE) {
        refusal.send();
        return null;
      }
      throw new PeerError(PeerError.Code.NOT_LEADER, why);
    };
  }

  /** Answers calls from now on. */
  public void serve(PeerService to) {
    service = to;
  }

  /** Refuses calls from now on, because the member stops. */
  public void refuse() {
    service = refusing("the member is stopping");
  }

  public InetSocketAddress address() {
    return (InetSocketAddress) listening.localAddress();
  }

  @Override
  public void close() {
    listening.close().awaitUninterruptibly();
    open.close().awaitUninterruptibly();
  }

  private final class Connections extends ChannelInitializer<Channel> {
    @Override
    protected void initChannel(Channel channel) {
      open.add(channel);
      if (tls != null) {
        PeerHandshakes.accept(channel, tls);
      }
      channel.pipeline().addLast(Frame.decoder(frameBytesMax));
      channel.pipeline().addLast(new Calls(threads.asked().next()));
    }
  }

  /**
   * Answers the calls of one connection in their order: on the Raft thread, but the application's
   * on one that may wait.
   */
  private final class Calls extends SimpleChannelInboundHandler<ByteBuf> {
    private final EventExecutor asked;

    /** The caller's id; 0 until it has identified itself. */
    private volatile long from;

    private volatile RaftMeasures.@Nullable OfPeer measured;

    Calls(EventExecutor asked) {
      this.asked = asked;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      var _ =
          context
              .executor()
              .schedule(() -> closeStranger(context), HELLO_MAX.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void closeStranger(ChannelHandlerContext context) {
      if (from == 0) {
        var _ = context.close();
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
      RaftMeasures.OfPeer peer = measured;
      if (peer != null) {
        peer.received(Integer.BYTES + frame.readableBytes());
      }
      boolean application =
          from != 0 && frame.isReadable() && frame.getByte(frame.readerIndex()) == Frame.CALL;
      if (!application) {
        call(context, frame);
        return;
      }
      ByteBuf kept = frame.retain();
      asked.execute(() -> {
        try {
          call(context, kept);
        } catch (RuntimeException e) {
          exceptionCaught(context, e);
        } finally {
          kept.release();
        }
      });
    }

    private void call(ChannelHandlerContext context, ByteBuf frame) {
      byte kind = frame.readByte();
      long call = frame.readLong();
      if (from == 0) {
        greet(context, kind, call, frame);
        return;
      }
      answer(context, call, handle(context, kind, call, frame));
    }

    private void answer(
        ChannelHandlerContext context, long call, @Nullable CompletableFuture<Payload> reply) {
      if (reply != null) {
        var _ =
            reply.whenComplete((body, thrown) -> {
              if (thrown != null) {
                send(context, Frame.ERROR, call, PeerError.of(thrown).payload());
              } else if (body.size() > Frame.bodyBytesMax(frameBytesMax)) {
                sendInParts(context, call, body);
              } else {
                send(context, Frame.REPLY, call, body);
              }
            });
      }
    }

    private @Nullable CompletableFuture<Payload> handle(
        ChannelHandlerContext context, byte kind, long call, ByteBuf body) {
      try {
        return service.call(
            kind, from, body, () -> send(context, Frame.REFUSED, call, Payload.EMPTY));
      } catch (IOException | RuntimeException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    private void greet(ChannelHandlerContext context, byte kind, long call, ByteBuf body) {
      if (kind == Frame.DISCOVER
          && body.readableBytes() >= Long.BYTES
          && body.readLong() == Frame.MAGIC) {
        answer(context, call, handle(context, kind, call, body));
        return;
      }
      if (kind != Frame.HELLO
          || body.readableBytes() < 4 * Long.BYTES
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
      if (cluster == clusterId && called == memberId && caller != 0) {
        from = caller;
        measured = measures.of(caller);
        greeted.accept(caller);
        send(context, Frame.REPLY, call, Payload.EMPTY);
        return;
      }
      String refusal =
          "member %016x of cluster %016x is here, not %016x of cluster %016x"
              .formatted(memberId, clusterId, called, cluster);
      LOG.atWarn()
          .addKeyValue("error", refusal)
          .log("refused a member of another cluster or address");
      send(context, Frame.ERROR, call, new PeerError(PeerError.Code.REFUSED, refusal).payload());
      var _ = context.close();
    }

    private void send(ChannelHandlerContext context, byte kind, long call, Payload body) {
      if (context.channel().isActive()) {
        ByteBuf frame = Frame.encode(context.alloc(), kind, call, body);
        RaftMeasures.OfPeer peer = measured;
        if (peer != null) {
          peer.sent(frame.readableBytes());
        }
        var _ = context.writeAndFlush(frame, context.voidPromise());
      }
    }

    /** Sends a reply in parts, because the other side refuses larger frames. */
    private void sendInParts(ChannelHandlerContext context, long call, Payload body) {
      ByteBuf whole = Unpooled.buffer(body.size());
      body.write(whole);
      int max = Frame.bodyBytesMax(frameBytesMax);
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

    /** Stops to read calls while the caller doesn't read its replies. */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      context.channel().config().setAutoRead(context.channel().isWritable());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      // PeerTls logs handshakes.
      if (!(cause.getCause() instanceof SSLHandshakeException)) {
        LOG.atWarn()
            .addKeyValue("connection", context.channel())
            .addKeyValue("error", cause.toString())
            .log("a connection from another member failed");
      }
      var _ = context.close();
    }
  }
}
