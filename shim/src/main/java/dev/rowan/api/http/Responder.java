package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import io.netty.util.concurrent.EventExecutor;

/**
 * Sends the response of an {@link Exchange}, either as an HTTP response or as WebSocket messages.
 * All methods except {@link #loop} must be called on the event loop.
 */
interface Responder {
  EventExecutor loop();

  /** Sends a complete response. */
  void respond(BufferedResponse answer);

  /**
   * Sends one line of a streamed response. The JSON must not contain a line break. Sending the
   * first line starts the response.
   */
  void line(ByteString json);

  /** Runs a task once everything sent so far has been written or discarded. */
  void whenWritten(Runnable task);

  /** Finishes a streamed response. */
  void end();

  /**
   * Returns whether the client is keeping up with the response. If it isn't, the exchange should
   * pause sending.
   */
  boolean writable();

  /** Requests the next chunk of the request body. */
  void requestNextChunk();
}
