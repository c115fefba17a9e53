package dev.rowan.api.http;

import static java.util.Objects.requireNonNull;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.EventExecutor;
import org.jspecify.annotations.Nullable;

/**
 * A connection that carries an {@link Exchange}. It reads one message at a time, and only when the
 * exchange is ready. This applies backpressure to a client that sends too fast. The connection is
 * the last handler in the pipeline, and runs on its event loop.
 */
abstract class ExchangeConnection extends ChannelInboundHandlerAdapter implements Responder {
  private @Nullable ChannelHandlerContext context;
  private @Nullable ChannelFuture lastWrite;
  private ReadState reading = ReadState.NONE;

  /** The request that is being served, or null between requests. */
  @Nullable Exchange exchange;

  /**
   * The state of reading the next message: no read is requested (NONE), a read is scheduled
   * (PLANNED), or a read has been issued and the message hasn't arrived yet (PENDING).
   */
  private enum ReadState {
    NONE,
    PLANNED,
    PENDING
  }

  /** Prepares the connection for its first message. */
  abstract void open();

  /** Handles an inbound message. The message is released after this method returns. */
  abstract void received(Object message);

  @Override
  public final void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    open();
    requestNextChunk();
  }

  final ChannelHandlerContext context() {
    return requireNonNull(context);
  }

  @Override
  public final EventExecutor loop() {
    return context().executor();
  }

  /** Sends part of a response. */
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
   * Schedules the next read as a separate task. Thousands of messages may already be buffered, and
   * reading each one from within the handler of the previous one would overflow the stack.
   */
  @Override
  public final void requestNextChunk() {
    if (reading == ReadState.NONE) {
      reading = ReadState.PLANNED;
      loop().execute(this::read);
    }
  }

  private void read() {
    // A WebSocket handler may have replaced this handler. The WebSocket handler issues its own
    // reads.
    if (!context().isRemoved()) {
      reading = ReadState.PENDING;
      context().read();
    }
  }

  @Override
  public final void channelRead(ChannelHandlerContext ctx, Object message) {
    reading = ReadState.NONE;
    try {
      received(message);
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  /** Issues another read if the bytes received so far did not complete a message. */
  @Override
  public final void channelReadComplete(ChannelHandlerContext ctx) {
    if (reading == ReadState.PENDING) {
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

  /** Aborts the current exchange, if any, without sending a response. */
  final void abandon() {
    Exchange abandoned = exchange;
    exchange = null;
    if (abandoned != null) {
      abandoned.connectionClosed();
    }
  }
}
