package dev.rowan.raft.transport;

import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.RaftMetrics;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A connection to another member. It never reconnects; {@link PeerRoute} opens a new connection
 * instead. Thread-safe and non-blocking.
 */
public final class PeerLink implements AutoCloseable {
  private final Map<Long, PeerCall<?>> calls = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final Channel channel;
  private final PeerThreads threads;
  private final RaftMetrics.PeerTraffic measures;

  /** Writes that were requested before the connection was established. Used by the event loop. */
  private final ArrayDeque<Runnable> early = new ArrayDeque<>();

  /** Used by the event loop. */
  private boolean connected;

  private volatile boolean nobodyListens;

  /** The reason for the first failure, or null if there hasn't been one. */
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

  /**
   * Calls that are queued until the other member has confirmed its identity. Used by the event
   * loop.
   */
  private final ArrayDeque<Runnable> awaitingHello = new ArrayDeque<>();

  /** Used by the event loop. */
  private boolean greeted;

  private final CompletableFuture<Boolean> greeting = new CompletableFuture<>();

  /** The address that was dialled, or null if the other member opened the connection. */
  private final @Nullable PeerAddress address;

  private final Duration silenceMax;

  /** The number of frames that have arrived. */
  private final AtomicLong received = new AtomicLong();

  private final Consumer<PeerRoute.Lane> callBack;
  private final Runnable removed;

  /**
   * Whether the connection belongs to a {@link PeerRoute}, in which case only the route may close
   * it.
   */
  private volatile boolean shared;

  /**
   * Starts connecting. Frames that are sent in the meantime are queued until the connection is
   * established.
   *
   * @param connection opens the connection, given the handler for its frames
   * @param silenceMax how long the connection may stay silent after a call that times out was sent
   * @param callBack runs if the other member cannot reach this one
   * @param removed runs if the other member refuses a call because this member has been removed
   */
  PeerLink(
      @Nullable PeerAddress address,
      Function<ChannelHandler, ChannelFuture> connection,
      PeerThreads threads,
      RaftMetrics.PeerTraffic measures,
      Duration silenceMax,
      Consumer<PeerRoute.Lane> callBack,
      Runnable removed) {
    this.silenceMax = silenceMax;
    this.removed = removed;
    this.address = address;
    this.threads = threads;
    this.measures = measures;
    this.callBack = callBack;
    ChannelFuture connecting = connection.apply(new Replies());
    channel = connecting.channel();
    connecting.addListener(done -> {
      if (!done.isSuccess()) {
        nobodyListens = address != null && PeerSockets.nobodyListens(address, done.cause());
        fail(String.valueOf(done.cause()));
      }
    });
    String peerDescription = address == null ? "from the member" : "to " + address;
    channel
        .closeFuture()
        .addListener(closed -> fail("the connection " + peerDescription + " was closed"));
  }

  /**
   * Sends the HELLO frame.
   *
   * @param atMost the time limit for the other member to confirm its identity
   * @param entryBytesMax receives the other member's entry size limit
   */
  void greet(Payload hello, Duration atMost, LongConsumer entryBytesMax) {
    Function<ByteBuf, Boolean> reply =
        body -> {
          if (!body.isReadable()) {
            throw new IllegalStateException(Frame.TOO_OLD);
          }
          entryBytesMax.accept(body.readLong());
          return true;
        };
    var _ =
        call(Frame.HELLO, hello, atMost, reply)
            .whenCompleteAsync(
                (greeted, thrown) -> {
                  if (thrown == null) {
                    greeted();
                  } else {
                    failure.compareAndSet(null, PeerError.of(thrown).getMessage());
                    forceClose();
                  }
                  greeting.complete(thrown == null);
                },
                channel.eventLoop());
  }

  /** Reports on the Raft thread whether the other member confirmed its identity. */
  void whenGreeted(Consumer<Boolean> outcome) {
    var _ = greeting.thenAcceptAsync(outcome, threads.raft());
  }

  /**
   * Returns whether the other member has confirmed its identity and the connection is still open.
   */
  boolean isUsable() {
    return (address == null || greeting.getNow(false)) && channel.isOpen();
  }

  /** Returns whether this connection was dialled to one of the given addresses. */
  boolean isDialledToAnyOf(List<PeerAddress> addresses) {
    return address != null && addresses.contains(address);
  }

  boolean isPlainCallBack() {
    return address == null && !PeerHandshakes.isSecure(channel);
  }

