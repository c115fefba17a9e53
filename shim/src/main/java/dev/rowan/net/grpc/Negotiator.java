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
 * gRPC's internal API for protocol negotiation, so an incompatible gRPC release breaks only this
 * file.
 */
final class Negotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
  private final ConnectionSetup setup;
  private final ConnectionCuts cuts;
  private final int messageBytesMax;

  Negotiator(ConnectionSetup setup, ConnectionCuts cuts, int messageBytesMax) {
    this.setup = setup;
    this.cuts = cuts;
    this.messageBytesMax = messageBytesMax;
  }

  @Override
  public AsciiString scheme() {
    return AsciiString.of(setup.tls() != null ? "https" : "http");
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
    return InternalProtocolNegotiators.waitUntilActiveHandler(
        setup.firstHandler(new GrpcConnection(connection, cuts, messageBytesMax)),
        connection.getNegotiationLogger());
  }

  @Override
  public void close() {}

  /** The gRPC side of a new connection. It stays inactive until the client's protocol is known. */
  static final class GrpcConnection {
    private final GrpcHttp2ConnectionHandler handler;
    private final ConnectionCuts cuts;
    private final int messageBytesMax;
    private ProtocolNegotiationEvent event = InternalProtocolNegotiationEvent.getDefault();

    GrpcConnection(GrpcHttp2ConnectionHandler handler, ConnectionCuts cuts, int messageBytesMax) {
      this.handler = handler;
      this.cuts = cuts;
      this.messageBytesMax = messageBytesMax;
    }

    /** Saves the event if it is gRPC's negotiation event, and returns whether it was. */
    boolean saveIfNegotiationEvent(Object event) {
      if (event instanceof ProtocolNegotiationEvent negotiation) {
        this.event = negotiation;
        return true;
      }
      return false;
    }

    /**
     * Adds gRPC's handler to the pipeline after {@code ctx}. Called when the client turns out to
     * use gRPC.
     */
    void begin(
        ChannelHandlerContext ctx, @Nullable SSLSession session, @Nullable HttpConnections http) {
      ConnectionMemory memory = cuts.track(ctx.channel());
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

    /**
     * Removes the handlers that gRPC added to the pipeline after {@code ctx}. Called when the
     * client turns out to use HTTP/1.1.
     */
    void removeGrpcHandlers(ChannelHandlerContext ctx) {
      ChannelPipeline pipeline = ctx.pipeline();
      while (!ctx.handler().equals(pipeline.last())) {
        pipeline.removeLast();
      }
      handler.notifyUnused();
    }
  }
}
