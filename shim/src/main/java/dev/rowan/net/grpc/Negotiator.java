package dev.rowan.net.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.InternalChannelz;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.util.AsciiString;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Sets up the connections of one gRPC address. Only this class and {@link GrpcConnection} use
 * gRPC's internal negotiation, so an incompatible gRPC release breaks only this file.
 */
final class Negotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
  private final ConnectionSetup setup;
  private final ConnectionMemory.Limit memory;
  private final int messageBytesMax;

  Negotiator(ConnectionSetup setup, ConnectionMemory.Limit memory, int messageBytesMax) {
    this.setup = setup;
    this.memory = memory;
    this.messageBytesMax = messageBytesMax;
  }

  @Override
  public AsciiString scheme() {
    return AsciiString.of(setup.tls() != null ? "https" : "http");
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
    return InternalProtocolNegotiators.waitUntilActiveHandler(
        setup.begin(new GrpcConnection(connection, memory, messageBytesMax)),
        connection.getNegotiationLogger());
  }

  @Override
  public void close() {}

  /** The gRPC part of a new connection, which waits until the client's protocol is known. */
  static final class GrpcConnection {
    private final GrpcHttp2ConnectionHandler handler;
    private final ConnectionMemory.Limit limit;
    private final int messageBytesMax;
    private ProtocolNegotiationEvent event = InternalProtocolNegotiationEvent.getDefault();

    GrpcConnection(
        GrpcHttp2ConnectionHandler handler, ConnectionMemory.Limit limit, int messageBytesMax) {
      this.handler = handler;
      this.limit = limit;
      this.messageBytesMax = messageBytesMax;
    }

    /** Keeps an event if it is gRPC's. Returns whether it is. */
    boolean keeps(Object event) {
      if (event instanceof ProtocolNegotiationEvent negotiation) {
        this.event = negotiation;
        return true;
      }
      return false;
    }

    /** The client uses gRPC: adds gRPC's handler after the context's. */
    void begin(
        ChannelHandlerContext ctx, @Nullable SSLSession session, @Nullable HttpConnections http) {
      ConnectionMemory memory = limit.of(ctx.channel());
      MessageSizeGuard.install(handler, messageBytesMax, memory);
      OutboundFlow.install(handler, memory);
      if (http != null) {
        http.serve(handler, memory::add);
      }
      ctx.pipeline()
          .addAfter(ctx.name(), null, InternalProtocolNegotiators.grpcNegotiationHandler(handler));
      event = with(ConnectionMemory.KEY, memory);
      ctx.fireUserEventTriggered(session == null ? event : secured(session));
    }

    private <T> ProtocolNegotiationEvent with(Attributes.Key<T> key, T value) {
      return InternalProtocolNegotiationEvent.withAttributes(
          event,
          InternalProtocolNegotiationEvent.getAttributes(event).toBuilder()
              .set(key, value)
              .build());
    }

    private ProtocolNegotiationEvent secured(SSLSession session) {
      return InternalProtocolNegotiationEvent.withSecurity(
          with(Grpc.TRANSPORT_ATTR_SSL_SESSION, session),
          new InternalChannelz.Security(new InternalChannelz.Tls(session)));
    }

    /** The client uses HTTP: removes the handlers that gRPC added after the context's. */
    void giveUp(ChannelHandlerContext ctx) {
      ChannelPipeline pipeline = ctx.pipeline();
      while (!ctx.handler().equals(pipeline.last())) {
        pipeline.removeLast();
      }
      handler.notifyUnused();
    }
  }
}
