package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;

/**
 * The application's handlers for calls from other members. Calls can arrive as soon as {@code
 * RaftMembers.open} returns. The handlers must not block, even though they don't run on a thread
 * that Raft itself depends on.
 */
public interface PeerCalls {

  /**
   * The maximum size in bytes of the result of {@link #describe}. The limit is small because the
   * caller isn't authenticated yet.
   */
  int DESCRIPTION_BYTES_MAX = 64 << 10;

  /**
   * Handles a {@link RaftMember#call} from another member. Calls from the same member arrive in the
   * order in which they were sent, and may be completed in any order. If the future fails, the
   * caller receives {@link RaftException.UnknownOutcome}.
   */
  CompletableFuture<ByteString> call(long from, ByteString request);

  /** Returns the description of this member that {@code RaftMembers.discover} reports. */
  ByteString describe();
}
