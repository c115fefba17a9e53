package dev.rowan.raft.transport;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Handles the calls that a member receives from other members. */
public interface PeerService {

  /**
   * Executes a call. The calls of one connection run in order, on a single thread.
   *
   * @param body the call's body, which is valid only until this method returns
   * @return the reply's body
   */
  CompletableFuture<Payload> call(byte kind, long from, ByteBuf body) throws IOException;
}
