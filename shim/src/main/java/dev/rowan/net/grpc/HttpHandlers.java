package dev.rowan.net.grpc;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.function.IntConsumer;

/** Serves the requests that aren't gRPC calls. Called on the connection's event loop. */
public interface HttpHandlers {
  /**
   * Appends the handlers for an HTTP/1.1 connection to its pipeline. The handlers enforce their own
   * timeouts and honor {@link ClientPort.Drain}.
   */
  void serve(ChannelPipeline connection);

  /**
   * Serves non-gRPC requests on an HTTP/2 connection.
   *
   * @param held is called with the number of bytes newly buffered for the connection, and with a
   *     negative number when they are released
   */
  default void serve(Http2ConnectionHandler connection, IntConsumer held) {}
}
