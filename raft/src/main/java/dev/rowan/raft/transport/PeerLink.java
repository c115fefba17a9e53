package dev.rowan.raft.transport;

import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMeasures;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A connection to another member. It is never repaired; {@link PeerLinks} makes the next one. Any
 * thread; nothing waits.
 */
public final class PeerLink implements AutoCloseable {
  private final Map<Long, PeerCall<?>> calls = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final Channel channel;
  private final PeerThreads threads;
  private final RaftMeasures.OfPeer measures;

  /** Frames that were sent before the connection was made. Used by the event loop. */
  private final ArrayDeque<Runnable> early = new ArrayDeque<>();

  /** Used by the event loop. */
  private boolean connected;

  private volatile boolean nobodyListens;

  /** The first failure; null while there is none. */
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

  /** Calls that wait until the other member has confirmed its identity. Used by the event loop. */
  private final ArrayDeque<Runnable> ungreeted = new ArrayDeque<>();

  /** Used by the event loop. */
  private boolean greeted;

  /**
   * Begins to connect. Frames that are sent meanwhile follow later.
   *
   * @param greetingMax time that the other member has to confirm its identity
   */
  PeerLink(
      RaftConfig config,
      long peerId,
      String address,
      Duration greetingMax,
      int frameBytesMax,
      PeerThreads threads,
      RaftMeasures.OfPeer measures) {
    this.threads = threads;
    this.measures = measures;
    Duration atMost = config.timing().election();
    ChannelFuture connecting =
        connect(threads.raft(), address, config.tls(), atMost, frameBytesMax, new Replies());
    channel = connecting.channel();
    Payload hello = Payload.ofLongs(Frame.MAGIC, config.clusterId(), config.memberId(), peerId);
    connecting.addListener(done -> {
      if (!done.isSuccess()) {
        nobodyListens =
            done.cause() instanceof ConnectException
                && !(done.cause() instanceof ConnectTimeoutException);
        fail(String.valueOf(done.cause()));
      }
    });
    channel
        .closeFuture()
        .addListener(closed -> fail("the connection to " + address + " was closed"));
    var greeting = call(Frame.HELLO, hello, greetingMax, body -> true);
    var _ =
        greeting.whenComplete((greeted, thrown) -> {
          if (thrown == null) {
            greeted();
          } else {
            var _ = channel.close();
          }
        });
  }

