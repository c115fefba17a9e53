package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A WebSocket that carries one gateway call. Each message from the client is a JSON request object,
 * and each message to the client is one line of the response. The WebSocket closes when the call
 * finishes. Runs on the connection's event loop.
 */
final class WebSocketConnection extends ExchangeConnection {
  private static final Logger log = LoggerFactory.getLogger(WebSocketConnection.class);

  private final Gateway gateway;
  private final String path;
  private final HttpHeaders headers;

  /**
   * Creates a connection that calls the method at a path, or responds with an error if there is no
   * such method.
   */
  WebSocketConnection(Gateway gateway, String path, HttpHeaders headers) {
    this.gateway = gateway;
    this.path = path;
    this.headers = headers;
  }

  @Override
  void open() {
    exchange = gateway.exchange("POST", path, headers, this);
    if (!gateway.serves(path)) {
      exchange.bodyEnd();
    }
  }

  @Override
  void received(Object message) {
    Exchange current = exchange;
    if (message instanceof CloseWebSocketFrame || current == null) {
      abandon();
      close();
    } else if (message instanceof PingWebSocketFrame ping) {
      // The next frame is only read once the pong has been sent, so that pings cannot pile up here.
      var _ =
          context()
              .writeAndFlush(new PongWebSocketFrame(ping.content().retain()))
              .addListener(written -> requestNextChunk());
    } else if (message instanceof WebSocketFrame frame
        && !(frame instanceof PongWebSocketFrame)
        && frame.content().isReadable()) {
      current.body(frame.content());
      if (frame.isFinalFragment() && !gateway.isClientStreaming(path)) {
        current.bodyEnd();
      }
    } else {
      requestNextChunk();
    }
  }

  @Override
  public void respond(BufferedResponse answer) {
    ByteString body = answer.body();
    line(body.endsWith(Gateway.LINE_END) ? body.substring(0, body.size() - 1) : body);
    end();
  }

  @Override
  public void line(ByteString json) {
    var _ = send(new TextWebSocketFrame(Unpooled.wrappedBuffer(json.asReadOnlyByteBuffer())));
  }

  @Override
  public void end() {
    exchange = null;
    close();
  }

  private void close() {
    var _ =
        context()
            .writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE))
            .addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (!(cause instanceof IOException)) {
      log.atDebug().setCause(cause).log("a WebSocket failed");
    }
    var _ = ctx.close();
  }
}
