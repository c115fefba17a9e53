package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import io.netty.util.concurrent.EventExecutor;

/**
 * Takes the answer to an {@link Exchange}: an HTTP response, or messages of a WebSocket. Only
 * {@link #loop} may be called on another thread than the event loop.
 */
interface Responder {
  EventExecutor loop();

  /** Sends a complete answer. */
  void whole(Answer answer);

  /**
   * Sends a line of a streamed answer. The text has no line break. The first line begins the
   * answer.
   */
  void line(ByteString json);

  /** Runs a task once everything that was sent so far is written or dropped. */
  void whenWritten(Runnable task);

  /** Ends a streamed answer. */
  void end();

  /** Whether the client reads what is sent. If not, the exchange should send nothing more. */
  boolean writable();

  /** Requests the next piece of the request's body. */
  void more();
}