  /** Begins a connection that sends and receives frames, over TLS if {@code tls} is set. */
  static ChannelFuture connect(
      EventLoopGroup loops,
      String address,
      @Nullable PeerTls tls,
      Duration atMost,
      int frameBytesMax,
      ChannelHandler replies) {
    InetSocketAddress target = PeerAddress.parse(address);
    Bootstrap bootstrap = new Bootstrap();
    if (Epoll.isAvailable()) {
      // If TCP gets no acknowledgement for so long, a new connection may take another route.
      bootstrap.option(EpollChannelOption.TCP_USER_TIMEOUT, 2 * (int) atMost.toMillis());
    }
    return bootstrap
        .group(loops)
        .resolver(PeerNames.GROUP)
        .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) atMost.toMillis())
        .handler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel made) {
                if (tls != null) {
                  PeerHandshakes.dial(made, tls, target);
                }
                made.pipeline().addLast(Frame.decoder(frameBytesMax));
                made.pipeline().addLast(replies);
              }
            })
        .connect(target);
  }

  /** Whether the connection was refused because no process listens there. */
  boolean nobodyListens() {
    return nobodyListens;
  }

  /** Why the connection is broken. */
  String failure() {
    String why = failure.get();
    return why == null ? "not connected yet" : why;
  }

  boolean isOpen() {
    return channel.isOpen();
  }

  /**
   * Calls the other member. The Raft thread completes the future, also when the time is over.
   *
   * @param decoder reads the reply's body, which is valid during the call only
   */
  public <T> CompletableFuture<T> call(
      byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    long number = numbers.incrementAndGet();
    PeerCall<T> call = new PeerCall<>(decoder);
    call.send();
    calls.put(number, call);
    if (channel.eventLoop().inEventLoop() && greeted) {
      write(kind, number, body);
    } else {
      channel.eventLoop().execute(() -> write(kind, number, body));
    }
    return await(call, number, atMost);
  }

  /**
   * Like {@link #call}, but sends only after the other member has confirmed its identity. So if the
   * connection fails before, the call is known not to have been sent.
   */
  public <T> CompletableFuture<T> ask(
      byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    long number = numbers.incrementAndGet();
    PeerCall<T> call = new PeerCall<>(decoder);
    calls.put(number, call);
    channel.eventLoop().execute(() -> ask(call, () -> write(kind, number, body)));
    return await(call, number, atMost);
  }

  private void ask(PeerCall<?> call, Runnable write) {
    if (!greeted) {
      ungreeted.add(() -> ask(call, write));
    } else if (!channel.isActive()) {
      call.fail("the connection is closed");
    } else if (call.send()) {
      write.run();
    }
  }

  /**
   * Like {@link #ask}, for a message that may take long to send. It has no time limit of its own
   * while it is being sent: TCP closes the connection if the other machine accepts nothing.
   *
   * @param atMost longest wait for the answer once the message is sent
   */
  <T> CompletableFuture<T> askLarge(
      byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    long number = numbers.incrementAndGet();
    PeerCall<T> call = new PeerCall<>(decoder);
    calls.put(number, call);
    channel
        .eventLoop()
        .execute(() ->
            ask(
                call,
                () ->
                    send(kind, number, body)
                        .addListener(sent -> {
                          var _ = await(call, number, atMost);
                        })));
    if (!channel.isOpen()) {
      call.fail("the connection is closed");
    }
    return call.future();
  }

  private void greeted() {
    greeted = true;
    ungreeted.forEach(Runnable::run);
    ungreeted.clear();
  }

  private <T> CompletableFuture<T> await(PeerCall<T> call, long number, Duration atMost) {
    if (!channel.isOpen()) {
      call.fail("the connection is closed");
    }
    var deadline =
        threads
            .raft()
            .schedule(
                () -> call.fail("no answer in time"), atMost.toMillis(), TimeUnit.MILLISECONDS);
    var _ =
        call.future()
            .whenComplete((value, thrown) -> {
              calls.remove(number);
              deadline.cancel(false);
            });
    return call.future();
  }

  private void write(byte kind, long number, Payload body) {
    if (channel.isActive()) {
      var _ = send(kind, number, body);
    } else {
      early(() -> write(kind, number, body));
    }
  }

  private ChannelFuture send(byte kind, long number, Payload body) {
    ByteBuf frame;
    try {
      frame = Frame.encode(channel.alloc(), kind, number, body);
    } catch (OutOfMemoryError e) {
      // Of Netty's own limit. The caller tries again.
      fail(number, "no memory for a message: " + e.getMessage());
      return channel.newFailedFuture(e);
    }
    measures.sent(frame.readableBytes());
    return channel.writeAndFlush(frame);
  }

  private void early(Runnable write) {
    if (channel.isOpen() && !connected) {
      early.add(write);
    }
  }

  private void fail(long number, String why) {
    PeerCall<?> call = calls.get(number);
    if (call != null) {
      call.fail(why);
    }
  }

  private void fail(String why) {
    failure.compareAndSet(null, why);
    calls.values().forEach(call -> call.fail(why));
  }

  @Override
  public void close() {
    var _ = channel.close();
  }

  private final class Replies extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      connected = true;
      early.forEach(Runnable::run);
      early.clear();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
      measures.received(Integer.BYTES + frame.readableBytes());
      byte kind = frame.readByte();
      long number = frame.readLong();
      PeerCall<?> call = calls.get(number);
      if (call != null && kind == Frame.ERROR) {
        call.refused(PeerError.read(frame));
      } else if (call != null && kind == Frame.PART) {
        call.part(frame);
      } else if (call != null) {
        call.complete(frame);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      fail(cause.toString());
      var _ = context.close();
    }
  }
}
