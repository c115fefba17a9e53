package dev.rowan.raft.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A call that is waiting for its reply. Thread-safe; the event loop delivers the reply.
 *
 * <p>A failed call has one of two outcomes: either it was never sent and never will be, or the
 * other member may have executed it.
 */
final class PeerCall<T> {
  /** The maximum size of a multi-part reply. No client accepts a larger response. */
  private static final int REPLY_BYTES_MAX = 1 << 30;

  private enum State {
    WAITING,
    SENT,
    OVER
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
  private final CompletableFuture<T> future = new CompletableFuture<>();
  private final Function<ByteBuf, T> decoder;
  private final Runnable failed;

  /** The parts of the reply that have arrived so far. */
  private @Nullable ByteBuf parts;

  /**
   * @param decoder reads the reply's body, which is valid only while the decoder runs
   * @param failed runs if the call fails without a reply
   */
  PeerCall(Function<ByteBuf, T> decoder, Runnable failed) {
    this.failed = failed;
    this.decoder = decoder;
  }

  CompletableFuture<T> future() {
    return future;
  }

  /** Marks the call as sent. Returns false if it has already failed and must not be sent. */
  boolean markSent() {
    return state.compareAndSet(State.WAITING, State.SENT);
  }

  /** Fails the call because the connection was lost or the call timed out. */
  void fail(String why) {
    State before = state.getAndSet(State.OVER);
    if (before != State.OVER && !future.isDone()) {
      failed.run();
    }
    boolean never = before == State.WAITING;
    future.completeExceptionally(
        new PeerError(never ? PeerError.Code.NOT_SENT : PeerError.Code.UNREACHABLE, why));
  }

  /** Fails the call with the error that the other member returned. */
  void rejected(PeerError rejection) {
    future.completeExceptionally(rejection);
  }

  /** Adds a part of the reply. */
  void part(ByteBuf part) {
    ByteBuf known = parts == null ? Unpooled.buffer(2 * part.readableBytes()) : parts;
    parts = known;
    if (part.readableBytes() > REPLY_BYTES_MAX - known.readableBytes()) {
      parts = null;
      fail("the reply is larger than " + REPLY_BYTES_MAX + " bytes");
    } else if (!future.isDone()) {
      known.writeBytes(part);
    }
  }

  /** Completes the call with the reply, or with its last part. */
  void complete(ByteBuf body) {
    if (parts != null) {
      part(body);
    }
    try {
      future.complete(decoder.apply(parts != null ? parts : body));
    } catch (RuntimeException e) {
      future.completeExceptionally(e);
    }
  }
}
