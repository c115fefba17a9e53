package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;

/**
 * The application's handlers for calls from other members. Calls can arrive as soon as {@code
 * RaftMembers.open} returns. The handlers must not block, although Raft itself doesn't depend on
 * their threads.
 */
public interface PeerCalls {

  /**
   * The maximum size of a description in bytes. It is small because the caller isn't authenticated
   * yet.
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
