package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;

/**
 * The application's handlers for other members' calls. Calls begin once {@code RaftMembers.open}
 * returns. They run on threads that Raft doesn't need, and must not block.
 */
public interface PeerCalls {

  /** Most bytes of a description. Small, because the caller isn't authenticated yet. */
  int DESCRIPTION_BYTES_MAX = 64 << 10;

  /**
   * Executes a {@link RaftMember#call} of another member. Calls of one member come in the order in
   * which they were sent, and may be answered in any order. If the future fails, the caller gets
   * {@link RaftException.UnknownOutcome}.
   */
  CompletableFuture<ByteString> call(long from, ByteString request);

  /** The description for {@code RaftMembers.discover}. */
  ByteString describe();
}
