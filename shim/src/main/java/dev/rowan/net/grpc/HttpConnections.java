package dev.rowan.net.grpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/** The HTTP/1.1 connections of a port. Thread-safe. */
final class HttpConnections {
  private final HttpHandlers handlers;
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private volatile boolean draining;

  HttpConnections(HttpHandlers handlers) {
    this.handlers = handlers;
  }

  /** Serves HTTP requests on an HTTP/2 connection that gRPC handles. */
  void serve(Http2ConnectionHandler connection, IntConsumer held) {
    handlers.serve(connection, held);
  }

  /** Starts serving a connection that was detected as HTTP/1.1. */
  void serve(ChannelPipeline connection) {
    Channel channel = connection.channel();
    channels.add(channel);
    handlers.serve(connection);
    if (draining) {
      connection.fireUserEventTriggered(new ClientPort.Drain());
    }
  }

  /** Closes idle connections immediately, and busy connections after their current response. */
  void drain() {
    draining = true;
    channels.forEach(channel -> channel.pipeline().fireUserEventTriggered(new ClientPort.Drain()));
  }

  /** Waits until all connections are closed. Returns false if the wait times out. */
  boolean await(Duration max) throws InterruptedException {
    return channels.newCloseFuture().await(max.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Closes all connections immediately. */
  void closeAll() {
    var _ = channels.close();
  }
}
