package dev.rowan.features.quorum.forward;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Makes calls to other members, like {@link dev.rowan.raft.RaftMember#call}. Thread-safe and
 * non-blocking.
 */
@FunctionalInterface
public interface PeerClient {
  /**
   * Calls another member.
   *
   * @return the reply. The future fails with {@link dev.rowan.raft.RaftException.NotDone} if the
   *     call was not executed and never will be, and with any other exception if the outcome is
   *     unknown
   */
  CompletableFuture<ByteString> carry(long memberId, ByteString call, Duration atMost);
}