  /**
   * Marks the connection as belonging to a {@link PeerRoute}, so that {@link #close} has no effect.
   */
  PeerLink shared() {
    shared = true;
    return this;
  }

  /** Returns whether the connection was refused because no process is listening at the address. */
  boolean nobodyListens() {
    return nobodyListens;
  }

  /** Returns the reason why the connection is unusable. */
  String failure() {
    String why = failure.get();
    return why == null ? "not connected yet" : why;
  }

  boolean isOpen() {
    return channel.isOpen();
  }

  /**
   * Calls the other member. The future is completed on the Raft thread, even if the call times out.
   *
   * @param decoder reads the reply's body, which is valid only while the decoder runs
   */
  public <T> CompletableFuture<T> call(
      byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    long number = numbers.incrementAndGet();
    PeerCall<T> call =
        new PeerCall<>(decoder, kind == Frame.HELLO ? () -> {} : measures::sendFailed);
    call.markSent();
    calls.put(number, call);
    if (channel.eventLoop().inEventLoop() && greeted) {
      write(kind, number, body);
    } else {
      channel.eventLoop().execute(() -> write(kind, number, body));
    }
    return await(call, number, atMost);
  }

  /**
   * Like {@link #call}, but sends the call only after the other member has confirmed its identity.
   * If the connection fails before then, the call is known not to have been sent.
   */
  public <T> CompletableFuture<T> ask(
      byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    long number = numbers.incrementAndGet();
    PeerCall<T> call = new PeerCall<>(decoder, measures::sendFailed);
    calls.put(number, call);
    channel.eventLoop().execute(() -> ask(call, () -> write(kind, number, body)));
    return await(call, number, atMost);
  }

  private void ask(PeerCall<?> call, Runnable write) {
    if (!greeted) {
      awaitingHello.add(() -> ask(call, write));
    } else if (!channel.isActive()) {
      call.fail("the connection is closed");
    } else if (call.markSent()) {
      write.run();
    }
  }

  /**
   * Like {@link #ask}, but for a message that may take a long time to send. No timeout applies
   * while the message is being sent, because TCP closes the connection if the other host stops
   * accepting data.
   *
   * @param atMost the time limit for the response, which starts once the message has been sent
   */
  <T> CompletableFuture<T> callLarge(
      byte kind, Payload body, Duration atMost, Function<ByteBuf, T> decoder) {
    long number = numbers.incrementAndGet();
    PeerCall<T> call = new PeerCall<>(decoder, measures::sendFailed);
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
    awaitingHello.forEach(Runnable::run);
    awaitingHello.clear();
  }

  private <T> CompletableFuture<T> await(PeerCall<T> call, long number, Duration atMost) {
    if (!channel.isOpen()) {
      call.fail("the connection is closed");
    }
    long receivedBefore = received.get();
    Runnable timeOut =
        () -> {
          call.fail("no response in time");
          closeIfSilent(receivedBefore, silenceMax.minus(atMost));
        };
    var deadline = threads.raft().schedule(timeOut, atMost.toMillis(), TimeUnit.MILLISECONDS);
    var _ =
        call.future()
            .whenComplete((value, thrown) -> {
              calls.remove(number);
              deadline.cancel(false);
            });
    return call.future();
  }

  /**
   * Closes the connection unless a frame arrives. TCP doesn't notice a proxy that accepts data
   * without passing it on, and a new connection may work.
   */
  private void closeIfSilent(long receivedBefore, Duration within) {
    Runnable check =
        () -> {
          if (received.get() == receivedBefore) {
            fail("the connection is silent");
            forceClose();
          }
        };
    var _ = threads.raft().schedule(check, Math.max(0, within.toMillis()), TimeUnit.MILLISECONDS);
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
      // Netty has reached its own memory limit. The caller will retry.
      fail(number, "not enough memory for a message: " + e.getMessage());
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
    if (!shared) {
      forceClose();
    }
  }

  void forceClose() {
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
      received.incrementAndGet();
      measures.received(Integer.BYTES + frame.readableBytes());
      byte kind = frame.readByte();
      long number = frame.readLong();
      PeerCall<?> call = calls.get(number);
      if (kind == Frame.UNREACHED) {
        callBack.accept(Frame.lane(frame.readLong()));
      } else if (call != null && kind == Frame.ERROR) {
        PeerError error = PeerError.read(frame);
        if (error.code() == PeerError.Code.REMOVED) {
          removed.run();
        }
        call.rejected(error);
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
