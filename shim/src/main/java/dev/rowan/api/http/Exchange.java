package dev.rowan.api.http;

import io.netty.buffer.ByteBuf;

/**
 * One HTTP request and its response. The connection calls these methods on its event loop. The
 * exchange calls {@link Responder#requestNextChunk} when it is ready for the next chunk of the
 * body.
 */
interface Exchange {
  /** Receives the next chunk of the request body. The buffer is only valid during the call. */
  void body(ByteBuf piece);

  /** Called when the whole request has been received. */
  void bodyEnd();

  /** Called when the client resumes reading the response after a pause. */
  void writable();

  /** Called when the connection has closed, so that no response can be sent. */
  void connectionClosed();
}
