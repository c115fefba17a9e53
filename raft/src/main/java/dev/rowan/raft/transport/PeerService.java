package dev.rowan.raft.transport;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A member's answers to other members. */
public interface PeerService {

  /** Sends the rejection of a one-way call. */
  interface Rejection {
    void send();
  }

  /**
   * Executes a call. One thread runs the calls of a connection, in their order.
   *
   * @param body valid until this returns
   * @return the reply's body; null for a one-way call
   */
  @Nullable CompletableFuture<Payload> call(byte kind, long from, ByteBuf body, Rejection rejection)
      throws IOException;
}
