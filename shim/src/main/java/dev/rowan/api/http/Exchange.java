package dev.rowan.api.http;

import io.netty.buffer.ByteBuf;

/**
 * One request and its answer. Its connection calls it, on the connection's event loop. When it has
 * room for the next piece of the body, it calls {@link Responder#more}.
 */
interface Exchange {
  /** Takes the next piece of the request's body. The piece is not valid after the call. */
  void body(ByteBuf piece);

  /** The request is complete. */
  void bodyEnd();

  /** The client reads the answer again, after a pause. */
  void writable();

  /** The connection is closed, so no answer is possible. */
  void gone();
}
