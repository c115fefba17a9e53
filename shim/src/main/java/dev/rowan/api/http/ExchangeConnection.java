package dev.rowan.api.http;

import static java.util.Objects.requireNonNull;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.EventExecutor;
import org.jspecify.annotations.Nullable;

/**
 * A connection that carries an {@link Exchange}. It reads one message at a time, and only when
 * there is room for it, so a client that sends faster than its request is served has to wait. The
 * last handler of its pipeline. Runs on the connection's event loop.
 */
abstract class ExchangeConnection extends ChannelInboundHandlerAdapter implements Responder {
  private @Nullable ChannelHandlerContext context;
  private @Nullable ChannelFuture lastWrite;
  private Reading reading = Reading.NONE;

  /** The request that is being served, or null between requests. */
  @Nullable Exchange exchange;

  /** The next message: NONE is wanted, a read is PLANNED, or a read is PENDING until it arrives. */
  private enum Reading {
    NONE,
    PLANNED,
    PENDING
  }

  /** Prepares the connection for its first message. */
  abstract void open();

  /** Takes a message. It is released after the call. */
  abstract void received(Object message);

  @Override
  public final void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    open();
    more();
  }

  final ChannelHandlerContext context() {
    return requireNonNull(context);
  }

  @Override
  public final EventExecutor loop() {
    return context().executor();
  }

  /** Sends a part of an answer. */
  final ChannelFuture send(Object part) {
    ChannelFuture written = context().writeAndFlush(part);
    lastWrite = written;
    return written;
  }

  @Override
  public final void whenWritten(Runnable task) {
    requireNonNull(lastWrite).addListener(_ -> task.run());
  }

  @Override
  public final boolean writable() {
    return context().channel().isWritable();
  }

  /**
   * Plans a read as a task of its own. Thousands of messages may have arrived already, and reading
   * each within the call that took the one before would overflow the stack.
   */
  @Override
  public final void more() {
    if (reading == Reading.NONE) {
      reading = Reading.PLANNED;
      loop().execute(this::read);
    }
  }

  private void read() {
    // A WebSocket may have taken this handler's place, and reads for itself.
    if (!context().isRemoved()) {
      reading = Reading.PENDING;
      context().read();
    }
  }

  @Override
  public final void channelRead(ChannelHandlerContext ctx, Object message) {
    reading = Reading.NONE;
    try {
      received(message);
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  /** Reads again if the bytes that arrived did not complete a message. */
  @Override
  public final void channelReadComplete(ChannelHandlerContext ctx) {
    if (reading == Reading.PENDING) {
      ctx.read();
    }
  }

  @Override
  public final void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (exchange != null && writable()) {
      exchange.writable();
    }
  }

  @Override
  public final void channelInactive(ChannelHandlerContext ctx) {
    abandon();
  }

  /** Ends the exchange, if there is one, without an answer. */
  final void abandon() {
    Exchange abandoned = exchange;
    exchange = null;
    if (abandoned != null) {
      abandoned.gone();
    }
  }
}
