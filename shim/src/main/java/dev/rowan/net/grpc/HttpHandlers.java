package dev.rowan.net.grpc;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.function.IntConsumer;

/** Serves the requests that are not calls of gRPC. Called on a connection's event loop. */
public interface HttpHandlers {
  /**
   * Adds the handlers of an HTTP/1.1 connection at the end of its pipeline. They enforce their own
   * timeouts, and obey {@link ClientPort.Drain}.
   */
  void serve(ChannelPipeline connection);

  /**
   * Serves such requests on an HTTP/2 connection too.
   *
   * @param held takes the bytes that begin to be held for the connection; negative when they end
   */
  default void serve(Http2ConnectionHandler connection, IntConsumer held) {}
}
